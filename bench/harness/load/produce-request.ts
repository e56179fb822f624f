/** Sends a Produce request without copying the records of its larger batches. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { KnownBroker } from '#client/broker.ts';
import { assert } from '#engine/base/assert.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { batchHeaderBytes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { splicedFromBytes, Writer } from '#engine/protocol/writer.ts';
import type { PrebuiltBatch } from './batches.ts';
import type { LoadPartition } from './workload.ts';

export interface OutgoingBatch {
  readonly partition: LoadPartition;
  readonly prebuilt: PrebuiltBatch;
  /** Replaces the header of `prebuilt`. */
  readonly header: Uint8Array;
}

export interface ProduceResult {
  /** The error code of each batch. */
  readonly codes: readonly number[];
  readonly throttleTimeMs: number;
}

/** Throws KafkaError or NoResponse. */
export async function produce(
  broker: KnownBroker,
  batches: readonly OutgoingBatch[],
  settings: { readonly acks: number; readonly timeoutMs: number },
): Promise<ProduceResult> {
  const { connection } = broker;
  const version = broker.versionOf(apiKey.Produce);
  const body = encode(batches, settings, version);
  if (settings.acks === 0) {
    await connection.postEncoded(apiKey.Produce, version, body);
    await Promise.all([connection.drained(), nextTurn()]);
    return { codes: batches.map(() => errorCode.NONE), throttleTimeMs: 0 };
  }
  const response = await connection.exchange(apiKey.Produce, version, body);
  const { responses, throttleTimeMs } = decodeProduceResponse(new Reader(response), version);
  const codes = batches.map(({ partition: { topic, topicId, partition } }) => {
    const found = responses.find((each) => (each.name === '' ? each.topicId === topicId : each.name === topic));
    const own = found?.partitionResponses.find(({ index }) => index === partition);
    return own?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR;
  });
  return { codes, throttleTimeMs };
}

function encode(batches: readonly OutgoingBatch[], settings: object, version: number): Uint8Array[] {
  const shared: OutgoingBatch[] = [];
  const recordsOf = (batch: OutgoingBatch): Uint8Array => {
    const { bytes } = batch.prebuilt;
    if (bytes.length < splicedFromBytes) return Buffer.concat([batch.header, bytes.subarray(batchHeaderBytes)]);
    shared.push(batch);
    return bytes;
  };
  const topicData = [...Map.groupBy(batches, ({ partition }) => partition.topic)].map(([name, own]) => ({
    name,
    topicId: own[0].partition.topicId,
    partitionData: own.map((batch) => ({ index: batch.partition.partition, records: recordsOf(batch) })),
  }));
  const writer = new Writer(Buffer.allocUnsafe(256));
  encodeProduceRequest(writer, { ...settings, topicData }, version);
  const parts: Uint8Array[] = [];
  let replaced = 0;
  for (const segment of writer.segments()) {
    if (segment !== shared[replaced]?.prebuilt.bytes) parts.push(segment);
    else parts.push(shared[replaced++].header, segment.subarray(batchHeaderBytes));
  }
  assert(replaced === shared.length, 'a shared batch was copied with its old header');
  return parts;
}
