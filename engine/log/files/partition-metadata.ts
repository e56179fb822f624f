/** The first two lines of `partition.metadata`, which name its topic. Apache Kafka reads no further. */

import type { Uuid } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { readIfUsable } from './disk-promises.ts';
import { partitionMetadataFileName } from './file-names.ts';
import { encodeText, splitAsciiLines } from './text-lines.ts';

export interface PartitionMetadata {
  readonly topicId: Uuid;
  /** What follows the two lines: the log's manifest, unless another broker has written the file. */
  readonly rest: Uint8Array;
}

/** Enough for the manifest of a million segments. */
export const partitionMetadataMaxBytes = 64 << 20;
const lineFeed = 0x0a;

export function formatPartitionMetadata(topicId: Uuid, rest = ''): Uint8Array {
  return encodeText(`version: 0\ntopic_id: ${topicId}${rest === '' ? '' : `\n${rest}`}`);
}

/** Returns null if the two lines are malformed. */
export function parsePartitionMetadata(bytes: Uint8Array): PartitionMetadata | null {
  const restAt = bytes.indexOf(lineFeed, bytes.indexOf(lineFeed) + 1) + 1 || bytes.length;
  const match = /^version: 0\ntopic_id: ([\w-]{22})$/.exec(
    splitAsciiLines(bytes.subarray(0, restAt))?.join('\n') ?? '',
  );
  return match && { topicId: match[1], rest: bytes.subarray(restAt) };
}

/** Null if the file is missing, unreadable or malformed. Throws DiskError. */
export async function readPartitionMetadata(disk: Disk, directory: string): Promise<PartitionMetadata | null> {
  const bytes = await readIfUsable(disk, `${directory}/${partitionMetadataFileName}`, partitionMetadataMaxBytes);
  return bytes && parsePartitionMetadata(bytes);
}

/** Whether the lines are those of this topic with one flipped bit. Topic IDs are random, so no two are that similar. */
export function hasFlippedBit(bytes: Uint8Array, topicId: Uuid): boolean {
  const intact = formatPartitionMetadata(topicId);
  const changes = intact.map((byte, at) => byte ^ bytes[at]).filter((bits) => bits !== 0);
  return changes.length === 1 && (changes[0] & (changes[0] - 1)) === 0;
}
