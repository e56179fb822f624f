import { readInt32, readUint32, writeInt32, writeInt64 } from '../../protocol/records/big-endian.ts';

/**
 * A producer ID as a map key. It is a number if that is exact, as it is for every ID that a Kafka controller allocates.
 */
export type ProducerKey = number | bigint;

export function readProducerKey(bytes: Uint8Array, at: number): ProducerKey {
  const high = readInt32(bytes, at);
  const low = readUint32(bytes, at + 4);
  if (high >= -0x200000 && high < 0x200000) return high * 4294967296 + low;
  return (BigInt(high) << 32n) | BigInt(low);
}

export function writeProducerKey(bytes: Uint8Array, at: number, key: ProducerKey): void {
  if (typeof key === 'number') {
    writeInt64(bytes, at, key);
    return;
  }
  writeInt32(bytes, at, Number(BigInt.asIntN(32, key >> 32n)));
  writeInt32(bytes, at + 4, Number(BigInt.asIntN(32, key)));
}
