import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits } from '#engine/base/coordinator-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import type { TransactionState } from '#engine/protocol/transaction-calls.ts';
import { encodeTransactionRecord } from '#engine/transactions/transaction-records.ts';
import { newTransaction } from '#engine/transactions/transitions.ts';
import { checksum } from '#native/checksum.ts';
import { appendTo, logFixture, openTestLog } from '../../../../support/worlds/log-fixture.ts';
import { fetchFrame } from '../../../../support/worlds/request-frames.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const orders = {
  name: 'orders',
  id: 'AAAAAAAAAAAAAAAAAAAAAQ',
  partitions: 4,
  configs: new Map([['retention.ms', '-1']]),
};
const state = { ...orders, name: '__transaction_state', id: 'AAAAAAAAAAAAAAAAAAAAAg', partitions: 1 };
const longestMs = 900_000;

/** Leaves a transaction open in the partition, with the partition number as its producer ID. */
async function leaveOpen(disk: SimulatedDisk, partition: number): Promise<void> {
  const log = await openTestLog(disk, logFixture(), { topic: orders.name, partition, topicId: orders.id });
  const producer = { producerId: BigInt(partition), producerEpoch: 3, isTransactional: true, baseSequence: 0 };
  await appendTo(log, producer);
  await completed((done) => log.close(done));
}

/** Writes each producer's transaction state to the coordinator's log. */
async function record(disk: SimulatedDisk, states: ReadonlyMap<number, TransactionState>): Promise<void> {
  const log = await openTestLog(disk, logFixture(), { topic: state.name, partition: 0, topicId: state.id });
  for (const [partition, known] of states) {
    const transaction = {
      ...newTransaction(BigInt(partition), 2 ** 30, 1_700_000_000_000),
      epoch: 3,
      state: known,
      partitions: known === 'Ongoing' ? new Map([[orders.name, new Set([partition])]]) : new Map(),
      startMs: 1_700_000_000_000,
    };
    const { key, value } = encodeTransactionRecord({ transactionalId: `id ${partition}`, value: transaction }, true);
    const batch = new BatchBuilder({ baseOffset: log.nextOffset }).append(0, key, value).build(checksum);
    log.stage(batch, 0, batch.length);
  }
  await completed((done) => log.submit(done));
  await completed((done) => log.close(done));
}

function fetchOf(partition: number): Uint8Array {
  const partitions = [{ partition, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  const topics = [{ topic: orders.name, partitions }];
  return fetchFrame({ maxWaitMs: 0, minBytes: 1, maxBytes: 1000, isolationLevel: 1, topics }, 12);
}

/** Starts two shards and opens every partition. `open` lists the partitions with an open transaction. */
async function started(disk: SimulatedDisk) {
  const group = new ShardGroup(2, [orders, state], disk);
  const { partitions, runtime } = new SharedMetadata(group.metadata.describe());
  partitions.forEachRow((row) => runtime.setLogDirectory(row, 0));
  for (const shard of group.shards) shard.recover();
  const client = group.connect(0);
  for (let partition = 0; partition < orders.partitions; partition++) {
    client.send(fetchOf(partition));
    await group.settle();
  }
  const open = (): number[] => {
    const live = group.shards.flatMap(({ replicas }) => [...replicas.table.live()]);
    const held = live.filter(({ isOnline, log }) => isOnline && log.producers.hasOpenTransaction);
    return held.map(({ identity }) => identity.partition).sort();
  };
  /** Time passes in steps that are shorter than the pause between two checks. */
  const pass = async (ms: number): Promise<void> => {
    const stepMs = transactionLimits.hangingCheckIntervalMs / 2;
    for (let passedMs = 0; passedMs < ms; passedMs += stepMs) {
      group.clock.advance(stepMs);
      for (const shard of group.shards) shard.tick();
      await group.settle();
    }
  };
  return { group, open, pass };
}

test('a transaction unknown to its coordinator is aborted after the maximum transaction timeout', async () => {
  const disk = new SimulatedDisk();
  for (let partition = 0; partition < orders.partitions; partition++) await leaveOpen(disk, partition);
  await record(
    disk,
    new Map([
      [1, 'Ongoing'],
      [2, 'CompleteCommit'],
    ] as const),
  );
  const { group, open, pass } = await started(disk);
  assert.deepEqual(open(), [0, 1, 2, 3]);
  await pass(longestMs);
  assert.deepEqual(open(), [0, 1, 2, 3], 'a coordinator may have had them until now');
  await pass(transactionLimits.hangingMarginMs + 4 * transactionLimits.hangingCheckIntervalMs);
  assert.deepEqual(open(), [1], 'its coordinator has it open');
  const told = group.logger.lines.filter(({ message }) => /unknown to the coordinators/.test(message));
  assert.deepEqual(told.map(({ fields }) => (fields as { readonly partition: string }).partition).sort(), [
    'orders-0',
    'orders-2',
    'orders-3',
  ]);
});

test('nothing is aborted while the coordinator is unreachable', async () => {
  const disk = new SimulatedDisk();
  await leaveOpen(disk, 0);
  const group = new ShardGroup(2, [orders, { ...state, replicas: [2, 1], leader: 2 }], disk);
  const client = group.connect(0);
  client.send(fetchOf(0));
  await group.settle();
  for (let step = 0; step < 100; step++) {
    group.clock.advance(transactionLimits.hangingCheckIntervalMs);
    for (const shard of group.shards) shard.tick();
    await group.settle();
  }
  const live = group.shards.flatMap(({ replicas }) => [...replicas.table.live()]);
  const partition = live.find(({ identity }) => identity.topic === orders.name && identity.partition === 0);
  assert.equal(partition?.log.producers.hasOpenTransaction, true);
});
