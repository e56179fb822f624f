import type { Checksum } from '../../base/codec.ts';
import { batchAttributes } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';
import type { ValidationConfig, ValidationResult } from './validation-types.ts';

/**
 * Writes the broker's fields into an accepted batch in place: the base offset, the leader epoch and, if they changed,
 * the timestamp type and max timestamp. Only the timestamp fields require a new checksum. `validated` is the batch's
 * validation result.
 */
export function assignOffsets(
  bytes: Uint8Array,
  at: number,
  baseOffset: number,
  leaderEpoch: number,
  validated: ValidationResult,
  config: ValidationConfig,
  checksum: Checksum,
): void {
  view.setBatchBaseOffset(bytes, at, baseOffset);
  view.setBatchPartitionLeaderEpoch(bytes, at, leaderEpoch);
  if (!validated.needsSeal) return;
  const attributes = view.batchAttributesOf(bytes, at) & ~batchAttributes.logAppendTime;
  view.setBatchAttributes(bytes, at, config.isLogAppendTime ? attributes | batchAttributes.logAppendTime : attributes);
  view.setBatchMaxTimestamp(bytes, at, validated.maxTimestampMs);
  view.sealBatch(bytes, at, checksum);
}
