import { bitsOf } from '../../base/bit-flips.ts';
import type { Checksum } from '../../base/codec.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import { batchCrc, batchSizeBytes } from '../../protocol/records/batch-view.ts';

/** CRC-32C, reflected. */
const polynomial = 0x82f63b78 | 0;

/**
 * Candidates for a single flipped bit in the batch at `at`: the bits of its base offset, length and magic, and the bit
 * that would explain a CRC mismatch. Two flipped bits never look like one, but random damage to n bytes does with a
 * probability of n / 2^29, so callers need further evidence or a limit on n.
 */
export function suspectBits(bytes: Uint8Array, at: number, checksum: Checksum): number[] {
  if (at + batchHeaderBytes > bytes.length) return [];
  const { partitionLeaderEpoch, magic, crc, attributes } = batchLayout;
  const bits = [...bitsOf(at, at + partitionLeaderEpoch), ...bitsOf(at + magic, at + crc)];
  const end = at + batchSizeBytes(bytes, at);
  if (end < at + batchHeaderBytes || end > bytes.length) return bits;
  const syndrome = checksum.crc32c(bytes, 0, at + attributes, end) ^ batchCrc(bytes, at);
  if (syndrome === 0) return bits;
  if ((syndrome & (syndrome - 1)) === 0) return [...bitsOf(at + crc, at + attributes)];
  for (let bit = 8 * end - 1, effect = polynomial; bit >= 8 * (at + attributes); bit--) {
    if (effect === syndrome) return [...bits, bit];
    effect = (effect >>> 1) ^ (-(effect & 1) & polynomial);
  }
  return bits;
}
