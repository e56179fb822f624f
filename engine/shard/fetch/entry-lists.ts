import { fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { getWide, putWide } from '../../base/words.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import { type FetchPart, noChunk } from './fetch-round.ts';

const pooledWords = 64 * fetchEntryWords;
const maxPooledLists = 16;

/**
 * A pool of entry arrays for this thread's own partitions. Allocating a typed array would cost more than a small round.
 */
export class EntryLists {
  private readonly free: Int32Array[] = [];

  take(entryCount: number): Int32Array {
    const words = entryCount * fetchEntryWords;
    return words > pooledWords ? new Int32Array(words) : (this.free.pop() ?? new Int32Array(pooledWords));
  }

  release(list: Int32Array): void {
    if (list.length === pooledWords && this.free.length < maxPooledLists) this.free.push(list);
  }
}

/** Writes the requests of a part's partitions into its entries. */
export function writeEntries({ targets, words, base }: Pick<FetchPart, 'targets' | 'words' | 'base'>): void {
  let at = base;
  for (const target of targets) {
    words[at + fetchEntry.row] = target.row;
    words[at + fetchEntry.topicGeneration] = target.topicGeneration;
    words[at + fetchEntry.watchId] = target.watchId;
    words[at + fetchEntry.currentLeaderEpoch] = target.currentLeaderEpoch;
    words[at + fetchEntry.lastFetchedEpoch] = target.readOffset === target.fetchOffset ? target.lastFetchedEpoch : -1;
    putWide(words, at + fetchEntry.fetchOffset, target.readOffset);
    words[at + fetchEntry.maxBytes] = target.maxBytes;
    putWide(words, at + fetchEntry.followerLogStartOffset, target.followerLogStartOffset);
    words[at + fetchEntry.errorCode] = 0;
    words[at + fetchEntry.readable] = 0;
    words[at + fetchEntry.preferredReplica] = -1;
    words[at + fetchEntry.chunk] = noChunk;
    words[at + fetchEntry.abortedChunk] = noChunk;
    words[at + fetchEntry.firstBatch] = 0;
    at += fetchEntryWords;
  }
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
}
