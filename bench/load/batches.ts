/** Record batches built before a run. */

import { type CompressionCodec, compressionCodec } from '#engine/base/codec.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { keyBytes, keyOf, textValue } from '../harness/load/payloads.ts';

export interface BatchShape {
  readonly recordBytes: number;
  /** The batch holds `records` records, or as many as fit in `batchBytes` before compression. */
  readonly records?: number;
  readonly batchBytes?: number;
  readonly codec?: CompressionCodec;
  /** Gives each record a distinct 16-byte key. */
  readonly isKeyed?: boolean;
}

export interface Batch {
  readonly bytes: Uint8Array;
  readonly records: number;
}

/** The number of distinct batches that partitions share: enough to defeat caching, but few enough to build quickly. */
const differentBatches = 16;
const overheadBytes = 16;

const built = new Map<string, Promise<Batch>>();

/** Returns the batch to send to a partition. Batches are cached by shape. */
export function batchOf(shape: BatchShape, partition: number): Promise<Batch> {
  const seed = partition % differentBatches;
  const name = JSON.stringify([shape, seed]);
  let batch = built.get(name);
  if (batch === undefined) built.set(name, (batch = buildBatch(shape, seed)));
  return batch;
}

async function buildBatch(shape: BatchShape, seed: number): Promise<Batch> {
  const { codec = compressionCodec.none } = shape;
  const builder = fillBatch(new BatchBuilder(), shape, seed);
  const bytes = await builder.buildCompressed(checksum, compression, codec);
  return { bytes, records: builder.recordCount };
}

/** Builds a transactional batch as the first one of producer epoch 0. */
export function transactionalBatch(shape: BatchShape, seed: number, producerId: bigint): Uint8Array {
  const identity = { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  return fillBatch(new BatchBuilder(identity), shape, seed).build(checksum);
}

function fillBatch(builder: BatchBuilder, shape: BatchShape, seed: number): BatchBuilder {
  const { recordBytes } = shape;
  const timestampMs = Date.now();
  do {
    const index = builder.recordCount;
    builder.append(
      timestampMs,
      shape.isKeyed === true ? keyOf(seed, index) : null,
      textValue(recordBytes, seed + index),
    );
  } while (hasRoom(builder, shape));
  return builder;
}

function hasRoom({ recordCount, sizeBytes }: BatchBuilder, shape: BatchShape): boolean {
  if (shape.records !== undefined) return recordCount < shape.records;
  const nextBytes = shape.recordBytes + (shape.isKeyed === true ? keyBytes : 0) + overheadBytes;
  return sizeBytes + nextBytes <= (shape.batchBytes ?? 0);
}
