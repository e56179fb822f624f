import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import type { BrokerCalls } from '#engine/shard/broker-calls.ts';
import { MarkerWriter } from '#engine/shard/transactions/marker-writer.ts';
import { encodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import { newTransaction } from '#engine/transactions/transitions.ts';
import { checksum } from '#native/checksum.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { partitionState } from '../../../../support/worlds/partition-state.ts';
import { FakeClient, ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const orders = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1, replicas: [2, 3], leader: 2 };
const state = { name: '__transaction_state', id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions: 1 };

/** A transaction that was committed, but whose partition has no marker yet. */
async function recordCommit(disk: SimulatedDisk): Promise<void> {
  const log = await openTestLog(disk, logFixture(), { topic: state.name, partition: 0, topicId: state.id });
  const transaction = {
    ...newTransaction(1n, 60_000, 1_700_000_000_000),
    epoch: 3,
    state: 'PrepareCommit' as const,
    partitions: new Map([[orders.name, new Set([0])]]),
    startMs: 1_700_000_000_000,
  };
  const { key, value } = encodeTransactionRecord({ transactionalId: 'id', value: transaction }, true);
  const batch = new BatchBuilder({ baseOffset: log.nextOffset }).append(0, key, value).build(checksum);
  log.stage(batch, 0, batch.length);
  await completed((done) => log.submit(done));
  await completed((done) => log.close(done));
}

test('markers that an unresponsive broker has not acknowledged go to the new leader at once', async () => {
  const disk = new SimulatedDisk();
  await recordCommit(disk);
  const asked: string[] = [];
  const group = new ShardGroup(1, [orders, state], disk, undefined, {
    // The connections never complete, which simulates unresponsive brokers.
    connect: (host) => {
      asked.push(host);
      return new FakeClient();
    },
  });
  const [shard] = group.shards as [ShardGroup['shards'][number]];
  const { topics, partitions } = group.metadata;
  const brokers = [2, 3].map((id) => ({
    id,
    epoch: id,
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    countsFlushes: true,
    logDirs: [],
    endpoints: [{ listener: 'PLAINTEXT', host: `broker-${id}`, port: 9092, securityProtocol: 0 }],
  }));
  shard.apply(shardDelta({ cluster: { clusterId: 'test', brokers, features: [], featuresEpoch: 1 } }));
  partitions.forEachRow((row) => shard.replicas.metadata.runtime.setLogDirectory(row, 0));
  shard.recover();
  for (let read = 0; read < 20; read++) {
    await group.settle();
    group.clock.advance(1);
  }
  assert.deepEqual(asked, ['broker-2']);
  const row = topics.partitionRow(topics.findByNameString(orders.name), 0);
  const moved = partitionState({ leader: 3, leaderEpoch: 1, partitionEpoch: 1, replicas: [2, 3], isr: [3] });
  group.metadata.updatePartition(row, moved, 2);
  shard.apply(shardDelta({ imageOffset: 2 }));
  await group.settle();
  assert.deepEqual(asked, ['broker-2', 'broker-3'], 'no time has passed');
});

/**
 * A marker was sent to broker 2, and then to broker 3, which leads the partition by now. Returns the brokers whose
 * responses the transaction needs before it is over.
 */
function responsesAwaited(transactionVersion: number): number[] {
  const { metadata } = new ShardGroup(1, [orders]);
  const clock = new SteppedClock();
  const asked = new Map<number, (response: object | null) => void>();
  const call = (
    broker: number,
    _codecs: object,
    _request: object,
    onResponse: (response: object | null) => void,
  ): void => void asked.set(broker, onResponse);
  const writer = new MarkerWriter({
    nodeId: 1,
    clock,
    metadata: new SharedMetadata(metadata.describe()),
    defer: (run) => run(),
    calls: { call } as unknown as BrokerCalls,
    writeHere: () => assert.fail('no marker is for this broker'),
  });
  let isOver = false;
  const markers = { transactionalId: 'id', producerId: 1n, epoch: 3, isCommit: true, transactionVersion };
  writer.write(
    { ...markers, topics: [{ topic: orders.name, partitions: [0] }] },
    { leaderEpoch: 1, isOver: () => false, call: () => (isOver = true) },
  );
  const row = metadata.topics.partitionRow(metadata.topics.findByNameString(orders.name), 0);
  metadata.updatePartition(row, partitionState({ leader: 3, leaderEpoch: 1, replicas: [2, 3], isr: [3] }), 2);
  writer.leadersChanged();
  const partition = { partitionIndex: 0, errorCode: 0 };
  const written = { markers: [{ producerId: 1n, topics: [{ name: orders.name, partitions: [partition] }] }] };
  const awaited: number[] = [];
  for (const [broker, response] of [
    [3, written],
    [2, null],
  ] as const) {
    if (!isOver) awaited.push(broker);
    asked.get(broker)!(response);
  }
  assert.ok(isOver);
  return awaited;
}

test('a transaction awaits every in-flight marker unless the next transaction has a higher epoch', () => {
  assert.deepEqual(responsesAwaited(0), [3, 2], 'the next one has the same epoch');
  assert.deepEqual(responsesAwaited(2), [3], 'the next one has a higher epoch');
});

test("a restarted shard completes a loaded transaction only when its predecessor's markers can no longer arrive", () => {
  const completion = (isRestarted: boolean, isResumed: boolean, transactionVersion: number) => {
    const clock = new SteppedClock();
    const partition = { partitionIndex: 0, errorCode: 0 };
    const written = { markers: [{ producerId: 1n, topics: [{ name: orders.name, partitions: [partition] }] }] };
    const call = (_broker: number, _codecs: object, _request: object, respond: (response: object) => void) =>
      respond(written);
    const writer = new MarkerWriter({
      nodeId: 1,
      clock,
      isRestarted,
      metadata: new SharedMetadata(new ShardGroup(1, [orders]).metadata.describe()),
      defer: (run) => run(),
      calls: { call } as unknown as BrokerCalls,
      writeHere: () => assert.fail('no marker is for this broker'),
    });
    let isOver = false;
    const markers = { transactionalId: 'id', producerId: 1n, epoch: 3, isCommit: true, transactionVersion, isResumed };
    writer.write(
      { ...markers, topics: [{ topic: orders.name, partitions: [0] }] },
      { leaderEpoch: 1, isOver: () => false, call: () => (isOver = true) },
    );
    if (isOver) return 'at once';
    clock.advance(60_000);
    return isOver ? 'later' : 'never';
  };
  assert.equal(completion(true, true, 0), 'later');
  assert.equal(completion(true, true, 2), 'at once', 'the next transaction has a higher epoch');
  assert.equal(completion(true, false, 0), 'at once', 'this shard has decided the transaction');
  assert.equal(completion(false, true, 0), 'at once', 'an election has raised the coordinator epoch');
});
