import type { LentRange } from '../base/disk.ts';
import { atLeastOneBatch, fetchEntry, fetchEntryWords } from '../base/fetch-entry.ts';
import { type FetchReader, readsToLogEnd } from '../base/fetch-reader.ts';
import { getWide, putWide } from '../base/words.ts';
import { LogError } from '../log/log-error.ts';
import type { ReadLocation } from '../log/reader.ts';
import type { AbortedTransaction } from '../log/transaction-index.ts';
import { errorCode } from '../protocol/errors.ts';
import { abortedBytes, writeAborted } from './aborted-list.ts';
import { diverges, failEntry, mustTell } from './fetch-entries.ts';
import { evaluateInTier } from './fetch-from-tier.ts';
import type { FetchMemory } from './fetch-memory.ts';
import { firstBatchBytes } from './first-batch.ts';
import type { Partition } from './partition.ts';
import { consumerError } from './restore.ts';
import { copyVisible, partOf, type TierPage } from './tier.ts';
import type { Watch } from './watches.ts';

/** How often a look-up is repeated because a segment was replaced before the read. */
const mostTries = 4;

/** The limit of the sum over all partitions, which threads exchange in one word. No fetch waits for more. */
const mostReadable = 0x7fff_ffff;

const noWatches: readonly Watch[] = [];

/** In place of a chunk: the records are sent from their file. */
export const lentChunk = -0x80000000;

/** Who can send records from their files. */
export type FileSender = 'none' | 'thisThread' | 'otherThread';

/** Finds the partitions of this thread. */
export interface PartitionSource {
  /** The partition that this shard leads, or an error code (a negative number is not a code: see `isCode`). */
  find(row: number, topicGeneration: number, isForClient?: boolean): Partition | number;
  /** The same, but also if another node leads the partition. */
  findReplica(row: number, topicGeneration: number): Partition | number;
}

/**
 * The partitions of one Fetch that one thread owns. Its entries lie in `words` (engine/base/fetch-entry.ts), which may be
 * memory of the thread that asks.
 */
export class FetchGroup {
  readonly count: number;
  private readonly words: Int32Array;
  private readonly base: number;
  private readonly reader: FetchReader;
  private readonly source: PartitionSource;
  private readonly memory: FetchMemory;
  private partitions: (Partition | undefined)[] = [];
  private watching: readonly Watch[] = noWatches;
  private pendingReads = 0;
  /** Something was not read because there was no memory. */
  isStarved = false;
  /** The memory that this read has taken. */
  private takenBytes = 0;
  private isCancelled = false;
  /** Ranges of files that are sent directly, by entry; undefined if the connection cannot do that. */
  private readonly lent: Map<number, LentRange> | undefined;
  private readonly sharesFiles: boolean;
  /** True if an entry has an error, a divergence or records of the tier, which must be answered at once. */
  mustAnswer = false;
  readable = 0;

  constructor(
    words: Int32Array,
    base: number,
    count: number,
    reader: FetchReader,
    source: PartitionSource,
    memory: FetchMemory,
    sendsFiles: FileSender = 'none',
  ) {
    this.lent = sendsFiles === 'none' ? undefined : new Map();
    this.sharesFiles = sendsFiles === 'otherThread';
    this.words = words;
    this.base = base;
    this.count = count;
    this.reader = reader;
    this.source = source;
    this.memory = memory;
  }

  /**
   * Looks up what there is to read in each partition, or why nothing can be read. Calls `done` when all partitions are
   * open.
   */
  probe(done: () => void): void {
    this.partitions = [];
    let opening = 1;
    const opened = (): void => {
      opening -= 1;
      if (opening === 0) {
        if (this.isOfFollower) this.noteFollower();
        this.evaluate();
        done();
      }
    };
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      this.words[at + fetchEntry.chunk] = -1;
      this.words[at + fetchEntry.preferredReplica] = -1;
      this.words[at + fetchEntry.length] = 0;
      const found = this.find(this.words[at + fetchEntry.row]!, this.words[at + fetchEntry.topicGeneration]!);
      if (typeof found === 'number') {
        this.partitions.push(undefined);
        failEntry(this.words, at, found);
        continue;
      }
      this.partitions.push(found);
      if (!found.isOpen) {
        opening += 1;
        found.whenOpen(opened);
      }
    }
    opened();
  }

  private get isOfFollower(): boolean {
    return this.reader.replicaId >= 0;
  }

  private find(row: number, topicGeneration: number): Partition | number {
    return this.reader.onlyOfLeaders
      ? this.source.find(row, topicGeneration, !this.isOfFollower)
      : this.source.findReplica(row, topicGeneration);
  }

  /** A follower's fetch offset shows how far it has copied the log, unless its log diverges from the leader's. */
  private noteFollower(): void {
    const { words } = this;
    const { replicaId, brokerEpoch } = this.reader;
    this.partitions.forEach((partition, index) => {
      if (partition === undefined) return;
      const at = this.at(index);
      this.evaluateOne(at, partition);
      if (words[at + fetchEntry.errorCode] !== 0 || words[at + fetchEntry.divergingEpoch] !== -1) return;
      const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
      const logStartOffset = getWide(words, at + fetchEntry.followerLogStartOffset);
      const refused = partition.replication.followerFetched(replicaId, fetchOffset, logStartOffset, brokerEpoch);
      if (refused === 0) return;
      failEntry(this.words, at, refused);
      this.partitions[index] = undefined;
    });
  }

  /** Calls `onMore` whenever there may be more to read, or something else to answer, than at the last look. */
  watch(onMore: () => void): void {
    this.unwatch();
    const watching: Watch[] = [];
    for (const partition of this.partitions) {
      if (partition === undefined) continue;
      const watches = this.isOfFollower ? partition.followerWatches : partition.watches;
      watching.push(watches.begin(onMore));
    }
    this.watching = watching;
  }

  evaluate(): void {
    this.readable = 0;
    this.mustAnswer = false;
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      const page = partition === undefined ? null : this.evaluateOne(at, partition);
      // A page does not grow, so a fetch with min_bytes has nothing to wait for.
      if (page !== null || mustTell(this.words, at)) this.mustAnswer = true;
      this.readable = Math.min(this.readable + this.words[at + fetchEntry.readable]!, mostReadable);
    }
  }

  /**
   * Reads every entry up to its budget, or as much as there is memory for. Calls `done` when everything is in its
   * chunks. This ends the watch.
   */
  read(done: () => void): void {
    this.unwatch();
    this.isStarved = false;
    this.takenBytes = 0;
    this.pendingReads = 1;
    const finished = (): void => {
      this.pendingReads -= 1;
      if (this.pendingReads === 0) done();
    };
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined || this.words[at + fetchEntry.errorCode] !== 0) continue;
      this.pendingReads += 1;
      this.readOne(at, partition, finished);
    }
    finished();
  }

  /** Looks up the sizes of the batches that would be read first. */
  lookAtSizes(done: () => void): void {
    const { words } = this;
    let pending = 1;
    const looked = (): void => {
      pending -= 1;
      if (pending === 0) done();
    };
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined) continue;
      if (this.evaluateOne(at, partition) !== null || words[at + fetchEntry.readable] === 0) continue;
      pending += 1;
      firstBatchBytes(partition.log, getWide(words, at + fetchEntry.fetchOffset), this.bound(partition), (bytes) => {
        if (!this.isCancelled) words[at + fetchEntry.firstBatch] = bytes;
        looked();
      });
    }
    looked();
  }

  cancel(): void {
    this.isCancelled = true;
    this.unwatch();
  }

  private unwatch(): void {
    for (const watch of this.watching) watch.end();
    this.watching = noWatches;
  }

  private at(index: number): number {
    return this.base + index * fetchEntryWords;
  }

  /** Returns the page to answer from if the records lie in the tier and are here. */
  private evaluateOne(at: number, partition: Partition): TierPage | null {
    const { words } = this;
    words[at + fetchEntry.divergingEpoch] = -1;
    words[at + fetchEntry.preferredReplica] = -1;
    words[at + fetchEntry.readable] = 0;
    const refused =
      partition.readError(words[at + fetchEntry.currentLeaderEpoch]!, this.reader.onlyOfLeaders) ||
      (readsToLogEnd(this.reader) ? 0 : consumerError(partition));
    if (refused !== 0) {
      failEntry(this.words, at, refused);
      words[at + fetchEntry.leaderEpoch] = partition.leaderEpoch;
      return null;
    }
    const { log } = partition;
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    words[at + fetchEntry.errorCode] = 0;
    words[at + fetchEntry.leaderEpoch] = partition.leaderEpoch;
    putWide(words, at + fetchEntry.highWatermark, log.highWatermark);
    putWide(words, at + fetchEntry.lastStableOffset, log.lastStableOffset);
    putWide(words, at + fetchEntry.logStartOffset, log.logStartOffset);
    if (diverges(words, at, log, fetchOffset)) return null;
    if (fetchOffset < log.logStartOffset || fetchOffset > log.logEndOffset) {
      failEntry(words, at, errorCode.OFFSET_OUT_OF_RANGE);
      return null;
    }
    if (this.reader.rack !== 0) {
      // The choice rests on what the followers last said about their logs.
      partition.rest.rouse();
      const preferred = partition.leadership?.preferredReplica(this.reader.rack, fetchOffset) ?? -1;
      words[at + fetchEntry.preferredReplica] = preferred;
      if (preferred >= 0) return null;
    }
    if (fetchOffset < log.localLogStartOffset) {
      const page = evaluateInTier(words, at, partition, this.reader);
      return page === 'skipped' ? this.evaluateOne(at, partition) : page;
    }
    if (this.isOfFollower && partition.throttle.holdsBack(this.reader.replicaId, partition.leadership)) return null;
    const bytes = log.bytesBetween(fetchOffset, this.bound(partition));
    // A reader with a limit of 0 bytes still gets the first batch of all, so there is something to read.
    words[at + fetchEntry.readable] = Math.min(bytes, Math.max(words[at + fetchEntry.maxBytes]!, 1));
    return null;
  }

  private bound(partition: Partition): number {
    if (readsToLogEnd(this.reader)) return partition.log.logEndOffset;
    return this.reader.readCommitted ? partition.log.lastStableOffset : partition.log.highWatermark;
  }

  private readOne(at: number, partition: Partition, finished: () => void, tries = mostTries): void {
    const { words, memory } = this;
    // Budgets come from an earlier look; the answer contains the state at the time of the read.
    const page = this.evaluateOne(at, partition);
    const dealt = words[at + fetchEntry.budget]!;
    const minOneBatch = (dealt & atLeastOneBatch) !== 0;
    const wanted = Math.min(dealt & ~atLeastOneBatch, words[at + fetchEntry.maxBytes]!, memory.largestChunkBytes);
    const readable = words[at + fetchEntry.readable]! > 0 && words[at + fetchEntry.errorCode] === 0;
    if (!readable || words[at + fetchEntry.divergingEpoch] !== -1 || (wanted === 0 && !minOneBatch)) {
      finished();
      return;
    }
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    if (page !== null) {
      this.readPage(at, partition, page, fetchOffset, wanted, minOneBatch);
      finished();
      return;
    }
    const { log } = partition;
    const bound = this.bound(partition);
    // Records that are not committed may be cut away and replaced while their pages wait in a socket, so they are not
    // sent from files.
    const committed = Math.min(bound, log.highWatermark);
    const isCommitted = committed === bound || log.bytesBetween(fetchOffset, committed) >= Math.max(wanted, 1);
    const mayLend = this.lent !== undefined && isCommitted && partition.delays === null;
    log.locate(fetchOffset, wanted, mayLend ? committed : bound, minOneBatch, (error, location) => {
      if (error !== null && tries > 1 && partition.hasLeft(log, error)) {
        this.readOne(at, partition, finished, tries - 1);
      } else if (error !== null) {
        this.failRead(at, partition, error, finished);
      } else if (location.status !== 'found') {
        // Retention has passed the offset since the look above. The records may still be in the tier.
        if (location.status === 'out-of-range') this.evaluateOne(at, partition);
        finished();
      } else {
        // If the segment was replaced or deleted since the look-up, the records are looked up again.
        const again = tries > 1 ? () => this.readOne(at, partition, finished, tries - 1) : undefined;
        const read = () =>
          this.readLocated(at, partition, location, location.lengthBytes, minOneBatch, finished, again);
        if (!mayLend) read();
        else
          log.lend(location, minOneBatch, (range, nextOffset) => {
            const isUsable = range !== null && (!this.sharesFiles || range.share?.() === true);
            if (!isUsable) {
              range?.giveBack();
              read();
            } else if (this.take(at, partition, range))
              this.tellAborted(at, partition, location, nextOffset, finished, again);
            else finished();
          });
      }
    });
  }

  private readPage(at: number, partition: Partition, page: TierPage, offset: number, most: number, minOne: boolean) {
    const { memory, words } = this;
    const part = partOf(page, offset, most, minOne);
    const { length } = part.bytes;
    if (length > memory.largestBatchBytes) failEntry(words, at, errorCode.MESSAGE_TOO_LARGE);
    if (length === 0 || length > memory.largestBatchBytes || this.isCancelled) return;
    const chunk = this.allocate(length, minOne);
    if (chunk === -1) return;
    const target = memory.view(chunk, length);
    const isRaw = readsToLogEnd(this.reader);
    if (isRaw) target.set(part.bytes);
    words[at + fetchEntry.chunk] = chunk;
    words[at + fetchEntry.length] = isRaw
      ? length
      : copyVisible(page, part, offset, target, partition.host.checksum, this.reader.exposesControlRecords);
    if (this.reader.readCommitted && !this.putAborted(at, part.aborted)) this.giveBack(at);
    else partition.host.tier?.served(partition, page, part.nextOffset);
  }

  /** A chunk for records, or -1. */
  private allocate(bytes: number, minOneBatch: boolean): number {
    const { memory } = this;
    const mayTake = this.takenBytes === 0 || minOneBatch || this.isOfFollower || this.takenBytes < memory.shareBytes;
    const chunk = mayTake ? memory.allocate(bytes, this.isOfFollower) : -1;
    if (chunk === -1) this.isStarved = true;
    else this.takenBytes += memory.sizeOf(chunk);
    return chunk;
  }

  /** The records stay in their file. */
  private take(at: number, partition: Partition, range: LentRange): boolean {
    if (this.isCancelled) {
      range.giveBack();
      return false;
    }
    const { words } = this;
    words[at + fetchEntry.chunk] = lentChunk;
    words[at + fetchEntry.length] = range.lengthBytes;
    this.lent!.set(at, range);
    if (this.isOfFollower) partition.throttle.sent(range.lengthBytes);
    return true;
  }

  /**
   * A read_committed consumer skips the records of aborted transactions itself, but must be told about these
   * transactions.
   */
  private tellAborted(
    at: number,
    partition: Partition,
    location: ReadLocation,
    nextOffset: number,
    finished: () => void,
    again: (() => void) | undefined,
  ): void {
    const { log } = partition;
    if (!this.reader.readCommitted || !log.mayHaveAborts) {
      finished();
      return;
    }
    log.abortedAmong(location, nextOffset, (error, aborted) => {
      if (error === null && this.putAborted(at, aborted)) {
        finished();
        return;
      }
      this.giveBack(at);
      if (error instanceof LogError && error.reason === 'gone' && again !== undefined && !this.isCancelled) again();
      else if (error !== null) this.failRead(at, partition, error, finished);
      else finished();
    });
  }

  /** False: there was no memory for them. */
  private putAborted(at: number, aborted: readonly AbortedTransaction[]): boolean {
    if (aborted.length === 0) return true;
    const { memory, words } = this;
    const bytes = abortedBytes(aborted.length);
    const chunk = bytes > memory.largestChunkBytes ? -1 : memory.allocate(bytes, false);
    if (chunk === -1) {
      this.isStarved = true;
      return false;
    }
    writeAborted(memory.view(chunk, bytes), aborted);
    words[at + fetchEntry.abortedChunk] = chunk;
    words[at + fetchEntry.abortedCount] = aborted.length;
    return true;
  }

  /** Gives back what was read for the entry at `at`, because it will not be answered. */
  private giveBack(at: number): void {
    const chunk = this.words[at + fetchEntry.chunk]!;
    if (chunk === lentChunk) this.lentFor(at).giveBack();
    else this.memory.release(chunk);
    this.words[at + fetchEntry.chunk] = -1;
    this.words[at + fetchEntry.length] = 0;
  }

  /** The range lent for the entry at `at`. The caller must give it back. */
  lentFor(at: number): LentRange {
    return this.lent!.get(at)!;
  }

  private readLocated(
    at: number,
    partition: Partition,
    location: ReadLocation,
    bytes: number,
    minOneBatch: boolean,
    finished: () => void,
    again: (() => void) | undefined,
  ): void {
    const { memory, words } = this;
    const chunk = this.allocate(Math.min(bytes, memory.largestBatchBytes), minOneBatch);
    if (chunk === -1) {
      finished();
      return;
    }
    const target = memory.view(chunk, Math.min(bytes, memory.largestBatchBytes));
    partition.log.readInto(location, target, (error, result) => {
      if (error === null && result.lengthBytes > 0 && !this.isCancelled) {
        words[at + fetchEntry.chunk] = chunk;
        const delays = readsToLogEnd(this.reader) ? null : partition.delays;
        const { lengthBytes } = result;
        words[at + fetchEntry.length] =
          delays?.hide(target, lengthBytes, location.fetchOffset, this.reader.exposesControlRecords) ?? lengthBytes;
        if (this.isOfFollower) partition.throttle.sent(result.lengthBytes);
        this.tellAborted(at, partition, location, result.nextOffset, finished, again);
        return;
      }
      memory.release(chunk);
      const isGone = error instanceof LogError && error.reason === 'gone';
      if (isGone && again !== undefined && !this.isCancelled) {
        again();
      } else if (error !== null) {
        this.failRead(at, partition, error, finished);
      } else if (result.requiredBytes > bytes && minOneBatch && !this.isCancelled) {
        const { requiredBytes } = result;
        if (requiredBytes > memory.largestBatchBytes) failEntry(this.words, at, errorCode.MESSAGE_TOO_LARGE);
        const larger = { ...location, lengthBytes: requiredBytes, endOffset: -1 };
        if (requiredBytes > memory.largestBatchBytes) finished();
        else this.readLocated(at, partition, larger, requiredBytes, true, finished, again);
      } else {
        finished();
      }
    });
  }

  private failRead(at: number, partition: Partition, error: Error, finished: () => void): void {
    failEntry(this.words, at, partition.readFailed(error));
    this.mustAnswer = true;
    finished();
  }
}
