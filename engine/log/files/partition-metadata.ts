import type { Uuid } from '../../base/brands.ts';
import { inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import type { LogState } from '../state/log-state.ts';
import { partitionMetadataFileName } from './file-names.ts';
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

/** Creates `topic-N` with its `partition.metadata`, which ties it to the topic's id before it has any records. */
export function makePartitionDirectory(state: LogState, done: Finished): void {
  state.hasNoGaps = true;
  inOrder(
    [(next) => state.disk.makeDirectory(state.directory, next), (next) => writePartitionMetadata(state, next)],
    (error) => {
      if (error === null) state.isDirectoryMade = true;
      else state.disk.fail(`cannot create ${state.directory}: ${error.message}`);
      done(error);
    },
  );
}

/** Durably replaces a small file in the log's directory, which a log without records may not have yet. */
export function replaceLogFile(state: LogState, name: string, bytes: Uint8Array, done: Finished): void {
  inOrder(
    [
      (next) => (state.isDirectoryMade ? next(null) : makePartitionDirectory(state, next)),
      (next) => state.disk.replaceFile(state.path(name), bytes, next),
    ],
    done,
  );
}

export function writePartitionMetadata(state: LogState, done: Finished): void {
  const { topicId, hasNoGaps } = state;
  const metadata = formatPartitionMetadata({ version: 0, topicId, hasNoGaps });
  state.disk.replaceFile(state.path(partitionMetadataFileName), metadata, done);
}

/** To be called before a compaction takes effect, because it may leave gaps. */
export function expectGaps(state: LogState, done: Finished): void {
  if (!state.hasNoGaps) {
    done(null);
    return;
  }
  state.hasNoGaps = false;
  writePartitionMetadata(state, done);
}
