/** Requests that are built before a run, and the sink's responses to them. */
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { type Batch, type BatchShape, batchOf } from './batches.ts';
import { encodeFrame, encodeResponse } from './encoding.ts';
import type { Topic } from './topic.ts';

/** The client keeps all frames in memory. */
const maxFrameBytes = 512 * 1024 * 1024;

const produceKey = 0;
const fetchKey = 1;

/** The versions that current clients use with Apache Kafka 4.3. They identify topics by ID. */
const loadVersions = { produce: 13, fetch: 17 } as const;

export interface FrameSet {
  /** Each frame and the connection that sends it. A connection cycles through its frames. */
  readonly frames: readonly { readonly connection: number; readonly bytes: Buffer }[];
  /** Responses, indexed by the number in a frame's client ID. */
  readonly responses: readonly Buffer[];
  /** The byte offset of the first error code in a response. */
  readonly errorAt: number;
}

export interface ProduceLoad {
  readonly topic: Topic;
  readonly connections: number;
  readonly shape: BatchShape;
  readonly acks: number;
}

/** Each request has one batch. Connections cycle through all partitions, each starting at a different one. */
export async function produceFrames(load: ProduceLoad): Promise<FrameSet> {
  const { topic, connections, acks } = load;
  const byPartition: Buffer[] = [];
  for (let index = 0; index < topic.partitions; index++) {
    const { bytes } = await batchOf(load.shape, index);
    byPartition.push(await produceFrame(topic, index, bytes, acks));
  }
  const frames = [];
  for (let connection = 0; connection < connections; connection++) {
    for (let i = 0; i < topic.partitions; i++) {
      const partition = (connection + i) % topic.partitions;
      frames.push({ connection, bytes: byPartition[partition] });
    }
  }
  const responses = [];
  for (let index = 0; index < topic.partitions; index++) responses.push(await produceResponse(topic, index, 0));
  const errorAt = acks === 0 ? 0 : firstDifference(responses[0], await produceResponse(topic, 0, 1));
  return { frames, responses, errorAt };
}

/**
 * Each request carries one batch for each of `batchesPerRequest` consecutive partitions, as the requests of Java's
 * producer do. The client sees only the first partition's error code, and the sink has no responses for these requests.
 */
export async function multiPartitionFrames(
  { topic, connections, shape, acks }: ProduceLoad,
  batchesPerRequest: number,
): Promise<FrameSet> {
  if (topic.partitions % batchesPerRequest !== 0) {
    throw new Error(`${topic.partitions} partitions cannot be divided into requests of ${batchesPerRequest}`);
  }
  const requests: Buffer[] = [];
  for (let first = 0; first < topic.partitions; first += batchesPerRequest) {
    const partitionData = [];
    for (let index = first; index < first + batchesPerRequest; index++) {
      partitionData.push({ index, records: (await batchOf(shape, index)).bytes });
    }
    requests.push(await produceRequest(topic, partitionData, acks));
  }
  const frames = Array.from({ length: connections }, (_, connection) =>
    requests.map((_, turn) => ({ connection, bytes: requests[(connection + turn) % requests.length] })),
  ).flat();
  const [good, bad] = await Promise.all([0, 1].map((code) => produceResponse(topic, 0, code, batchesPerRequest)));
  return { frames, responses: [], errorAt: acks === 0 ? 0 : firstDifference(good, bad) };
}

function produceFrame(topic: Topic, index: number, records: Uint8Array, acks: number): Promise<Buffer> {
  return produceRequest(topic, [{ index, records }], acks);
}

function produceRequest(
  topic: Topic,
  partitionData: readonly { readonly index: number; readonly records: Uint8Array }[],
  acks: number,
): Promise<Buffer> {
  const body = { acks, timeoutMs: 30_000, topicData: [{ name: topic.name, topicId: topic.id, partitionData }] };
  return encodeFrame(produceKey, loadVersions.produce, acks === 0 ? '-1' : String(partitionData[0].index), body);
}

function produceResponse(topic: Topic, first: number, errorCode: number, count = 1): Promise<Buffer> {
  const partitionResponses = Array.from({ length: count }, (_, at) => ({
    index: first + at,
    errorCode,
    baseOffset: 0n,
    logStartOffset: 0n,
  }));
  const responses = [{ name: topic.name, topicId: topic.id, partitionResponses }];
  return encodeResponse(produceKey, loadVersions.produce, { responses });
}

export interface FetchLoad {
  readonly topic: Topic;
  readonly connections: number;
  readonly partitionBytes: number;
  /** Each partition was filled with `batches` copies of this batch. */
  readonly batch: Batch;
  readonly batches: number;
}

/** Each connection repeatedly reads its share of the partitions from beginning to end. */
export async function fetchFrames(load: FetchLoad): Promise<FrameSet> {
  const { connections, batch } = load;
  const step = Math.max(1, Math.floor(load.partitionBytes / batch.bytes.length));
  const frames = [];
  for (let connection = 0; connection < connections; connection++) {
    for (let at = 0; at + step <= load.batches; at += step) {
      frames.push({ connection, bytes: await fetchFrame(load, connection, at * batch.records) });
    }
  }
  const responses = [];
  for (let connection = 0; connection < connections; connection++)
    responses.push(await fetchResponse(load, connection, step, 0));
  return { frames, responses, errorAt: firstDifference(responses[0], await fetchResponse(load, 0, step, 1)) };
}

function assignedPartitions(load: FetchLoad, connection: number): number[] {
  const all = Array.from({ length: load.topic.partitions }, (_, index) => index);
  return all.filter((index) => index % load.connections === connection % load.topic.partitions);
}

function fetchFrame(load: FetchLoad, connection: number, offset: number): Promise<Buffer> {
  const partitions = assignedPartitions(load, connection).map((partition) => ({
    partition,
    currentLeaderEpoch: -1,
    fetchOffset: BigInt(offset),
    lastFetchedEpoch: -1,
    logStartOffset: -1n,
    partitionMaxBytes: load.partitionBytes,
  }));
  const body = {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 55 * 1024 * 1024,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topic: load.topic.name, topicId: load.topic.id, partitions }],
    forgottenTopicsData: [],
    rackId: '',
  };
  return encodeFrame(fetchKey, loadVersions.fetch, String(connection), body);
}

function fetchResponse(load: FetchLoad, connection: number, batches: number, errorCode: number): Promise<Buffer> {
  const records = Buffer.concat(Array.from({ length: batches }, () => load.batch.bytes));
  const partitions = assignedPartitions(load, connection).map((partitionIndex) => ({
    partitionIndex,
    errorCode,
    highWatermark: 1n,
    lastStableOffset: 1n,
    logStartOffset: 0n,
    abortedTransactions: null,
    preferredReadReplica: -1,
    records,
  }));
  const responses = [{ topic: load.topic.name, topicId: load.topic.id, partitions }];
  return encodeResponse(fetchKey, loadVersions.fetch, { responses });
}

/** Locates the error code by comparing responses with codes 0 and 1, which differ only in the code's second byte. */
export function firstDifference(good: Buffer, bad: Buffer): number {
  for (let at = 0; at < good.length; at++) if (good[at] !== bad[at]) return at - 1;
  throw new Error('the responses do not differ');
}

/** Writes the load client's input: the distinct frames, then their assignment to connections. See client.c. */
export function writeFrames(path: string, frames: FrameSet['frames']): void {
  const unique = [...new Set(frames.map(({ bytes }) => bytes))];
  const bytesOfAll = unique.reduce((sum, { length }) => sum + length, 0);
  if (bytesOfAll > maxFrameBytes) throw new Error(`${bytesOfAll} bytes of frames: at most ${maxFrameBytes}`);
  const numbers = new Map(unique.map((bytes, number) => [bytes, number]));
  const turns = new Uint32Array(frames.flatMap(({ connection, bytes }) => [connection, numbers.get(bytes)!]));
  const file = openSync(path, 'w');
  try {
    writeSync(file, new Uint32Array([unique.length]));
    for (const bytes of unique) {
      writeSync(file, new Uint32Array([bytes.length]));
      writeSync(file, bytes);
    }
    writeSync(file, turns);
  } finally {
    closeSync(file);
  }
}

/** Writes (u32 number, u32 length, bytes) in this machine's byte order, as the sink reads it. */
export function writeNumbered(
  path: string,
  list: readonly { readonly number: number; readonly bytes: Buffer }[],
): void {
  const parts = list.flatMap(({ number, bytes }) => {
    const head = new Uint32Array([number, bytes.length]);
    return [Buffer.from(head.buffer), bytes];
  });
  writeFileSync(path, Buffer.concat(parts));
}
