const { randomUUID } = require('node:crypto');
const { Kafka, logLevel } = require('kafkajs');

const kafka = new Kafka({ brokers: [process.env.KAFKA_BROKERS], logLevel: logLevel.ERROR });

test('orders arrive in the order in which they were sent', async () => {
  const topic = `orders-${randomUUID()}`;
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value: 'one book' }, { value: 'two books' }] });
  await producer.disconnect();

  // Disconnecting waits for the pending fetch, which takes 5 s by default.
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const read = [];
  await new Promise((resolve) => {
    consumer.run({
      eachMessage: async ({ message }) => {
        if (read.push(message.value.toString()) === 2) resolve();
      },
    });
  });
  await consumer.disconnect();
  expect(read).toEqual(['one book', 'two books']);
});
