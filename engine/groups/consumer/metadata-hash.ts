import { uuidToBytes } from '../../protocol/uuid.ts';
import type { GroupTopic } from './group-topics.ts';
import { xxh3 } from './xxh3.ts';

/** The first byte of the hashed bytes: the version of their format. */
const version = 0;
const partitionBytes = 4;
const known = new WeakMap<GroupTopic, bigint>();

/** A hash of all facts that an assignment depends on: id, name, partitions and their racks. */
function hashOfTopic(topic: GroupTopic): bigint {
  let hash = known.get(topic);
  if (hash === undefined) known.set(topic, (hash = xxh3(bytesOf(topic))));
  return hash;
}

/**
 * A hash of the topics that a group subscribes to, as Apache Kafka records it. Topics that do not exist are left out. A
 * changed hash begins a new epoch.
 */
export function metadataHash(names: Iterable<string>, find: (name: string) => GroupTopic | null): bigint {
  const topics = [...names].sort().flatMap((name) => find(name) ?? []);
  if (topics.length === 0) return 0n;
  const hashes = new DataView(new ArrayBuffer(8 * topics.length));
  for (const [index, topic] of topics.entries()) hashes.setBigUint64(8 * index, hashOfTopic(topic), true);
  return BigInt.asIntN(64, xxh3(new Uint8Array(hashes.buffer)));
}

/**
 * The encoding is little-endian, with the halves of the ID swapped. Strings are in UTF-16, followed by their length.
 */
function bytesOf({ topicId, name, partitions, replicaRacks }: GroupTopic): Uint8Array {
  const racks = Array.from({ length: partitions }, (_, partition) => [...replicaRacks(partition)].sort());
  let length = 1 + 16 + 2 * name.length + 4 + 4 + partitionBytes * partitions;
  for (const rack of racks.flat()) length += 4 + 2 * rack.length + 4;
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  bytes[0] = version;
  const id = new Uint8Array(16);
  uuidToBytes(topicId, id, 0);
  for (let i = 0; i < 8; i++) {
    bytes[1 + i] = id[7 - i]!;
    bytes[9 + i] = id[15 - i]!;
  }
  let at = 17;
  const int32 = (value: number): void => {
    view.setInt32(at, value, true);
    at += 4;
  };
  const text = (value: string): void => {
    for (let i = 0; i < value.length; i++) view.setUint16(at + 2 * i, value.charCodeAt(i), true);
    at += 2 * value.length;
    int32(value.length);
  };
  text(name);
  int32(partitions);
  for (const [partition, names] of racks.entries()) {
    int32(partition);
    for (const rack of names) {
      int32(rack.length);
      text(rack);
    }
  }
  return bytes;
}
