import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { startBroker } from 'millrace';

/** The code under test: it sends a bill for each order. */
async function billOrders(kafka) {
  // Disconnecting waits for the pending fetch, which takes 5 s by default.
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 });
  const producer = kafka.producer();
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const { id, price } = JSON.parse(message.value.toString());
      await producer.send({ topic: 'bills', messages: [{ key: id, value: `${price} €` }] });
    },
  });
  return () => Promise.all([consumer.disconnect(), producer.disconnect()]);
}

test('each order is billed', async () => {
  await using broker = await startBroker({ topics: { orders: { partitions: 3 }, bills: {} } });
  const stop = await billOrders(new Kafka({ brokers: [broker.address], logLevel: logLevel.ERROR }));
  try {
    await broker.produce('orders', [JSON.stringify({ id: 'a', price: 5 })]);
    const [bill] = await broker.read('bills', { count: 1 });
    assert.deepEqual([bill.key, bill.value], ['a', '5 €']);
  } finally {
    await stop();
  }
});
