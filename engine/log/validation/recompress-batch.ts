import { assert } from '../../base/assert.ts';
import type { Checksum, Compression } from '../../base/codec.ts';
import { errorCode } from '../../protocol/errors.ts';
import { compressBatch } from './compress-batch.ts';
import type { ValidationConfig, ValidationResult, ValidationStatus } from './validation-types.ts';

/** Sets `out.replacement` for a batch whose status is `needs-recompress`. `records` are uncompressed. */
export function recompressBatch(
  header: Uint8Array,
  records: Uint8Array,
  { targetCodec, targetLevel, maxMessageBytes, segmentBytes }: ValidationConfig,
  checksum: Checksum,
  compression: Compression,
  out: ValidationResult,
): ValidationStatus {
  assert(targetCodec !== null, 'only a topic with a compression.type recompresses');
  const replacement = compressBatch(header, records, targetCodec, targetLevel, checksum, compression);
  out.batchBytes = replacement.length;
  if (replacement.length > maxMessageBytes)
    return out.reject(errorCode.MESSAGE_TOO_LARGE, 'max.message.bytes after recompression');
  if (replacement.length > segmentBytes)
    return out.reject(errorCode.RECORD_LIST_TOO_LARGE, 'segment.bytes after recompression');
  out.replacement = replacement;
  return (out.status = 'ok');
}
