import { murmur2 } from '../engine/base/murmur2.ts';

/** Where Apache Kafka's clients put a record with this key, so that all clients of a topic agree. */
export function partitionOfKey(key: Uint8Array, count: number): number {
  return (murmur2(key) & 0x7fff_ffff) % count;
}
