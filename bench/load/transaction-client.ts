/** Transactional producers: see transactions.c. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { batchLayout } from '#engine/protocol/batch-layout.ts';
import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import { batchCrc, computeBatchCrc } from '#engine/protocol/records/batch-view.ts';
import { checksum } from '#native/checksum.ts';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import { compile } from '../compile.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import { type BatchShape, transactionalBatch } from './batches.ts';
import { encodeFrame, encodeResponse } from './encoding.ts';
import { firstDifference } from './frames.ts';
import { runProgram } from './run-program.ts';
import type { Topic } from './topic.ts';

/** From these versions on, a client need not add partitions, and EndTxn returns its next epoch (KIP-890). */
const produce = { key: 0, version: 13 };
const endTransaction = { key: 26, version: 5 };
const findCoordinator = { key: 10, version: 4 };
const initProducerId = { key: 22, version: 4 };
const transactionKeyType = 1;
const timeoutMs = 60_000;
const waitTimeoutMs = 60_000;
const epochBits = 16;

export interface TransactionLoad {
  readonly producers: number;
  /** Each transaction writes one such batch to each of its partitions. */
  readonly batch: BatchShape;
  readonly partitions: number;
  readonly warmUpMs: number;
  readonly durationMs: number;
}

/** Latencies are from the first request of a transaction to the response that ends it. */
interface TransactionResult {
  readonly transactions: number;
  readonly seconds: number;
  readonly allTransactions: number;
  /** Requests that were refused and sent again. */
  readonly retries: number;
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

interface Producer {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly epoch: number;
}

/** Transactional ids begin with `name`. */
export async function runTransactions(
  target: { readonly port: number; readonly pid: number },
  topic: Topic,
  name: string,
  load: TransactionLoad,
): Promise<TransactionResult & { readonly brokerCpuSeconds: number }> {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-transactions-'));
  try {
    const parts = [await headOf(topic, load)];
    const producers = await startProducers(target.port, name, load.producers);
    for (const [index, producer] of producers.entries()) parts.push(await specOf(producer, index, topic, load));
    const file = join(directory, 'spec');
    writeFileSync(file, Buffer.concat(parts));
    const args = [file, '127.0.0.1', String(target.port), String(load.warmUpMs), String(load.durationMs)];
    const before = cpuSeconds(target.pid);
    const result = (await runProgram(compile('load/transactions.c'), args)) as TransactionResult;
    return { ...result, brokerCpuSeconds: cpuSeconds(target.pid) - before };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Gets a producer id for each transactional id. The first request creates the coordinators' topic. */
async function startProducers(port: number, name: string, count: number): Promise<Producer[]> {
  const client = await TestConnection.connect(port);
  try {
    const ids = Array.from({ length: count }, (_, index) => `${name}-${index}`);
    await retryUntilSuccess('the coordinators', async () => {
      const body = { keyType: transactionKeyType, coordinatorKeys: ids };
      const found = await client.call<FindCoordinatorResponse>(findCoordinator.key, findCoordinator.version, body);
      return found.coordinators.find(({ errorCode }) => errorCode !== 0) ?? found.coordinators[0];
    });
    return await Promise.all(
      ids.map(async (transactionalId) => {
        const body = { transactionalId, transactionTimeoutMs: timeoutMs, producerId: -1n, producerEpoch: -1 };
        const { producerId, producerEpoch: epoch } = await retryUntilSuccess(transactionalId, () =>
          client.call<InitProducerIdResponse>(initProducerId.key, initProducerId.version, body),
        );
        return { transactionalId, producerId, epoch };
      }),
    );
  } finally {
    client.close();
  }
}

async function retryUntilSuccess<T extends { readonly errorCode: number }>(
  what: string,
  ask: () => Promise<T>,
): Promise<T> {
  const giveUpAtMs = performance.now() + waitTimeoutMs;
  for (;;) {
    const response = await ask();
    if (response.errorCode === 0) return response;
    if (performance.now() > giveUpAtMs) throw new Error(`${what}: error ${response.errorCode} for ${waitTimeoutMs} ms`);
    await sleep(20);
  }
}

async function headOf(topic: Topic, { producers, partitions }: TransactionLoad): Promise<Buffer> {
  const respond = (failed: number): Promise<Buffer> => {
    const partitionResponses = Array.from({ length: partitions }, (_, index) => ({
      index,
      errorCode: Number(index === failed),
      baseOffset: 0n,
      logStartOffset: 0n,
    }));
    const responses = [{ name: topic.name, topicId: topic.id, partitionResponses }];
    return encodeResponse(produce.key, produce.version, { responses });
  };
  const good = await respond(-1);
  const errorAt = firstDifference(good, await respond(0));
  const errorStep = partitions === 1 ? 0 : firstDifference(good, await respond(1)) - errorAt;
  const end = (errorCode: number) => encodeResponse(endTransaction.key, endTransaction.version, { errorCode });
  const endErrorAt = firstDifference(await end(0), await end(1));
  return encodeUint32s(producers, partitions, errorAt, errorStep, endErrorAt);
}

async function specOf(producer: Producer, index: number, topic: Topic, load: TransactionLoad): Promise<Buffer> {
  const { transactionalId, producerId, epoch } = producer;
  const batches = Array.from({ length: load.partitions }, (_, turn) => ({
    index: (index + turn) % topic.partitions,
    records: transactionalBatch(load.batch, index + turn, producerId),
  }));
  const frame = await encodeFrame(produce.key, produce.version, transactionalId, {
    transactionalId,
    acks: -1,
    timeoutMs,
    topicData: [{ name: topic.name, topicId: topic.id, partitionData: batches }],
  });
  const patches: Buffer[] = [];
  let at = 0;
  for (const { records } of batches) {
    at = frame.indexOf(records, at);
    patches.push(patchOf(records, at));
    at += records.length;
  }
  const endFrame = (producerEpoch: number) =>
    encodeFrame(endTransaction.key, endTransaction.version, transactionalId, {
      transactionalId,
      producerId,
      producerEpoch,
      committed: true,
    });
  const end = await endFrame(0);
  const endEpochAt = firstDifference(end, await endFrame(1));
  return Buffer.concat([
    encodeUint32s(patches.length, frame.length, end.length, endEpochAt, epoch),
    ...patches,
    frame,
    end,
  ]);
}

/** CRC checksums are linear: the effect of one changed bit does not depend on the other bits. */
function patchOf(batch: Uint8Array, at: number): Buffer {
  const crc = batchCrc(batch, 0);
  const changed = batch.slice();
  const effects = Array.from({ length: epochBits }, (_, bit) => {
    new DataView(changed.buffer).setUint16(batchLayout.producerEpoch, 1 << bit);
    return (crc ^ computeBatchCrc(changed, 0, checksum)) >>> 0;
  });
  return encodeUint32s(at + batchLayout.producerEpoch, at + batchLayout.crc, crc >>> 0, ...effects);
}

function encodeUint32s(...numbers: readonly number[]): Buffer {
  return Buffer.from(new Uint32Array(numbers).buffer);
}
