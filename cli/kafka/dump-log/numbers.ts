import { isSafeInt64, readBigInt64, readInt64 } from '#engine/protocol/records/big-endian.ts';

/** Formats an int64 exactly, even outside the safe integer range. */
export function int64Text(bytes: Uint8Array, at: number): string {
  return String(isSafeInt64(bytes, at) ? readInt64(bytes, at) : readBigInt64(bytes, at));
}

/** Formats an int64 plus a delta. */
export function int64SumText(bytes: Uint8Array, at: number, delta: number): string {
  const sum = readInt64(bytes, at) + delta;
  if (Number.isSafeInteger(sum)) return String(sum);
  return String(BigInt.asIntN(64, readBigInt64(bytes, at) + BigInt(delta)));
}
