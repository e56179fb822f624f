import type { ThreadIndex } from '../../base/brands.ts';
import { getWide, putWide } from '../../base/words.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import { fetchEntry, fetchEntryWords, getCompaction } from '../../replica/reading/fetch-entry.ts';
import type { FetchGroup } from '../../replica/reading/fetch-group.ts';
import type { ChunkRef } from '../../ring/arena.ts';
import type { MeshLink } from '../../threads/mesh.ts';
import type { SessionFetch } from './session-fetch.ts';

export const noChunk = -1;
export const noWords: Int32Array = new Int32Array(0);

/** The partitions of a round that one thread owns, or some of them if there are very many. */
export class FetchPart {
  readonly api = 'fetch';
  readonly fetch: SessionFetch;
  readonly thread: ThreadIndex;
  readonly targets: FetchPartition[] = [];
  /** The entries (engine/replica/reading/fetch-entry.ts) lie in `words` from `base` on. */
  words: Int32Array = noWords;
  base = 0;
  /** Reads the partitions if this thread owns them. */
  group: FetchGroup | undefined = undefined;
  /** Set if another thread owns them. */
  link: MeshLink | undefined = undefined;
  list: ChunkRef = noChunk;
  readable = 0;
  mustRespond = false;
  /** The current step has to ask the owner, or waits for its response. */
  isBusy = false;
  /** The owner has been asked in an earlier step. */
  wasRequested = false;
  /** A copy of the batch that was too large for any of the owner's chunks. */
  oversize: Uint8Array | undefined = undefined;
  /** How many targets a walk in the session's order has passed. */
  visitedCount = 0;

  constructor(fetch: SessionFetch, thread: ThreadIndex) {
    this.fetch = fetch;
    this.thread = thread;
  }

  get isDead(): boolean {
    return this.link?.isDead === true;
  }

  /** The position of a target's entry in `words`. */
  at(index: number): number {
    return this.base + index * fetchEntryWords;
  }
}

/** Writes a partition's request into its entry. */
export function writeEntry(words: Int32Array, at: number, target: FetchPartition): void {
  words[at + fetchEntry.row] = target.row;
  words[at + fetchEntry.topicGeneration] = target.topicGeneration;
  words[at + fetchEntry.watchId] = target.watchId;
  words[at + fetchEntry.awaitsCommit] = target.awaitsCommit ? 1 : 0;
  words[at + fetchEntry.currentLeaderEpoch] = target.currentLeaderEpoch;
  words[at + fetchEntry.lastFetchedEpoch] = target.readOffset === target.fetchOffset ? target.lastFetchedEpoch : -1;
  putWide(words, at + fetchEntry.fetchOffset, target.readOffset);
  words[at + fetchEntry.maxBytes] = target.maxBytes;
  putWide(words, at + fetchEntry.followerLogStartOffset, target.followerLogStartOffset);
  putWide(words, at + fetchEntry.flushedOffset, target.flushedOffset);
  words[at + fetchEntry.errorCode] = 0;
  words[at + fetchEntry.readable] = 0;
  words[at + fetchEntry.preferredReplica] = -1;
  words[at + fetchEntry.chunk] = noChunk;
  words[at + fetchEntry.abortedChunk] = noChunk;
  words[at + fetchEntry.firstBatch] = 0;
  words[at + fetchEntry.hasCompaction] = 0;
}

/** Reads the owner's result from an entry, apart from the records. */
export function readEntry(words: Int32Array, at: number, target: FetchPartition): void {
  target.errorCode = words[at + fetchEntry.errorCode];
  target.isIdle = words[at + fetchEntry.isIdle] === 1;
  target.wasSkipped = words[at + fetchEntry.readable] > 0 && words[at + fetchEntry.chunk] === noChunk;
  target.readOffset = getWide(words, at + fetchEntry.fetchOffset);
  target.highWatermark = getWide(words, at + fetchEntry.highWatermark);
  target.lastStableOffset = getWide(words, at + fetchEntry.lastStableOffset);
  target.logStartOffset = getWide(words, at + fetchEntry.logStartOffset);
  target.divergingEpoch = words[at + fetchEntry.divergingEpoch];
  if (target.divergingEpoch !== -1) target.divergingEndOffset = getWide(words, at + fetchEntry.divergingEndOffset);
  target.preferredReplica = words[at + fetchEntry.preferredReplica];
  target.compaction = getCompaction(words, at);
}
