import type { Timer } from '../../base/clock.ts';
import type { FileRegion } from '../../base/disk.ts';
import { fetcherWriteLimits } from '../../base/io-limits.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import { getWide, putWide } from '../../base/words.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type FetchReader, readerId } from '../../protocol/fetch-reader.ts';
import { pausedMaxBytes } from '../following/fetcher-session.ts';
import type { Partition } from '../partition/partition.ts';
import { evaluateEntry, mayRedirect, readBound } from './evaluate-entry.ts';
import { failEntry, mustReport } from './fetch-entries.ts';
import { fetchEntry, fetchEntryWords } from './fetch-entry.ts';
import type { FetchMemory } from './fetch-memory.ts';
import type { FetchWatch, SessionWatches } from './fetch-watches.ts';
import { firstBatchBytes } from './first-batch.ts';
import { PartitionReads, type ResponseSender } from './partition-read.ts';

/** Caps the total readable bytes, which threads exchange in one int32. No fetch waits for more. */
const maxReadable = 0x7fff_ffff;

/** How often a probe finds its partitions again because some of them had to be opened. */
const maxOpeningRounds = 3;
/** Partitions whose logs take so long to open that followers go on without them. */
const stalledOpens = new WeakSet<Partition>();

/** Finds the partitions of this thread. */
export interface PartitionSource {
  /** The partition that this shard leads, or an error code. */
  find(row: number, topicGeneration: number, isForClient?: boolean): Partition | number;
  /** Like `find`, but also returns follower replicas. */
  findReplica(row: number, topicGeneration: number, isForClient?: boolean): Partition | number;
}

/** `count` entries (engine/replica/reading/fetch-entry.ts) from `base` on. `words` may be memory of the requesting thread. */
interface FetchEntries {
  readonly words: Int32Array;
  readonly base: number;
  readonly count: number;
}

/** The ready partitions of one Fetch that one thread owns. */
export class FetchGroup {
  readonly count: number;
  readable = 0;
  private readonly words: Int32Array;
  private readonly base: number;
  private readonly reader: FetchReader;
  private readonly watches: SessionWatches;
  private readonly source: PartitionSource;
  private readonly memory: FetchMemory;
  private readonly reads: PartitionReads;
  private partitions: (Partition | undefined)[] = [];
  private hasUrgentEntry = false;
  /** Nothing has happened since the entries were evaluated, because the caller of `probe` is being called back. */
  private isJustEvaluated = false;
  /** When a follower's positions were reported. The clock is read once for all of them. */
  private reportedMs = -1;
  private pendingReads = 0;
  private onRead: (() => void) | undefined = undefined;

  constructor(
    source: PartitionSource,
    memory: FetchMemory,
    { words, base, count }: FetchEntries,
    reader: FetchReader,
    watches: SessionWatches,
    sender: ResponseSender,
  ) {
    this.source = source;
    this.memory = memory;
    this.words = words;
    this.base = base;
    this.count = count;
    this.reader = reader;
    this.watches = watches;
    this.reads = new PartitionReads(memory, words, reader, sender);
  }

  /** An entry has an error, a divergence, or records from an older segment or tiered storage, so the fetch must not wait. */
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
  probe(isNewRequest: boolean, done: () => void, openingRounds = 0): void {
    if (openingRounds < maxOpeningRounds && !this.findAll()) {
      // A log may be closed while the others are being opened, so all of them are found again.
      this.whenAllOpen((hasStalled) => this.probe(isNewRequest, done, openingRounds + Number(!hasStalled)));
      return;
    }
    this.evaluate(isNewRequest && this.isFromFollower);
    this.isJustEvaluated = true;
    done();
    this.isJustEvaluated = false;
  }

  /** Returns false if a partition is not open. */
  private findAll(): boolean {
    const { words } = this;
    let areOpen = true;
    this.partitions = [];
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      // Keep an error from an earlier step of the round.
      const hasFailed = words[at + fetchEntry.errorCode] !== 0;
      const found = hasFailed
        ? undefined
        : this.find(words[at + fetchEntry.row], words[at + fetchEntry.topicGeneration]);
      this.partitions.push(typeof found === 'number' ? undefined : found);
      if (typeof found === 'number') failEntry(words, at, found);
      else if (found?.isOpen === false) areOpen = false;
    }
    return areOpen;
  }

  /**
   * The watches are armed early, because they keep the logs from being closed as idle meanwhile. A follower's fetch waits
   * only while logs keep opening, since the producers of all its partitions depend on it.
   */
  private whenAllOpen(done: (hasStalled: boolean) => void): void {
    const opening = new Set<number>();
    let isWaiting = true;
    let timer: Timer | undefined;
    const end = (hasStalled: boolean): void => {
      isWaiting = false;
      timer?.cancel();
      done(hasStalled);
    };
    const watchProgress = (count: number): void => {
      const { clock } = this.partitions[opening.values().next().value!]!.host;
      timer = clock.schedule(fetcherWriteLimits.stalledOpenMs, () => {
        if (opening.size < count) return watchProgress(opening.size);
        for (const index of opening) stalledOpens.add(this.partitions[index]!);
        return end(true);
      });
    };
    for (const [index, partition] of this.partitions.entries()) if (partition !== undefined) opening.add(index);
    for (const [index, partition] of this.partitions.entries()) {
      partition?.whenOpen(() => {
        stalledOpens.delete(partition);
        if (!isWaiting) return;
        this.watches.watch(this.words[this.at(index) + fetchEntry.watchId])?.arm(partition);
        opening.delete(index);
        if (opening.size === 0) end(false);
      });
    }
    if (isWaiting && this.isFromFollower) watchProgress(opening.size);
  }

  private get isFromFollower(): boolean {
    return this.reader.replicaId >= 0;
  }

  private find(row: number, topicGeneration: number): Partition | number {
    const isForClient = this.reader.replicaId === readerId.consumer;
    const found = this.reader.requiresLeader
      ? this.source.find(row, topicGeneration, isForClient)
      : this.source.findReplica(row, topicGeneration, isForClient);
    // A follower that compares its log is about to fetch, so the log stays open for a moment.
    if (this.reader.replicaId === readerId.comparer && typeof found !== 'number')
      found.sleepState.fetched(found.host.clock.monotonicMs());
    const hasStalled = typeof found !== 'number' && !found.isOpen && this.isFromFollower && stalledOpens.has(found);
    return hasStalled ? errorCode.NOT_LEADER_OR_FOLLOWER : found;
  }

  private evaluate(reportsPositions: boolean): void {
    const { words } = this;
    this.readable = 0;
    this.hasUrgentEntry = false;
    this.reads.begin();
    this.reads.hasFailed = false;
    this.reportedMs = -1;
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
        if (!this.isFromFollower) partition!.replication.consumerFetched();
        else if (words[at + fetchEntry.awaitsCommit] === 1) partition!.replication.isCommitAwaited = true;
        words[at + fetchEntry.isIdle] = this.isIdle(at, partition!, watch) ? 1 : 0;
      }
      if (words[at + fetchEntry.readable] > 0 && this.isBehindBySegments(at, partition!)) this.hasUrgentEntry = true;
      this.readable = Math.min(this.readable + words[at + fetchEntry.readable], maxReadable);
    }
  }

  /** A read ends with its segment, so waiting would not make the response any larger. */
  private isBehindBySegments(at: number, partition: Partition): boolean {
    return partition.log.lookup.spansSegments(
      getWide(this.words, at + fetchEntry.fetchOffset),
      readBound(partition, this.reader),
    );
  }

  /** A follower's fetch offset shows how far it has replicated the log. False: the leader refuses the follower. */
  private reportPosition(at: number, partition: Partition, watch: FetchWatch | undefined): boolean {
    const { words } = this;
    const { replicaId, brokerEpoch } = this.reader;
    const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
    const logStartOffset = getWide(words, at + fetchEntry.followerLogStartOffset);
    const flushedOffset = getWide(words, at + fetchEntry.flushedOffset);
    // Completing an append may cause another, which must fire the watch.
    watch?.arm(partition);
    if (this.reportedMs < 0) this.reportedMs = Math.floor(partition.host.clock.monotonicMs());
    const refused = partition.replication.followerFetched(
      replicaId,
      { endOffset: fetchOffset, flushedOffset, logStartOffset, brokerEpoch },
      this.reportedMs,
      words[at + fetchEntry.maxBytes] === pausedMaxBytes,
    );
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
    this.onRead = done;
    this.readFrom(0);
  }

  private readonly readEnded = (): void => {
    if (--this.pendingReads > 0) return;
    const { onRead } = this;
    this.onRead = undefined;
    onRead!();
  };

  private readFrom(firstIndex: number): void {
    const yieldAtBytes = this.reads.takenBytes + turnLimits.copiedBytes;
    for (let index = firstIndex; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined || this.words[at + fetchEntry.readable] === 0) continue;
      // Reads for followers do not yield: producers are waiting for them, and the cluster's configuration bounds their
      // size.
      if (this.reads.takenBytes >= yieldAtBytes && !this.isFromFollower) {
        this.memory.copyLater(() => this.readFrom(index));
        return;
      }
      // A partition with records stays on the ready list, so a wake-up would be wasted.
      this.watches.watch(this.words[at + fetchEntry.watchId])?.disarm();
      // The reads before this one may have used up the replication quota.
      const isThrottled = this.isFromFollower && partition.throttle.isLeaderThrottled;
      if (!this.isJustEvaluated || isThrottled) evaluateEntry(this.words, at, partition, this.reader);
      if (this.reads.readFromTail(at, partition)) continue;
      this.pendingReads += 1;
      this.reads.readFromFile(at, partition, partition.usage.reading(this.readEnded));
    }
    this.readEnded();
  }

  /** Looks up the sizes of the batches that would be read first. */
  lookUpSizes(done: () => void): void {
    const { words } = this;
    this.reads.begin();
    this.pendingReads = 1;
    this.onRead = done;
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      if (partition === undefined || words[at + fetchEntry.readable] === 0) continue;
      if (evaluateEntry(words, at, partition, this.reader) !== null || words[at + fetchEntry.readable] === 0) continue;
      const tail = partition.log.reader.selectTail(getWide(words, at + fetchEntry.fetchOffset), 0, 0, false);
      if (tail === null) this.lookUpSizeInFile(at, partition);
      else words[at + fetchEntry.firstBatch] = tail.firstBatchBytes;
    }
    this.readEnded();
  }

  private lookUpSizeInFile(at: number, partition: Partition): void {
    const offset = getWide(this.words, at + fetchEntry.fetchOffset);
    this.pendingReads += 1;
    firstBatchBytes(partition.log, offset, readBound(partition, this.reader), (bytes) => {
      this.words[at + fetchEntry.firstBatch] = bytes;
      this.readEnded();
    });
  }

  private at(index: number): number {
    return this.base + index * fetchEntryWords;
  }
}
