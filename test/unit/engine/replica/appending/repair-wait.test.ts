import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { maxRepairWaitMs, RepairWait } from '#engine/replica/appending/repair-wait.ts';
import { ManualClock, testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const { NOT_ENOUGH_REPLICAS: retry, OUT_OF_ORDER_SEQUENCE_NUMBER: outOfOrder } = errorCode;

/** A leader that has sequence number 0 of a producer. */
async function startLeader(nodes = 2) {
  const cluster = await ReplicaCluster.start({ seed: 1, nodes, partitions: 1, checksFetches: false });
  const { leader } = cluster.state(0);
  const send = async (baseSequence: number, producerEpoch = 1) => {
    const batch = testBatch({ producerId: 1n, producerEpoch, baseSequence, timestampMs: cluster.clock.wallMs() });
    return (await cluster.produceAndWait(leader, 0, batch, { acks: -1 }))?.errorCode;
  };
  assert.equal(await send(0), 0);
  const skipUntil = (offset: number) =>
    cluster.nodes.get(leader)!.partition(clusterTopic, 0).log.producers.skipUntil(offset);
  return { send, skipUntil };
}

test('a batch that the producer state rejects is to be retried while the replay has skipped batches', async () => {
  const { send, skipUntil } = await startLeader();
  const rejected = async () => [await send(5), await send(0), await send(1, 0)];
  const usual = [outOfOrder, 0, errorCode.INVALID_PRODUCER_EPOCH];
  assert.deepEqual(await rejected(), usual);
  skipUntil(1);
  assert.deepEqual(await rejected(), [retry, retry, retry]);
  assert.deepEqual([await send(1), await send(1), await send(5)], [0, 0, retry]);
  skipUntil(0);
  assert.deepEqual(await rejected(), usual);
});

test('a batch beyond the limit of producers names that limit, also while a repair is pending', async (t) => {
  const { send, skipUntil } = await startLeader();
  skipUntil(1);
  t.mock.method(ProducerState.prototype, 'check', () => 'too-many-producers');
  const fail = t.mock.method(Append.prototype, 'fail');
  assert.equal(await send(1), retry);
  assert.match(fail.mock.calls[0].arguments[1]?.message ?? '', /too many recent producers/);
});

test('a sole replica has no copy to wait for', async () => {
  const { send, skipUntil } = await startLeader(1);
  skipUntil(1);
  assert.equal(await send(5), outOfOrder);
});

test('the wait for a repair ends, and begins again in the next leader epoch', () => {
  const clock = new ManualClock();
  const wait = new RepairWait(clock);
  const isPendingAfter = (ms: number, leaderEpoch: number): boolean => {
    clock.advance(ms);
    return wait.isPending(leaderEpoch);
  };
  assert.equal(isPendingAfter(2 * maxRepairWaitMs, 0), true);
  assert.deepEqual([isPendingAfter(maxRepairWaitMs - 1, 0), isPendingAfter(1, 0)], [true, false]);
  assert.equal(isPendingAfter(0, 1), true);
});
