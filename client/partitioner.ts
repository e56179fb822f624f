import { murmur2 } from '#engine/base/murmur2.ts';

/** Matches the default partitioner of Apache Kafka's clients, so that all producers agree. */
export function partitionOfKey(key: Uint8Array, count: number): number {
  return (murmur2(key) & 0x7fff_ffff) % count;
}
