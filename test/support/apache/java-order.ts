/**
 * Apache Kafka's assignors break ties by Java's hash table order, while ours use join order and topic names. These
 * helpers choose IDs for which both orders agree.
 */
import { javaHash } from '#engine/protocol/group-partition.ts';
import { uuidToBytes } from '#engine/protocol/uuid.ts';

/** The number of buckets in a small hash table. */
export const tablePlaces = 16;

const bucketOf = (hash: number): number => (hash ^ (hash >>> 16)) & (tablePlaces - 1);

/** Appends a suffix to `name` so that it hashes to the given bucket. */
export function idInBucket(name: string, place: number): string {
  for (let ending = 0; ; ending++) {
    const id = `${name}.${ending}`;
    if (bucketOf(javaHash(id)) === place) return id;
  }
}

/** Whether topic id `one` comes before `other`, both in the table and when they are sorted. */
export function comesBefore(one: string, other: string): boolean {
  const [a, b] = [one, other].map((id) => {
    const bytes = Buffer.alloc(16);
    uuidToBytes(id, bytes, 0);
    const hash = [0, 4, 8, 12].reduce((sum, at) => sum ^ bytes.readInt32BE(at), 0);
    return { place: bucketOf(hash), high: bytes.readBigInt64BE() };
  });
  return a!.place < b!.place && a!.high < b!.high;
}
