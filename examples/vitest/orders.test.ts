import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import { type Broker, startBroker } from 'millrace';
import { afterAll, beforeAll, expect, test } from 'vitest';

let broker: Broker;

beforeAll(async () => {
  broker = await startBroker({ topics: ['orders'] });
});
afterAll(() => broker.stop());

test('an order is sent with its customer as key', async () => {
  const producer = new Producer({
    clientId: 'shop',
    bootstrapBrokers: [broker.address],
    serializers: stringSerializers,
  });
  await producer.send({ messages: [{ topic: 'orders', key: 'ada', value: 'one book' }] });
  await producer.close();
  expect(await broker.read('orders')).toMatchObject([{ key: 'ada', value: 'one book' }]);
});

test('a consumer reads orders produced before it started', async () => {
  await broker.produce('orders', [{ key: 'bob', value: 'two books' }]);
  const consumer = new Consumer({
    clientId: 'shop',
    groupId: 'billing',
    bootstrapBrokers: [broker.address],
    deserializers: stringDeserializers,
  });
  const stream = await consumer.consume({ topics: ['orders'], mode: 'earliest' });
  for await (const { key } of stream) {
    if (key === 'bob') break;
  }
  await consumer.close(true);
});
