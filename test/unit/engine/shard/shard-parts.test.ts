import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ShardGroup } from '../../../support/worlds/shard-group.ts';

/** Records which of the named objects get a call of their method, in order. */
function callsOf(t: TestContext, method: string, parts: Record<string, object>): string[] {
  const calls: string[] = [];
  for (const [name, part] of Object.entries(parts)) {
    t.mock.method(part as Record<string, () => void>, method, () => void calls.push(name));
  }
  return calls;
}

test('a shard closes its connections, then its other parts in order, and its logs last', async (t) => {
  const group = new ShardGroup(1, []);
  const [shard] = group.shards;
  const { connections, cleaner, scrubbing, groups, transactions, shares, shareState, monitoring } = shard;
  const parts = { cleaner, scrubbing, groups, transactions, shares, shareState, monitoring };
  const calls = callsOf(t, 'close', parts);
  t.mock.method(connections, 'closeAll', () => void calls.push('connections'));
  shard.close(() => calls.push('logs'));
  await group.settle();
  assert.deepEqual(calls, ['connections', ...Object.keys(parts), 'logs']);
});

test('a tick reaches each part that has periodic work once, in order', (t) => {
  const [shard] = new ShardGroup(1, []).shards;
  const { connections, maintenance, cleaner, logMemory, replication, transactions, shares } = shard;
  const [scrubber, moves] = [shard.scrubbing.scrubber!, shard.replicas.moves];
  const parts = { connections, maintenance, cleaner, scrubber, logMemory, replication, moves, transactions, shares };
  const calls = callsOf(t, 'tick', parts);
  shard.tick();
  assert.deepEqual(calls, Object.keys(parts));
});
