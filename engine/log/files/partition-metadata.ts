import type { Uuid } from '../../base/brands.ts';
import { encodeText, splitAsciiLines } from './text-lines.ts';

export interface PartitionMetadata {
  readonly version: 0;
  readonly topicId: Uuid;
  /** Millrace created the log and has never compacted it, so its segments are contiguous. */
  readonly hasNoGaps: boolean;
}

/**
 * `partition.metadata`: the topic that the directory belongs to. If the log has no gaps, the second line ends with a
 * carriage return and a line feed. Apache Kafka writes neither there, and ignores them.
 */
export function formatPartitionMetadata({ version, topicId, hasNoGaps }: PartitionMetadata): Uint8Array {
  return encodeText(`version: ${version}\ntopic_id: ${topicId}${hasNoGaps ? '\r\n' : ''}`);
}

/** Returns null if the file is malformed. */
export function parsePartitionMetadata(bytes: Uint8Array): PartitionMetadata | null {
  const lines = splitAsciiLines(bytes);
  if (lines === null || lines.length !== 2 || lines[0] !== 'version: 0') return null;
  const prefix = 'topic_id: ';
  if (!lines[1].startsWith(prefix)) return null;
  const topicId = lines[1].slice(prefix.length);
  if (topicId.length !== 22 || !/^[A-Za-z0-9_-]+$/.test(topicId)) return null;
  // A text editor ends both lines alike, or the last one with only a line feed, so neither is mistaken for the mark.
  const hasNoGaps = bytes[lines[0].length] === lineFeed && bytes.at(-2) === carriageReturn;
  return { version: 0, topicId, hasNoGaps };
}

/** Whether the file is that of this topic with one flipped bit. Topic IDs are random, so no two are that similar. */
export function hasFlippedBit(bytes: Uint8Array, topicId: Uuid): boolean {
  return [false, true].some((hasNoGaps) => {
    const intact = formatPartitionMetadata({ version: 0, topicId, hasNoGaps });
    if (intact.length !== bytes.length) return false;
    const changes = intact.map((byte, at) => byte ^ bytes[at]).filter((bits) => bits !== 0);
    return changes.length === 1 && (changes[0] & (changes[0] - 1)) === 0;
  });
}

export const partitionMetadataMaxBytes = 256;
const lineFeed = 0x0a;
const carriageReturn = 0x0d;
