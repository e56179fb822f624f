import { CodecBuffer, type Compression, type CompressionCodec, CompressionError } from '../../base/codec.ts';
import { batchLimits } from '../../base/limits.ts';
import type { RecordWalk } from '../../base/record-walk.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { errorCode } from '../../protocol/errors.ts';
import { validateInflated } from './validate-batch.ts';
import type { ValidationConfig, ValidationResult, ValidationStatus } from './validation-types.ts';

const scratch = new CodecBuffer();

/**
 * Validates a small compressed batch after `validateBatch` returned `needs-inflate`, using the same `out`. If the
 * result is still `needs-inflate`, the batch is too large, and `completeBatch` must validate it in the background.
 * Declared sizes are not trusted: decompression stops at the limit. `recompress` must not keep the records.
 */
export function validateSmallInflated(
  bytes: Uint8Array,
  at: number,
  config: ValidationConfig,
  compression: Compression,
  nowMs: number,
  out: ValidationResult,
  walk?: RecordWalk,
  recompress?: (records: Uint8Array) => ValidationStatus,
): ValidationStatus {
  if (out.batchBytes > batchLimits.nativeInlineInflateBytes) return out.status;
  const deflated = bytes.subarray(at + batchHeaderBytes, at + out.batchBytes);
  let inflated: Uint8Array;
  try {
    inflated = compression.decompressBounded(out.codec as CompressionCodec, deflated, scratch);
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error;
    if (error.reason !== 'too-large') return rejectCompressionError(error, out);
    out.inflatedBytes = batchLimits.nativeInlineInflateBytes;
    return out.status;
  }
  out.inflatedBytes = inflated.length;
  const status = validateInflated(bytes, at, inflated, config, nowMs, out, walk);
  return status === 'needs-recompress' && recompress !== undefined ? recompress(inflated) : status;
}

/** Rejects a batch whose records cannot be decompressed, or exceed the limit. */
export function rejectCompressionError(error: CompressionError, out: ValidationResult): ValidationStatus {
  const isTooLarge = error.reason === 'too-large';
  return out.reject(isTooLarge ? errorCode.MESSAGE_TOO_LARGE : errorCode.INVALID_RECORD, error.message);
}
