import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerState } from '#engine/log/producers/producer-state.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const { NOT_ENOUGH_REPLICAS: retry, OUT_OF_ORDER_SEQUENCE_NUMBER: outOfOrder } = errorCode;

/** A leader that has sequence number 0 of a producer. */
async function startLeader(nodes = 2) {
  const cluster = await ReplicaCluster.start({ seed: 1, nodes, partitions: 1, checksFetches: false });
  const { leader } = cluster.state(0);
  const send = async (baseSequence: number, producerEpoch = 1, producerId = 1n) => {
    const batch = testBatch({ producerId, producerEpoch, baseSequence, timestampMs: cluster.clock.wallMs() });
    return (await cluster.produceAndWait(leader, 0, batch, { acks: -1 }))?.errorCode;
  };
  assert.equal(await send(0), 0);
  const partition = cluster.nodes.get(leader)!.partition(clusterTopic, 0);
  // The log is intact, so a repair would restore its producers at once.
  partition.readFailures.suspect = () => true;
  const skipUntil = (offset: number) => partition.log.producers.skipUntil(offset);
  return { send, skipUntil };
}

test('a batch that the producer state rejects is to be retried while the replay has skipped batches', async () => {
  const { send, skipUntil } = await startLeader();
  const rejected = async () => [await send(5), await send(0), await send(1, 0)];
  const usual = [outOfOrder, 0, errorCode.INVALID_PRODUCER_EPOCH];
  assert.deepEqual(await rejected(), usual);
  skipUntil(1);
  assert.deepEqual(await rejected(), [retry, retry, retry]);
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

for (const nodes of [1, 2]) {
  test(`a batch that may be the retry of a skipped one is refused, with ${nodes} replicas`, async () => {
    const { send, skipUntil } = await startLeader(nodes);
    skipUntil(1);
    assert.deepEqual([await send(1), await send(0, 0, 2n), await send(5)], [retry, retry, retry]);
    assert.equal(await send(-1, -1, -1n), 0, 'a producer that is not idempotent has no state');
  });
}

test('a producer with an intact batch after the skipped ones goes on', async () => {
  const { send, skipUntil } = await startLeader();
  assert.equal(await send(1), 0);
  skipUntil(1);
  const codes = [await send(2), await send(2), await send(3, 0), await send(5)];
  assert.deepEqual(codes, [0, 0, errorCode.INVALID_PRODUCER_EPOCH, retry]);
});
