import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AlterPartitionResponse } from '#engine/protocol/generated/alter-partition-response.js';
import { FakeBrokers } from '../../../support/worlds/fake-brokers.ts';

test("only a partition's leader has its epoch raised, to just above its log's, and nothing else changes", () => {
  const cluster = new FakeBrokers();
  cluster.start(11, 12);
  cluster.createTopic('t', [[11, 12]]);
  const topicId = cluster.image.written.topicByName('t')!.id;
  const state = () => ({ ...cluster.image.written.partition(topicId, 0)! });
  const before = state();
  const raise = (brokerId: number, logEpoch: number): number => {
    const newIsrWithEpochs = before.isr.map((id) => ({ brokerId: id, brokerEpoch: -1n }));
    const partitions = [{ partitionIndex: 0, leaderEpoch: 0, partitionEpoch: 0, newIsrWithEpochs, logEpoch }];
    const request = { brokerId, brokerEpoch: cluster.brokers.get(brokerId)?.epoch, topics: [{ topicId, partitions }] };
    return cluster.send<AlterPartitionResponse>(56, 3, request).topics[0].partitions[0].errorCode;
  };
  assert.deepEqual([raise(12, 7), raise(11, 2 ** 31 - 1)], [errorCode.INVALID_REQUEST, errorCode.INVALID_REQUEST]);
  assert.deepEqual([raise(11, 0), state()], [0, before]);
  assert.deepEqual([raise(11, 7), raise(11, 7)], [0, errorCode.FENCED_LEADER_EPOCH]);
  assert.deepEqual(state(), { ...before, leaderEpoch: 8, partitionEpoch: 1 });
});
