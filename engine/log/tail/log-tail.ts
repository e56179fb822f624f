import { logLimits } from '../../base/limits.ts';
import { storedLastOffset } from '../../protocol/records/old-batches.ts';
import type { Segment } from '../segments/segment.ts';
import { noEntry, type TailCache, type TailChain } from './tail-cache.ts';

/** A log stops keeping bytes once this many of its batches in a row were not read from memory. */
const maxUnreadCount = 4096;
const maxUnreadBytes = 16 << 20;
/** A log stops keeping large batches once this many large reads in a row were served by sendfile. */
const maxPinnedCount = 8;

/** Whole batches of one segment that `LogTail.select` has found. One object serves all logs of a thread. */
export class TailRange {
  cache!: TailCache;
  tail!: LogTail;
  first = noEntry;
  count = 0;
  /** 0 if not even the first batch is within the limits. */
  lengthBytes = 0;
  nextOffset = 0;
  /** Whether all its bytes are in memory. */
  isKept = false;

  get segment(): Segment {
    return this.cache.segments[this.first]!;
  }

  get positionBytes(): number {
    return this.cache.filePositions[this.first];
  }

  get firstBatchBytes(): number {
    return this.cache.lengths[this.first];
  }

  copyTo(target: Uint8Array, at: number): void {
    const { ring, ringPositions, lengths, newer } = this.cache;
    for (let entry = this.first, left = this.count, to = at; left > 0; entry = newer[entry], left--) {
      ring.copy(ringPositions[entry], lengths[entry], target, to);
      to += lengths[entry];
    }
    this.tail.wasRead(this.lengthBytes);
  }
}

const range = new TailRange();

/**
 * The most recent batches of one log, which are contiguous and end at its log end offset. Their offsets and positions
 * are always known. Their bytes are kept only while readers would otherwise copy them from the file, so a follower
 * without consumers copies nothing, and neither does a log whose readers are served by sendfile.
 */
export class LogTail implements TailChain {
  oldest = noEntry;
  newest = noEntry;
  private readonly cache: TailCache;
  /** Batches up to this size are kept. */
  private keptBatchBytes = 0;
  private unreadCount = 0;
  private unreadBytes = 0;
  private pinnedCount = 0;
  /** The bytes of all batches that were ever added. */
  private addedBytes = 0;

  constructor(cache: TailCache) {
    this.cache = cache;
  }

  /** Adds a batch that has been written to the end of `segment`. `fromOffset` was the log end offset before it. */
  add(segment: Segment, fromOffset: number, bytes: Uint8Array, at: number, length: number): void {
    const { cache } = this;
    if (this.newest !== noEntry && cache.nextOffsets[this.newest] !== fromOffset) this.clear();
    const entry = cache.addTo(this);
    cache.fromOffsets[entry] = fromOffset;
    cache.nextOffsets[entry] = storedLastOffset(bytes, at) + 1;
    cache.segments[entry] = segment;
    cache.filePositions[entry] = segment.sizeBytes;
    cache.logPositions[entry] = this.addedBytes;
    cache.lengths[entry] = length;
    this.addedBytes += length;
    if (length > this.keptBatchBytes) return;
    cache.keep(entry, bytes, at);
    this.unreadBytes += length;
    if (++this.unreadCount > maxUnreadCount || this.unreadBytes > maxUnreadBytes + length) this.keptBatchBytes = 0;
  }

  /** Called when the log is truncated, repaired or closed. */
  clear(): void {
    while (this.oldest !== noEntry) this.cache.removeOldest(this);
  }

  /** A reader has to copy this many bytes of the tail from the file, so such batches are kept from now on. */
  wasMissed(lengthBytes: number): void {
    const { sentFromFileBytes } = logLimits;
    this.keptBatchBytes = Math.max(
      this.keptBatchBytes,
      lengthBytes < sentFromFileBytes ? sentFromFileBytes : 2 ** 31 - 1,
    );
    this.wasRead(lengthBytes);
  }

  /** A reader is served by sendfile, so large batches need not be kept, unless another reader still copies them. */
  wasPinned(): void {
    if (++this.pinnedCount < maxPinnedCount) return;
    this.keptBatchBytes = Math.min(this.keptBatchBytes, logLimits.sentFromFileBytes);
  }

  wasRead(lengthBytes: number): void {
    if (lengthBytes >= logLimits.sentFromFileBytes) this.pinnedCount = 0;
    this.unreadCount = 0;
    this.unreadBytes = 0;
  }

  /** The exact bytes from the batch that contains `offset` to the one that contains `bound`; -1 if they are not known. */
  bytesBetween(offset: number, bound: number): number {
    const first = this.find(offset);
    if (first === noEntry) return -1;
    const last = this.find(bound);
    const { logPositions } = this.cache;
    return (last === noEntry ? this.addedBytes : logPositions[last]) - logPositions[first];
  }

  /** The position in `segment` of the batch that begins at `offset`, or -1 if the tail does not have it. */
  positionIn(segment: Segment, offset: number): number {
    const { segments, fromOffsets, nextOffsets, filePositions, lengths } = this.cache;
    const entry = this.find(offset);
    if (entry !== noEntry && segments[entry] === segment && fromOffsets[entry] === offset) return filePositions[entry];
    const before = this.find(offset - 1);
    const isEnd = before !== noEntry && segments[before] === segment && nextOffsets[before] === offset;
    return isEnd ? filePositions[before] + lengths[before] : -1;
  }

  /**
   * Selects what a read of the file would return: the batches of one segment from `offset` on, below `bound` and within
   * `maxBytes`. Null if the offset is not in the tail. The result is valid until any tail is used again.
   */
  select(offset: number, maxBytes: number, bound: number, minOneBatch: boolean): TailRange | null {
    const first = this.find(offset);
    if (first === noEntry) return null;
    const { cache } = this;
    const { segments, nextOffsets, lengths, newer } = cache;
    let lengthBytes = 0;
    range.count = 0;
    range.nextOffset = offset;
    range.isKept = true;
    for (let entry = first; entry !== noEntry; entry = newer[entry]) {
      const fits = lengthBytes + lengths[entry] <= maxBytes || (minOneBatch && entry === first);
      if (!fits || nextOffsets[entry] > bound || segments[entry] !== segments[first]) break;
      lengthBytes += lengths[entry];
      range.count += 1;
      range.nextOffset = nextOffsets[entry];
      range.isKept &&= cache.hasBytes(entry);
    }
    range.cache = cache;
    range.tail = this;
    range.first = first;
    range.lengthBytes = lengthBytes;
    return range;
  }

  /** The entry that contains `offset`. Compaction, retention and repair make an entry invalid with its segment. */
  private find(offset: number): number {
    const { fromOffsets, nextOffsets, older, newer, segments } = this.cache;
    const { oldest, newest } = this;
    if (newest === noEntry || offset >= nextOffsets[newest] || offset < fromOffsets[oldest]) return noEntry;
    let entry = nextOffsets[newest] - offset <= offset - fromOffsets[oldest] ? newest : oldest;
    while (offset < fromOffsets[entry]) entry = older[entry];
    while (offset >= nextOffsets[entry]) entry = newer[entry];
    return segments[entry]!.isGone ? noEntry : entry;
  }
}
