import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReaderPollOptions } from '#client/reader.ts';
import { consumerSettings } from '#features/gateway/rest/v2/consumer-settings.ts';
import { Consumer, type LastingClient, usualReadLimits } from '#features/gateway/rest/v2/consumers.ts';

const timeoutMs = 60_000;

/** The polls behind one read, if a single record with this value is available. */
async function pollsOf(
  fields: Parameters<typeof consumerSettings>[1],
  value: Buffer | null,
): Promise<ReaderPollOptions[]> {
  const polls: ReaderPollOptions[] = [];
  const reader = {
    read: async (options: ReaderPollOptions) => (polls.push(options) === 1 ? [{ key: null, value }] : []),
  };
  const connection = { client: { reader: () => reader } } as unknown as LastingClient;
  const creator = { user: 'u', owner: 'u' } as Consumer['creator'];
  const consumer = new Consumer(connection, creator, consumerSettings('g', fields));
  await consumer.subscribe(['t']);
  assert.equal((await consumer.read(timeoutMs, usualReadLimits)).length, 1);
  return polls;
}

test('consumer.request.timeout.ms limits the wait for fetch.min.bytes, but not that for the first record', async () => {
  const [first, second] = await pollsOf(
    { 'fetch.min.bytes': '100', 'consumer.request.timeout.ms': '500' },
    Buffer.from('v'),
  );
  assert.deepEqual([first.maxWaitMs, first.isContinued], [timeoutMs, false]);
  assert.ok(second.maxWaitMs! <= 500 && second.isContinued);
});

test('a record without a key and a value satisfies a fetch.min.bytes of 1', async () => {
  const [, second] = await pollsOf({ 'fetch.min.bytes': '1', 'consumer.request.timeout.ms': `${timeoutMs}` }, null);
  assert.equal(second.maxWaitMs, 0);
});
