import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchSentences, moveSentence } from '#features/balance/explain.ts';
import type { WeighedCluster } from '#features/balance/model.ts';
import { type RequestedReplicas, requestedMoves } from '#features/balance/requested.ts';

const broker = { rack: null, isUp: true, isCordoned: false, capacityBytes: null, roomBytes: 150 };
const placed = { topic: 't', replicas: [1, 2], inSync: [1, 2], leader: 1, minInSync: 2 };
const load = { sizeBytes: 100, inBytesPerSecond: 0, outBytesPerSecond: 0 };
const cluster: WeighedCluster = {
  brokers: [{}, {}, {}, { isUp: false }, { isCordoned: true }].map((own, at) => ({ ...broker, ...own, id: at + 1 })),
  partitions: [{}, {}, { leader: -1 }, { minInSync: 1 }].map((own, partition) => ({
    ...placed,
    ...load,
    ...own,
    partition,
  })),
};
const to = (partition: number, ...replicas: number[]): RequestedReplicas => ({ topic: 't', partition, replicas });

test('an unsafe reassignment request is rejected with the reason', () => {
  const cases: [RequestedReplicas[], RegExp][] = [
    [[to(9, 1, 3)], /no such partition/],
    [[to(0, 1, 3), to(0, 2, 1)], /it is listed twice/],
    [[{ ...to(0, 1, 3), from: [2, 1] }], /have changed to 1, 2 meanwhile/],
    [[to(0, 3, 3)], /a broker is listed twice/],
    [[to(2, 1, 3)], /no leader/],
    [[to(0, 1)], /min.insync.replicas of 2/],
    [[to(0, 1, 4)], /broker 4 is down/],
    [[to(0, 1, 5)], /broker 5 is cordoned/],
    [[to(0, 1, 3), to(1, 1, 3)], /t-1 .* broker 3 has no room/],
  ];
  for (const [requests, reason] of cases) assert.throws(() => requestedMoves(cluster, requests), reason);
});

test('no replica is added while that would raise the minimum ISR above the replicas in sync', () => {
  const single = (minInSync: number): WeighedCluster => ({
    ...cluster,
    partitions: [{ ...cluster.partitions[0], replicas: [1], inSync: [1], minInSync }],
  });
  assert.throws(() => requestedMoves(single(2), [to(0, 1, 2, 3)]), /acks=all.*topic t --set min.insync.replicas=1/);
  assert.equal(requestedMoves(single(1), [to(0, 1, 2, 3)]).length, 1);
});

test('a change of the replication factor is described, and an unchanged partition is left out', () => {
  assert.deepEqual(requestedMoves(cluster, [to(0, 1, 2, 3), to(1, 1, 2), to(3, 1)]).map(moveSentence), [
    't-0 (100 B) is replicated to broker 3, because an operator asked for it.',
    't-3 leaves broker 2, because an operator asked for it.',
  ]);
});

test('a large batch names its ten largest moves, and summarizes the others', () => {
  const [move] = requestedMoves(cluster, [to(0, 1, 3)]);
  const sized = (sizeBytes: number, partition: number) => ({ ...move, of: { ...move.of, partition, sizeBytes } });
  const moves = Array.from({ length: 57 }, (_, partition) => sized(Math.max(0, partition - 44), partition));
  const sentences = batchSentences(moves);
  assert.match(sentences[0], /^t-56 \(12 B\) moves from broker 2 to broker 3/);
  assert.deepEqual(sentences.slice(10), [
    '45 empty partitions (t-0, t-1, t-2 and 42 more) move to broker 3.',
    '2 smaller partitions (t-45, t-46) move to broker 3, with 3 B to copy.',
  ]);
  assert.deepEqual(batchSentences(moves.slice(0, 2)), moves.slice(0, 2).map(moveSentence));
});
