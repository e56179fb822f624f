import type { FileRegion } from '../base/disk.ts';
import { fetchEntry, fetchEntryWords } from '../base/fetch-entry.ts';
import { type FetchReader, readerId } from '../base/fetch-reader.ts';
import { turnLimits } from '../base/turn-limits.ts';
import { getWide, putWide } from '../base/words.ts';
import { evaluateEntry, mayRedirect, readBound } from './evaluate-entry.ts';
import { failEntry, mustReport } from './fetch-entries.ts';
import type { FetchMemory } from './fetch-memory.ts';
import type { FetchWatch, SessionWatches } from './fetch-watches.ts';
import { firstBatchBytes } from './first-batch.ts';
import type { Partition } from './partition.ts';
import { type FileSender, PartitionReads } from './partition-read.ts';

/** Caps the total readable bytes, which threads exchange in one int32. No fetch waits for more. */
const maxReadable = 0x7fff_ffff;

/** Finds the partitions of this thread. */
export interface PartitionSource {
  /** The partition that this shard leads, or an error code. */
  find(row: number, topicGeneration: number, isForClient?: boolean): Partition | number;
  /** Like `find`, but also returns follower replicas. */
  findReplica(row: number, topicGeneration: number): Partition | number;
}

/**
 * The ready partitions of one Fetch that one thread owns. Their entries lie in `words`
 * (engine/base/fetch-entry.ts), which may be memory of the requesting thread.
 */
export class FetchGroup {
  readonly count: number;
  private readonly words: Int32Array;
  private readonly base: number;
  private readonly reader: FetchReader;
  private readonly source: PartitionSource;
  private readonly memory: FetchMemory;
  private readonly reads: PartitionReads;
  private readonly watches: SessionWatches;
  private readonly partitions: (Partition | undefined)[];
  private pendingReads = 0;
  private hasUrgentEntry = false;
  readable = 0;

  constructor(
    words: Int32Array,
    base: number,
    count: number,
    reader: FetchReader,
    watches: SessionWatches,
    source: PartitionSource,
    memory: FetchMemory,
    sendsFiles: FileSender = 'none',
  ) {
    this.words = words;
    this.base = base;
    this.count = count;
    this.reader = reader;
    this.watches = watches;
    this.partitions = new Array(count);
    this.source = source;
    this.memory = memory;
    this.reads = new PartitionReads(words, reader, memory, sendsFiles);
  }

  /** An entry has an error, a divergence or records from tiered storage, so the fetch must not wait. */
  get mustRespond(): boolean {
    return this.hasUrgentEntry || this.reads.hasFailed;
  }

  /** A read was skipped for lack of memory. */
  get isStarved(): boolean {
    return this.reads.isStarved;
  }

  /** The file region that the entry at `at` is sent from. The caller must release it. */
  fileRegionFor(at: number): FileRegion {
    return this.reads.fileRegionFor(at);
  }

  /**
   * Determines each partition's readable bytes or error, and arms the watches. Calls `done` when all logs are open.
   * `isNewRequest` means that the request has just arrived, so a follower's positions are current.
   */
  probe(isNewRequest: boolean, done: () => void): void {
    const { words, partitions } = this;
    let opening = 1;
    const opened = (): void => {
      opening -= 1;
      if (opening > 0) return;
      this.evaluate(isNewRequest && this.isFromFollower);
      done();
    };
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      // Keep an error from an earlier step of the round.
      const hasFailed = words[at + fetchEntry.errorCode] !== 0;
      const found = hasFailed
        ? undefined
        : this.find(words[at + fetchEntry.row], words[at + fetchEntry.topicGeneration]);
      partitions[index] = typeof found === 'number' ? undefined : found;
      if (typeof found === 'number') failEntry(words, at, found);
      else if (found?.isOpen === false) {
        opening += 1;
        found.whenOpen(opened);
      }
    }
    opened();
  }

  private get isFromFollower(): boolean {
    return this.reader.replicaId >= 0;
  }

  private find(row: number, topicGeneration: number): Partition | number {
    return this.reader.requiresLeader
      ? this.source.find(row, topicGeneration, !this.isFromFollower)
      : this.source.findReplica(row, topicGeneration);
  }

  private evaluate(reportsPositions: boolean): void {
    const { words } = this;
    this.readable = 0;
    this.hasUrgentEntry = false;
    this.reads.hasFailed = false;
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      const watch = this.watches.watch(words[at + fetchEntry.watchId]);
      const page = partition === undefined ? null : evaluateEntry(words, at, partition, this.reader);
      if (reportsPositions && !mustReport(words, at) && this.reportPosition(at, partition!, watch)) {
        // The follower's position may have advanced the high watermark.
        putWide(words, at + fetchEntry.highWatermark, partition!.log.highWatermark);
        putWide(words, at + fetchEntry.lastStableOffset, partition!.log.lastStableOffset);
      }
      // A page does not grow, so a fetch with min_bytes has nothing to wait for.
      if (page !== null || mustReport(words, at)) {
        this.hasUrgentEntry = true;
        watch?.disarm();
      } else if (watch !== undefined) {
        watch.arm(partition!);
        words[at + fetchEntry.isIdle] = this.isIdle(at, partition!, watch) ? 1 : 0;
      }
      this.readable = Math.min(this.readable + words[at + fetchEntry.readable], maxReadable);
    }
  }

  /** A follower's fetch offset shows how far it has replicated the log. False: the leader refuses the follower. */
  private reportPosition(at: number, partition: Partition, watch: FetchWatch | undefined): boolean {
    const { words } = this;
    const { replicaId, brokerEpoch } = this.reader;
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    const logStartOffset = getWide(words, at + fetchEntry.followerLogStartOffset);
    // Completing an append may cause another, which must fire the watch.
    watch?.arm(partition);
    const refused = partition.replication.followerFetched(replicaId, fetchOffset, logStartOffset, brokerEpoch);
    if (refused === 0) watch?.onPositionReported(partition, fetchOffset === partition.log.logEndOffset);
    else failEntry(words, at, refused);
    return refused === 0;
  }

  /** Whether the entry's result can only change in a way that fires the watch. */
  private isIdle(at: number, partition: Partition, watch: FetchWatch): boolean {
    const { reader } = this;
    if (getWide(this.words, at + fetchEntry.fetchOffset) < readBound(partition, reader)) return false;
    if (this.isFromFollower) return watch.isCaughtUp && partition.replication.isSettledFor(reader.replicaId);
    return reader.replicaId === readerId.consumer && !mayRedirect(partition, reader);
  }

  /**
   * Reads every entry up to its budget, or as much as there is memory for. Calls `done` when everything is in its
   * chunks.
   */
  read(done: () => void): void {
    this.reads.begin();
    this.pendingReads = 1;
    const finished = (): void => {
      this.pendingReads -= 1;
      if (this.pendingReads === 0) done();
    };
    this.readFrom(0, finished);
  }

  private readFrom(firstIndex: number, finished: () => void): void {
    const yieldAtBytes = this.reads.takenBytes + turnLimits.copiedBytes;
    for (let index = firstIndex; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined || this.words[at + fetchEntry.readable] === 0) continue;
      // Reads for followers do not yield: producers are waiting for them, and the cluster's configuration bounds their
      // size.
      if (this.reads.takenBytes >= yieldAtBytes && !this.isFromFollower) {
        this.memory.copyLater(this.readFrom.bind(this, index, finished));
        return;
      }
      // A partition with records stays on the ready list, so a wake-up would be wasted.
      this.watches.watch(this.words[at + fetchEntry.watchId])?.disarm();
      this.pendingReads += 1;
      this.reads.readOne(at, partition, finished);
    }
    finished();
  }

  /** Looks up the sizes of the batches that would be read first. */
  lookUpSizes(done: () => void): void {
    const { words } = this;
    let pending = 1;
    const looked = (): void => {
      pending -= 1;
      if (pending === 0) done();
    };
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined || words[at + fetchEntry.readable] === 0) continue;
      if (evaluateEntry(this.words, at, partition, this.reader) !== null || words[at + fetchEntry.readable] === 0)
        continue;
      pending += 1;
      firstBatchBytes(
        partition.log,
        getWide(words, at + fetchEntry.fetchOffset),
        readBound(partition, this.reader),
        (bytes) => {
          words[at + fetchEntry.firstBatch] = bytes;
          looked();
        },
      );
    }
    looked();
  }

  private at(index: number): number {
    return this.base + index * fetchEntryWords;
  }
}
