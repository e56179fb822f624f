const { startBroker } = require('millrace');
const { openQueue } = require('millrace/queue');

test('a delayed job runs when the broker clock reaches its due time', async () => {
  jest.useFakeTimers();
  const broker = await startBroker({ topics: { reminders: { configs: { 'millrace.delayed.delivery': true } } } });
  const queue = await openQueue({ brokers: broker.address, topic: 'reminders', group: 'callers' });
  try {
    await queue.add('call back', { delayMs: 86_400_000 });
    expect(await broker.read('reminders')).toEqual([]);
    await broker.clock.advance(86_400_000);
    expect(await new Promise((resolve) => queue.work(({ data }) => resolve(data)))).toBe('call back');
  } finally {
    await queue.close();
    await broker.stop();
  }
});
