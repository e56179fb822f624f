import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { type ComparedLog, LookupQueue } from '#engine/replica/comparing/lookup-queue.ts';
import { type PeerCalls, PeerLogs } from '#engine/replica/comparing/peer-logs.ts';
import { testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

function comparedLog(index = 0, sizeBytes = 0, isCurrent = true): ComparedLog {
  const identity = { topic: 'orders', topicId: testTopicId, partition: index };
  const host = { replication: { nodeId: 1 } };
  const partition = {
    identity,
    name: `orders-${index}`,
    host,
    hasLog: true,
    log: { sizeBytes },
    delays: null,
    validation: {},
  };
  return { partition, leaderEpoch: 9, isCurrent } as unknown as ComparedLog;
}

/** A peer whose log ends at offset 5. It responds to fetches with `parts` in turn, and null stands for no response. */
function peerWith(parts: (object | null)[], throttleTimeMs = 0) {
  const fetches: string[] = [];
  const calls = {
    listOffsets: (_node: number, _request: object, done: (response: object) => void) =>
      done({ topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0, offset: 5n }] }] }),
    fetch(_node: number, { replicaId, topics }: FetchRequest, done: (response: object | null) => void) {
      const { fetchOffset, lastFetchedEpoch } = topics[0].partitions[0];
      fetches.push(`${replicaId} at ${fetchOffset}/${lastFetchedEpoch}`);
      const part = parts.shift();
      const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: 5n, ...part }];
      done(part === null ? null : { throttleTimeMs, responses: [{ topicId: testTopicId, partitions }] });
    },
  };
  const clock = new SteppedClock();
  return { peers: new PeerLogs(calls as unknown as PeerCalls, clock), fetches, clock };
}

const lastBatch = { records: testBatch({ baseOffset: 4, partitionLeaderEpoch: 2 }) };

test("a peer's last batch is read only if its log may differ, and its epoch matters", async () => {
  const endOf = async (offset: number, epoch: number, epochAbove: number, ...parts: (object | null)[]) => {
    const { peers, fetches } = peerWith(parts);
    return [await peers.endOf(2, comparedLog(), { offset, epoch }, epochAbove), ...fetches];
  };
  const read = { offset: 5, epoch: 2 };
  assert.deepEqual(await endOf(5, 0, 0, {}), [{ offset: 5, epoch: 0 }, '-2 at 5/0']);
  assert.deepEqual(await endOf(5, 0, 5), [{ offset: 5, epoch: null }]);
  assert.deepEqual(await endOf(5, -1, 0, lastBatch), [read, '-2 at 4/-1']);
  assert.deepEqual(await endOf(3, 0, 0, lastBatch), [read, '-2 at 4/-1']);
  for (const unconfirmed of [{ divergingEpoch: { epoch: 0 } }, { errorCode: errorCode.OFFSET_OUT_OF_RANGE }, null])
    assert.deepEqual(await endOf(5, 1, 0, unconfirmed, lastBatch), [read, '-2 at 5/1', '-2 at 4/-1']);
  assert.deepEqual(await endOf(3, 0, 0, null), [errorCode.NETWORK_EXCEPTION, '-2 at 4/-1']);
});

test('only records that Apache Kafka withholds above its high watermark are fetched as a future replica', async () => {
  const fetchCount = async (part: object) => {
    const { peers, fetches } = peerWith([{ highWatermark: 4n, ...part }, lastBatch]);
    await peers.read(2, comparedLog(), 4, -1);
    return fetches.length;
  };
  assert.equal(await fetchCount({}), 2);
  for (const part of [
    { highWatermark: 5n },
    lastBatch,
    { errorCode: 1 },
    { divergingEpoch: { epoch: 0, endOffset: 1n } },
  ])
    assert.equal(await fetchCount(part), 1);
});

test('a peer that throttles for long is not asked for batches for a while', async () => {
  const tolerable = peerWith([lastBatch], 1000);
  await tolerable.peers.identityAt(2, comparedLog(), 4, 100);
  assert.equal(tolerable.peers.isThrottling(2), false);
  const { peers, fetches, clock } = peerWith([lastBatch], 1001);
  assert.partialDeepStrictEqual(await peers.identityAt(2, comparedLog(), 4, 100), { epoch: 2 });
  assert.deepEqual(
    [await peers.identityAt(2, comparedLog(), 4, 100), fetches.length],
    [errorCode.NETWORK_EXCEPTION, 1],
  );
  clock.advance(61_001);
  assert.equal(peers.isThrottling(2), false);
});

test('waiting lookups share a request, up to its limits and without naming a partition twice', () => {
  const sizesOf = (lookups: { log: ComparedLog; batchBytes?: number }[]): number[] => {
    const sizes: number[] = [];
    const responses: (() => void)[] = [];
    const queue = new LookupQueue((taken, done) => {
      sizes.push(taken.length);
      responses.push(() => done([]));
    });
    for (const lookup of [{ log: comparedLog() }, ...lookups]) void queue.lookUp(lookup);
    for (const respond of responses) respond();
    return sizes.slice(1);
  };
  const many = (count: number, sizeBytes = 0) =>
    Array.from({ length: count }, (_, at) => ({ log: comparedLog(at, sizeBytes) }));
  const [first, second] = many(2);
  assert.deepEqual(sizesOf([first, second, first, { log: comparedLog(2, 0, false) }]), [2, 1]);
  assert.deepEqual(sizesOf(many(201)), [200, 1]);
  assert.deepEqual(sizesOf(many(3, 64 << 20)), [2, 1]);
  assert.deepEqual(sizesOf(many(5, 64 << 20).map(({ log }) => ({ log, batchBytes: 1 << 20 }))), [4, 1]);
});
