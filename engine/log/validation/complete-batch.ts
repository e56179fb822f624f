/**
 * The background job for one batch: decompresses it if it is large, validates it, checks its schemas if the topic
 * requires that, and recompresses it if needed.
 */

import { assert } from '../../base/assert.ts';
import {
  type Checksum,
  CodecBuffer,
  type Compression,
  type CompressionCodec,
  CompressionError,
} from '../../base/codec.ts';
import { batchLimits } from '../../base/limits.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { rejectCompressionError } from './inflate-batch.ts';
import { recompressBatch } from './recompress-batch.ts';
import { validateBatch, validateInflated, validBatchStatus } from './validate-batch.ts';
import { type PayloadCheck, type RecordError, type ValidationConfig, ValidationResult } from './validation-types.ts';

const scratch = new CodecBuffer();

/** The final result of a batch's validation, as plain data for another thread. */
export interface CompletedBatch {
  /** The batch to append instead of the original, or null to keep the original. */
  readonly replacement: Uint8Array | null;
  readonly status: 'ok' | 'rejected';
  readonly batchBytes: number;
  /** Absent or 0 if the batch was not decompressed. */
  readonly inflatedBytes?: number;
  readonly recordCount: number;
  readonly maxTimestampMs: number;
  readonly needsSeal: boolean;
  /** The number of delayed records in the replacement; absent means none. */
  readonly heldCount?: number;
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly recordErrors: readonly RecordError[];
  readonly unknownSchema: string | null;
  readonly reason: string;
}

/**
 * Finishes a batch for which `validateBatch` or `validateSmallInflated` returned neither `ok` nor `rejected`, from the
 * checksum through to recompression. The batch starts at index 0. `payloads` is needed only for topics with payload
 * validation.
 */
export async function completeBatch(
  batch: Uint8Array,
  config: ValidationConfig,
  nowMs: number,
  checksum: Checksum,
  compression: Compression,
  payloads?: PayloadCheck,
): Promise<CompletedBatch> {
  const out = new ValidationResult();
  let replacement: Uint8Array | null = null;
  try {
    replacement = await complete(batch, config, nowMs, checksum, compression, out, payloads);
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error;
    rejectCompressionError(error, out);
  }
  return {
    replacement,
    status: out.status === 'ok' ? 'ok' : 'rejected',
    batchBytes: out.batchBytes,
    inflatedBytes: out.inflatedBytes,
    recordCount: out.recordCount,
    maxTimestampMs: out.maxTimestampMs,
    needsSeal: out.needsSeal,
    heldCount: out.heldCount,
    errorCode: out.errorCode,
    errorMessage: out.errorMessage,
    recordErrors: out.recordErrors,
    unknownSchema: out.unknownSchema,
    reason: out.reason,
  };
}

/** Copies the result of a background job into the shard's validation result. */
export function applyCompleted(completed: CompletedBatch, out: ValidationResult): void {
  out.begin();
  out.status = completed.status;
  out.batchBytes = completed.batchBytes;
  out.recordCount = completed.recordCount;
  out.maxTimestampMs = completed.maxTimestampMs;
  out.needsSeal = completed.needsSeal;
  out.heldCount = completed.heldCount ?? 0;
  out.errorCode = completed.errorCode;
  out.errorMessage = completed.errorMessage;
  out.recordErrors = completed.recordErrors;
  out.unknownSchema = completed.unknownSchema;
  out.reason = completed.reason;
}

/** Returns the replacement, or null if there is none; `out.status` is `ok` or `rejected`. */
async function complete(
  batch: Uint8Array,
  config: ValidationConfig,
  nowMs: number,
  checksum: Checksum,
  compression: Compression,
  out: ValidationResult,
  payloads: PayloadCheck | undefined,
): Promise<Uint8Array | null> {
  let status = validateBatch(batch, 0, batch.length, config, checksum, nowMs, out);
  let records = batch.subarray(batchHeaderBytes, out.batchBytes);
  if (status === 'needs-inflate') {
    // A payload check is asynchronous, so its records must stay unchanged while other batches are completed.
    const buffer = payloads === undefined ? scratch : undefined;
    records = compression.decompress(out.codec as CompressionCodec, records, batchLimits.inflatedBytes, buffer);
    out.inflatedBytes = records.length;
    status = validateInflated(batch, 0, records, config, nowMs, out);
  }
  if (status === 'needs-payload-check') {
    assert(payloads !== undefined && config.schemas !== null, 'this thread cannot compare records with schemas');
    if (await payloads.findErrors(batch, records, config, config.schemas, out)) return null;
    status = out.status = validBatchStatus(config, out);
  }
  if (status === 'needs-recompress') status = recompressBatch(batch, records, config, checksum, compression, out);
  if (status !== 'ok' || out.replacement === null) return null;
  out.batchBytes = out.replacement.length;
  return out.replacement;
}
