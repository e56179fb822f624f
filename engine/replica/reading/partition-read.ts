import type { FileRegion } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { getWide } from '../../base/words.ts';
import { type LogDone, LogError } from '../../log/common/log-error.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { ReadLocation, ReadResult } from '../../log/read/reader.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type FetchReader, readsStored } from '../../protocol/fetch-reader.ts';
import type { TierPage } from '../common/replica-tier.ts';
import { pausedMaxBytes } from '../following/fetcher-session.ts';
import type { Partition } from '../partition/partition.ts';
import { abortedBytes, writeAborted } from './aborted-list.ts';
import { evaluateEntry, readBound } from './evaluate-entry.ts';
import { failEntry } from './fetch-entries.ts';
import { atLeastOneBatch, fetchEntry } from './fetch-entry.ts';
import type { FetchMemory } from './fetch-memory.ts';
import { reevaluateCompaction } from './fetched-compaction.ts';
import { copyVisible, partOf } from './tier.ts';

/** How often a lookup is repeated because a segment was replaced before the read. */
const maxAttempts = 4;

/** Used instead of a chunk when the records are sent with sendfile. */
export const fileRegionChunk = -0x80000000;

/** The thread that sends the response, and whether its connection supports sendfile. */
export type ResponseSender = 'thisThread' | 'thisThreadWithoutFiles' | 'otherThread' | 'otherThreadWithoutFiles';

/** Reads the records for the entries of one `FetchGroup`: from the tail of the log if it can, and else from the file. */
export class PartitionReads {
  /** A read was skipped for lack of memory. */
  isStarved = false;
  /** A read failed, and its entry has the error. */
  hasFailed = false;
  /** The memory allocated since `begin`. */
  takenBytes = 0;
  private readonly words: Int32Array;
  private readonly reader: FetchReader;
  private readonly memory: FetchMemory;
  private readonly isFromFollower: boolean;
  /** Followers and mirrors check each CRC themselves, and repairs need the corrupt bytes. Many consumers check nothing. */
  private readonly verifies: boolean;
  private readonly isSentHere: boolean;
  private readonly supportsSendfile: boolean;
  /** The records that are sent with sendfile, by entry. */
  private regions: Map<number, FileRegion> | undefined = undefined;

  constructor(memory: FetchMemory, words: Int32Array, reader: FetchReader, sender: ResponseSender) {
    this.memory = memory;
    this.words = words;
    this.reader = reader;
    this.isFromFollower = reader.replicaId >= 0;
    this.verifies = !readsStored(reader);
    this.isSentHere = sender === 'thisThread' || sender === 'thisThreadWithoutFiles';
    this.supportsSendfile = sender === 'thisThread' || sender === 'otherThread';
  }

  /** All entries are about to be read, perhaps for the second time. */
  begin(): void {
    this.isStarved = false;
    this.takenBytes = 0;
  }

  /**
   * Serves the entry at `at`, which has just been evaluated, from memory. Returns false if that takes `readFromFile`: its
   * records are older, sendfile is cheaper for them, or they must be looked at before they are sent.
   */
  readFromTail(at: number, partition: Partition): boolean {
    const { words, reader, memory } = this;
    const { log } = partition;
    if (words[at + fetchEntry.readable] === 0) return true;
    if (partition.delays !== null && !readsStored(reader)) return false;
    if (reader.readCommitted && log.lookup.mayHaveAborts) return false;
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    const minOneBatch = (words[at + fetchEntry.budget] & atLeastOneBatch) !== 0;
    const [wanted, bound] = [this.wantedBytes(at), readBound(partition, reader)];
    const range = log.reader.selectTail(fetchOffset, this.copiedBytes(wanted), bound, minOneBatch);
    if (range === null || !range.isKept || fetchOffset < log.localLogStartOffset) return false;
    const { lengthBytes } = range;
    // A batch that is too large to be copied may still be sent with sendfile.
    if (lengthBytes === 0) return range.firstBatchBytes > wanted;
    const prefersFile = this.supportsSendfile && lengthBytes >= logLimits.sentFromFileBytes;
    const isPinnable = range.nextOffset <= log.highWatermark || this.maySendUncommitted(at, partition);
    if (prefersFile && isPinnable && partition.delays === null) return false;
    const chunk = this.allocate(lengthBytes, minOneBatch);
    if (chunk === -1) return true;
    range.copyTo(memory.bytesOf(chunk), memory.startOf(chunk));
    words[at + fetchEntry.chunk] = chunk;
    words[at + fetchEntry.length] = lengthBytes;
    if (this.repeatsOnlyIfRejected(at)) partition.readFailures.fetched(reader.replicaId, fetchOffset);
    if (this.isFromFollower) partition.throttle.sent(lengthBytes);
    return true;
  }

  /**
   * A truncation changes pages that are still in a socket, even in a closed one. A follower notices that only if it
   * checks for it, and already has a batch of this epoch: then any other epoch shows that the bytes were overwritten.
   * The leader of a mirrored partition may be truncated within its epoch.
   */
  private maySendUncommitted(at: number, { leaderEpoch, mirror }: Partition): boolean {
    const isInEpoch = this.words[at + fetchEntry.lastFetchedEpoch] === leaderEpoch;
    return this.reader.detectsOverwrites === true && isInEpoch && mirror === undefined;
  }

  /** A follower whose disk is full also fetches the same offset again, but with a limit that shows it. */
  private repeatsOnlyIfRejected(at: number): boolean {
    if (this.isFromFollower) return this.words[at + fetchEntry.maxBytes] !== pausedMaxBytes;
    return this.reader.isMirror === true;
  }

  private wantedBytes(at: number): number {
    const { words } = this;
    const budget = words[at + fetchEntry.budget] & ~atLeastOneBatch;
    return Math.min(budget, words[at + fetchEntry.maxBytes], this.memory.largestChunkBytes);
  }

  /** How many of these bytes may be copied into memory, which a slow consumer keeps until it has read them. */
  private copiedBytes(bytes: number): number {
    return this.isFromFollower ? bytes : Math.min(bytes, this.memory.maxReadBytes);
  }

  /** Reads the entry at `at` up to its budget. */
  readFromFile(at: number, partition: Partition, finished: () => void, tries = maxAttempts): void {
    const { words } = this;
    // Budgets come from an earlier probe; the response contains the state at the time of the read.
    const page = evaluateEntry(this.words, at, partition, this.reader);
    const minOneBatch = (words[at + fetchEntry.budget] & atLeastOneBatch) !== 0;
    const wanted = this.wantedBytes(at);
    const readable = words[at + fetchEntry.readable]! > 0 && words[at + fetchEntry.errorCode] === 0;
    if (!readable || words[at + fetchEntry.divergingEpoch] !== -1 || (wanted === 0 && !minOneBatch)) {
      finished();
      return;
    }
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    if (page !== null) {
      this.readPage(at, partition, page, fetchOffset, this.copiedBytes(wanted), minOneBatch);
      finished();
      return;
    }
    const { log } = partition;
    if (this.repeatsOnlyIfRejected(at)) partition.readFailures.fetched(this.reader.replicaId, fetchOffset);
    const bound = readBound(partition, this.reader);
    const pinnable = this.maySendUncommitted(at, partition) ? bound : Math.min(bound, log.highWatermark);
    const isPinnable = pinnable === bound || log.reader.bytesBetween(fetchOffset, pinnable) >= Math.max(wanted, 1);
    const maySendFile = this.supportsSendfile && isPinnable && partition.delays === null;
    log.reader.locate(fetchOffset, wanted, maySendFile ? pinnable : bound, minOneBatch, (error, location) => {
      if (error !== null && tries > 1 && partition.hasLeft(log, error)) {
        this.readFromFile(at, partition, finished, tries - 1);
      } else if (error !== null) {
        this.failRead(at, partition, error, finished);
      } else if (location.status !== 'found') {
        // Retention has passed the offset since the check above. The records may still be in the tier.
        if (location.status === 'out-of-range') evaluateEntry(this.words, at, partition, this.reader);
        finished();
      } else {
        // Reads of a segment that is replaced from now on fail, and are repeated.
        reevaluateCompaction(words, at, partition, this.reader);
        // If the segment was replaced or deleted since the lookup, the records are looked up again.
        const again = tries > 1 ? () => this.readFromFile(at, partition, finished, tries - 1) : undefined;
        const read = () =>
          this.readLocated(
            at,
            partition,
            location,
            this.copiedBytes(location.lengthBytes),
            minOneBatch,
            finished,
            again,
          );
        if (!maySendFile) read();
        else
          log.lookup.pin(location, minOneBatch, this.verifies, (range, nextOffset) => {
            const isUsable = range !== null && (this.isSentHere || range.share?.() === true);
            if (!isUsable) {
              range?.release();
              read();
            } else {
              this.addRegion(at, partition, range);
              this.addAbortedTransactions(at, partition, location, nextOffset, finished, again);
            }
          });
      }
    });
  }

  private readPage(at: number, partition: Partition, page: TierPage, offset: number, max: number, minOne: boolean) {
    const { memory, words } = this;
    const part = partOf(page, offset, max, minOne);
    const { length } = part.bytes;
    if (length > memory.largestBatchBytes) failEntry(words, at, errorCode.MESSAGE_TOO_LARGE);
    if (length === 0 || length > memory.largestBatchBytes) return;
    const chunk = this.allocate(length, minOne);
    if (chunk === -1) return;
    const target = memory.view(chunk, length);
    const isRaw = readsStored(this.reader);
    if (isRaw) target.set(part.bytes);
    words[at + fetchEntry.chunk] = chunk;
    words[at + fetchEntry.length] = isRaw
      ? length
      : copyVisible(page, part, offset, target, partition.host.checksum, this.reader.exposesControlRecords);
    if (this.reader.readCommitted && !this.putAborted(at, part.aborted)) this.releaseEntry(at);
    else partition.host.tier?.served(partition, page, part.nextOffset);
  }

  /** A chunk for records, or -1. */
  private allocate(bytes: number, minOneBatch: boolean): number {
    const { memory } = this;
    const mayTake = this.takenBytes === 0 || minOneBatch || this.isFromFollower || this.takenBytes < memory.shareBytes;
    const chunk = mayTake ? memory.allocate(bytes, this.isFromFollower) : -1;
    if (chunk === -1) this.isStarved = true;
    else this.takenBytes += memory.sizeOf(chunk);
    return chunk;
  }

  /** Attaches a file region to the entry instead of copying the records. */
  private addRegion(at: number, partition: Partition, range: FileRegion): void {
    const { words } = this;
    words[at + fetchEntry.chunk] = fileRegionChunk;
    words[at + fetchEntry.length] = range.lengthBytes;
    this.regions ??= new Map();
    this.regions.set(at, range);
    if (this.isFromFollower) partition.throttle.sent(range.lengthBytes);
  }

  /**
   * A read_committed consumer skips the records of aborted transactions itself, but must be told about these
   * transactions.
   */
  private addAbortedTransactions(
    at: number,
    partition: Partition,
    location: ReadLocation,
    nextOffset: number,
    finished: () => void,
    again: (() => void) | undefined,
  ): void {
    const { log } = partition;
    if (!this.reader.readCommitted || !log.lookup.mayHaveAborts) {
      finished();
      return;
    }
    log.lookup.abortedAmong(location, nextOffset, (error, aborted) => {
      if (error === null && this.putAborted(at, aborted)) {
        finished();
        return;
      }
      this.releaseEntry(at);
      if (error instanceof LogError && error.reason === 'gone' && again !== undefined) again();
      else if (error !== null) this.failRead(at, partition, error, finished);
      else finished();
    });
  }

  /** Returns false if there is no memory for the list. */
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

  /** Releases what was read for the entry at `at`, because it will not be sent. */
  private releaseEntry(at: number): void {
    const chunk = this.words[at + fetchEntry.chunk]!;
    if (chunk === fileRegionChunk) this.fileRegionFor(at).release();
    else this.memory.release(chunk);
    this.words[at + fetchEntry.chunk] = -1;
    this.words[at + fetchEntry.length] = 0;
  }

  /** The file region pinned for the entry at `at`. The caller must release it. */
  fileRegionFor(at: number): FileRegion {
    return this.regions!.get(at)!;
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
    const take: LogDone<ReadResult> = (error, result) => {
      if (error === null && result.lengthBytes > 0) {
        words[at + fetchEntry.chunk] = chunk;
        const delays = partition.delays === null || readsStored(this.reader) ? null : partition.delays;
        const { lengthBytes } = result;
        words[at + fetchEntry.length] =
          delays?.hide(target, lengthBytes, location.fetchOffset, this.reader.exposesControlRecords) ?? lengthBytes;
        if (this.isFromFollower) partition.throttle.sent(result.lengthBytes);
        this.addAbortedTransactions(at, partition, location, result.nextOffset, finished, again);
        return;
      }
      memory.release(chunk);
      const isGone = error instanceof LogError && error.reason === 'gone';
      if (isGone && again !== undefined) {
        again();
      } else if (error !== null) {
        this.failRead(at, partition, error, finished);
      } else if (result.requiredBytes > bytes && minOneBatch) {
        const { requiredBytes } = result;
        if (requiredBytes > memory.largestBatchBytes) failEntry(this.words, at, errorCode.MESSAGE_TOO_LARGE);
        const larger = { ...location, lengthBytes: requiredBytes, endOffset: -1 };
        if (requiredBytes > memory.largestBatchBytes) finished();
        else this.readLocated(at, partition, larger, requiredBytes, true, finished, again);
      } else {
        finished();
      }
    };
    partition.log.reader.readInto(location, target, take, this.verifies);
  }

  private failRead(at: number, partition: Partition, error: Error, finished: () => void): void {
    const offset = getWide(this.words, at + fetchEntry.fetchOffset);
    const code = partition.readFailed(error, offset);
    // Consumers give up at CORRUPT_MESSAGE, but missing first segments are repaired or skipped without an operator, and so
    // is a batch that was only just found to be corrupt, if another replica has it.
    const lookup = partition.hasLog && !readsStored(this.reader) ? partition.log.lookup : undefined;
    const mayRetry =
      lookup?.precedesStoredRecords(offset) || (partition.hasOtherReplicas && lookup?.isKnownCorrupt(offset) === false);
    failEntry(this.words, at, mayRetry && code === errorCode.CORRUPT_MESSAGE ? errorCode.KAFKA_STORAGE_ERROR : code);
    this.hasFailed = true;
    finished();
  }
}
