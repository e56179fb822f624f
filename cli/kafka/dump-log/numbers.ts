import { isSafeInt64, readBigInt64, readInt64 } from '#engine/protocol/records/big-endian.ts';

/** An int64 in decimal digits, exact also where no number is. */
export function int64Text(bytes: Uint8Array, at: number): string {
  return String(isSafeInt64(bytes, at) ? readInt64(bytes, at) : readBigInt64(bytes, at));
}

/** An int64 and a distance from it. */
export function movedInt64Text(bytes: Uint8Array, at: number, delta: number): string {
  const sum = readInt64(bytes, at) + delta;
  if (Number.isSafeInteger(sum)) return String(sum);
  return String(BigInt.asIntN(64, readBigInt64(bytes, at) + BigInt(delta)));
}
