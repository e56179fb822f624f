/** Tests shards at their limits: too many producers, too many idle logs, and handoffs with slow followers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maintenanceLimits, producerLimits } from '#engine/base/partition-limits.ts';
import { handoffLimits } from '#engine/base/shard-limits.ts';
import { Handoffs } from '#engine/coordinator/handoff.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { NodeTotal } from '#engine/threads/node-total.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { type TestBatch, testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';

function nodeWith(shards: number, partitions: number, settings: Record<string, string> = {}, replicas = [1]) {
  const group = new ShardGroup(
    shards,
    [{ name: 't', id: testTopicId, partitions, replicas }],
    undefined,
    undefined,
    {},
    settings,
  );
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString('t');
  const rowOf = (index: number) => topics.partitionRow(topicRow, index);
  const ownerOf = (index: number) => group.shards.find((shard) => shard.replicas.table.owns(rowOf(index)))!.replicas;
  const codes: number[] = [];
  const sink = appendSink((_tag, code) => codes.push(code));
  return {
    group,
    codes,
    rowOf,
    partitionOf: (index: number) => ownerOf(index).table.peek(rowOf(index))!,
    append(index: number, options: TestBatch = {}): void {
      const batch = testBatch({ timestampMs: group.clock.wallMs(), ...options });
      ownerOf(index).append(
        rowOf(index),
        topics.generationOf(topicRow),
        new Append(batch, 0, batch.length, -1, sink, 0),
      );
    },
    async pass(steps: number, stepMs: number): Promise<void> {
      await group.settle();
      for (let step = 0; step < steps; step++) {
        group.clock.advance(stepMs);
        if (stepMs >= 1000) for (const shard of group.shards) shard.tick();
        await group.settle();
      }
    },
  };
}

const from = (id: number, baseSequence = 0): TestBatch => ({ producerId: BigInt(id), producerEpoch: 0, baseSequence });
const budgetOf = (bytes: number) => ({
  'millrace.producer.state.bytes': `${bytes}`,
  'millrace.producer.state.retry.ms': '20000',
});

test('the producer state budget spans all shards, and evicts the longest-idle producers', async () => {
  const { append, pass, partitionOf } = nodeWith(2, 2, budgetOf(80_000));
  const sizes = () => [0, 1].map((index) => partitionOf(index).log.producers.size);
  for (let id = 0; id < 300; id++) append(0, from(id));
  await pass(10, 1000);
  for (let id = 300; id < 600; id++) append(0, from(id));
  await pass(30, 1000);
  for (let id = 0; id < 400; id++) append(1, from(id));
  await pass(0, 0);
  assert.deepEqual(sizes(), [600, 400]);
  await pass(40, 1000);
  assert.deepEqual(sizes(), [300, 400]);
  assert.equal(partitionOf(0).log.producers.entryOf(299), undefined);
});

test('far over the budget, a partition rejects new producers until idle ones are evicted', async () => {
  const { append, pass, partitionOf, codes, group } = nodeWith(1, 2, budgetOf(10_000));
  const count = producerLimits.alwaysAdmitted;
  const codeFor = async (index: number, batch: TestBatch) => {
    append(index, batch);
    await group.settle();
    return codes.at(-1);
  };
  for (let id = 0; id < count; id++) await codeFor(0, from(id));
  await pass(19, 1000);
  assert.equal(await codeFor(0, from(count)), errorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(await codeFor(1, from(count)), 0);
  assert.deepEqual([await codeFor(0, from(0)), partitionOf(0).log.logEndOffset], [0, count]);
  await pass(10, 1000);
  assert.deepEqual([...partitionOf(0).log.producers.entries().keys()], [0]);
  assert.equal(await codeFor(0, from(count, 1)), errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(await codeFor(0, from(count)), 0);
  assert.ok(group.logger.lines.some(({ message }) => message.startsWith('new producers are refused')));
});

test('the default budget refuses no producer, however far the node exceeds it', async (t) => {
  t.mock.method(NodeTotal.prototype, 'publish', () => 2 ** 21);
  const { append, pass, codes } = nodeWith(1, 1);
  const count = producerLimits.alwaysAdmitted;
  for (let id = 0; id <= count; id++) {
    append(0, from(id));
    await pass(id === count - 1 ? 3 : 0, 1000);
  }
  assert.deepEqual(codes, new Array(count + 1).fill(0));
});

test('one check closes all idle logs', async () => {
  const count = maintenanceLimits.closesPerCheck + 10;
  const { append, pass, group } = nodeWith(1, count, { 'millrace.partition.idle.ms': '1000' });
  for (let index = 0; index < count; index++) append(index);
  assert.equal(group.shards[0].replicas.table.liveCount, count);
  await pass(1, 2000);
  await pass(2, 1);
  assert.equal(group.shards[0].replicas.table.liveCount, 0);
});

test('a handoff waits for pending acks=all requests, and counts as failed if they take too long', async () => {
  const { append, pass, group, rowOf, partitionOf, codes } = nodeWith(2, 1, {}, [1, 2]);
  for (const shard of group.shards) shard.recover();
  const { placement } = group.metadata;
  const handoffs: Handoffs = new Handoffs({
    placement,
    send: (shard, command) =>
      group.shards[shard].handoffs.handleCommand(command, (report) => {
        if (report.kind !== 'trafficSampled') group.defer(() => handoffs.reported(shard, report));
      }),
    pausePublisher: (paused) => paused(),
    resumePublisher() {},
  });
  const slot = placement.slotOfRow(rowOf(0));
  const owner = placement.ownerOf(slot);
  append(0);
  await group.settle();
  handoffs.begin(owner, 1 - owner, [slot], () => {});
  await pass(1 + handoffLimits.replicatedDrainMs / 10, 10);
  assert.deepEqual([placement.settledOwnerOf(slot), placement.handoffs, placement.failedHandoffs], [owner, 0, 1]);
  handoffs.begin(owner, 1 - owner, [slot], () => {});
  await pass(20, 10);
  assert.deepEqual(codes, []);
  assert.equal(
    partitionOf(0).replication.followerFetched(
      2,
      { endOffset: 1, flushedOffset: 1, logStartOffset: 0, brokerEpoch: -1 },
      partitionOf(0).host.clock.monotonicMs(),
    ),
    0,
  );
  await pass(2, 10);
  assert.deepEqual([placement.settledOwnerOf(slot), placement.handoffs, placement.failedHandoffs], [1 - owner, 1, 1]);
  assert.deepEqual(codes, [0]);
});

test('a trickle of new producers does not make the shard rescan all its partitions every second', async (t) => {
  const partitions = 400;
  const { append, pass, partitionOf } = nodeWith(1, partitions);
  for (let index = 0; index < partitions; index++) append(index, from(0));
  await pass(2, 1000);
  const visits = t.mock.method(partitionOf(1).log.producers, 'entries');
  for (let id = 1; id <= 25; id++) {
    append(0, from(id));
    await pass(1, 1000);
  }
  assert.equal(visits.mock.callCount(), 1);
});
