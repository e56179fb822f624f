import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putWide } from '#engine/base/words.ts';
import { neverCompacted } from '#engine/protocol/compaction-state.ts';
import { type FetchReader, readerId } from '#engine/protocol/fetch-reader.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { fetchEntry, fetchEntryWords, getCompaction } from '#engine/replica/reading/fetch-entry.ts';
import { evaluateCompaction } from '#engine/replica/reading/fetched-compaction.ts';
import { checksum } from '#native/checksum.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';
import { missedTombstone } from '../copying/history.ts';

/** The offset from which the leader and its follower in the ISR purge nothing, while a third replica catches up. */
async function retainedOffsetsWith(policy: string): Promise<number[]> {
  const cluster = await ReplicaCluster.start({ partitions: 1, topicConfigs: new Map([['cleanup.policy', policy]]) });
  const produce = async () => {
    const batch = new BatchBuilder({}).append(1_000_000, Buffer.of(1), Buffer.of(2)).build(checksum);
    assert.equal((await cluster.produceAndWait(1, 0, batch))?.errorCode, 0);
  };
  const replica = (id: number) => cluster.nodes.get(id)!.partition(clusterTopic, 0);
  await produce();
  cluster.kill(3);
  cluster.fence(3);
  await produce();
  cluster.heldRequests = [];
  await cluster.restart(3);
  await cluster.until(() => cluster.heldRequests!.length > 0, 'the replica has caught up');
  await produce();
  return [1, 2].map((id) => replica(id).replication.retainedOffset);
}

test('a replica outside the ISR holds back purges only if its topic is compacted', async () => {
  assert.deepEqual((await retainedOffsetsWith('compact')).map(Number.isFinite), [true, true]);
  assert.deepEqual((await retainedOffsetsWith('delete')).map(Number.isFinite), [false, false]);
});

/** A fetch from a leader that has compacted its log up to offset 10, and whose ISR is 1 and 2. */
function fetchAs(replicaId: number, fetchOffset: number) {
  const holders: number[] = [];
  const sourceState = { ...neverCompacted, compactedOffset: 10 };
  const partition = {
    log: { cleaner: { mayBeCompacted: true, compactedOffset: 10 }, copies: { sourceState } },
    replication: {
      retainedOffset: Number.POSITIVE_INFINITY,
      purgeHolds: { fetched: (id: number) => holders.push(id) },
    },
    leadership: { isr: [1, 2] },
  };
  const words = new Int32Array(fetchEntryWords);
  putWide(words, fetchEntry.fetchOffset, fetchOffset);
  evaluateCompaction(words, 0, partition as unknown as Partition, { replicaId } as FetchReader);
  return { holds: holders.length > 0, getsState: getCompaction(words, 0) !== undefined };
}

test('a follower outside the ISR holds back purges, and learns of the compaction that it has not passed', () => {
  for (const id of [0, 3]) assert.deepEqual(fetchAs(id, 9), { holds: true, getsState: true });
  assert.deepEqual(fetchAs(2, 10), { holds: false, getsState: false });
});

test('a replica that only compares logs learns of any compaction, a consumer of none, and neither holds purges', () => {
  assert.deepEqual(fetchAs(readerId.comparer, 10), { holds: false, getsState: true });
  assert.deepEqual(fetchAs(readerId.consumer, 9), { holds: false, getsState: false });
});

test("a returning replica asks for room for its leader's log, not for its own", async () => {
  const history = await missedTombstone();
  const { cluster, world } = history;
  const bytesOn = (id: number) => world.files(id).reduce((sum, [, { length }]) => sum + length, 0);
  assert.notEqual(bytesOn(1), bytesOn(3));
  cluster.usableBytes = 1;
  await cluster.restart(3);
  const waiting = () => cluster.logger.lines.find(({ message }) => message.includes('until a second copy fits'));
  await cluster.until(() => waiting() !== undefined, 'the replica waits for room');
  assert.partialDeepStrictEqual(waiting()!.fields, { neededBytes: bytesOn(1) });
});
