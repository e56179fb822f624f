import type { FileRegion } from '../base/disk.ts';
import { fetchEntry, fetchEntryWords } from '../base/fetch-entry.ts';
import type { FetchReader } from '../base/fetch-reader.ts';
import { getWide } from '../base/words.ts';
import { evaluateEntry, readBound } from './evaluate-entry.ts';
import { failEntry, mustReport } from './fetch-entries.ts';
import type { FetchMemory } from './fetch-memory.ts';
import type { FetchWaiter } from './fetch-waiters.ts';
import { firstBatchBytes } from './first-batch.ts';
import type { Partition } from './partition.ts';
import { type FileSender, PartitionReads } from './partition-read.ts';

/** The limit of the sum over all partitions, which threads exchange in one word. No fetch waits for more. */
const maxReadable = 0x7fff_ffff;

const noWaiters: readonly FetchWaiter[] = [];

/** Finds the partitions of this thread. */
export interface PartitionSource {
  /** The partition that this shard leads, or an error code (a negative number is not a code: see `isCode`). */
  find(row: number, topicGeneration: number, isForClient?: boolean): Partition | number;
  /** The same, but also if another node leads the partition. */
  findReplica(row: number, topicGeneration: number): Partition | number;
}

/**
 * The partitions of one Fetch that one thread owns (its part of Kafka's DelayedFetch). Its entries lie in `words`
 * (engine/base/fetch-entry.ts), which may be memory of the requesting thread.
 */
export class FetchGroup {
  readonly count: number;
  private readonly words: Int32Array;
  private readonly base: number;
  private readonly reader: FetchReader;
  private readonly source: PartitionSource;
  private readonly reads: PartitionReads;
  private partitions: (Partition | undefined)[] = [];
  private fetchWaiters: readonly FetchWaiter[] = noWaiters;
  private pendingReads = 0;
  private hasUrgentEntry = false;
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
    this.words = words;
    this.base = base;
    this.count = count;
    this.reader = reader;
    this.source = source;
    this.reads = new PartitionReads(words, reader, memory, sendsFiles);
  }

  /** An entry has an error, a divergence or records from tiered storage, so the fetch must not wait. */
  get mustRespond(): boolean {
    return this.hasUrgentEntry || this.reads.hasFailed;
  }

  /** Something was not read because there was no memory. */
  get isStarved(): boolean {
    return this.reads.isStarved;
  }

  /** The file region that the entry at `at` is sent from. The caller must release it. */
  fileRegionFor(at: number): FileRegion {
    return this.reads.fileRegionFor(at);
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

  /** A follower's fetch offset shows how far it has replicated the log, unless its log diverges from the leader's. */
  private noteFollower(): void {
    const { words } = this;
    const { replicaId, brokerEpoch } = this.reader;
    this.partitions.forEach((partition, index) => {
      if (partition === undefined) return;
      const at = this.at(index);
      evaluateEntry(this.words, at, partition, this.reader);
      if (words[at + fetchEntry.errorCode] !== 0 || words[at + fetchEntry.divergingEpoch] !== -1) return;
      const fetchOffset = getWide(words, at + fetchEntry.fetchOffset);
      const logStartOffset = getWide(words, at + fetchEntry.followerLogStartOffset);
      const refused = partition.replication.followerFetched(replicaId, fetchOffset, logStartOffset, brokerEpoch);
      if (refused === 0) return;
      failEntry(this.words, at, refused);
      this.partitions[index] = undefined;
    });
  }

  /** Calls `onMore` whenever there may be more to read, or something new to report, since the last probe. */
  addWaiters(onMore: () => void): void {
    this.removeWaiters();
    const fetchWaiters: FetchWaiter[] = [];
    for (const partition of this.partitions) {
      if (partition === undefined) continue;
      const waiters = this.isOfFollower ? partition.followerWaiters : partition.waiters;
      fetchWaiters.push(waiters.begin(onMore));
    }
    this.fetchWaiters = fetchWaiters;
  }

  evaluate(): void {
    this.readable = 0;
    this.hasUrgentEntry = false;
    this.reads.hasFailed = false;
    for (let index = 0; index < this.count; index++) {
      const at = this.at(index);
      const partition = this.partitions[index];
      const page = partition === undefined ? null : evaluateEntry(this.words, at, partition, this.reader);
      // A page does not grow, so a fetch with min_bytes has nothing to wait for.
      if (page !== null || mustReport(this.words, at)) this.hasUrgentEntry = true;
      this.readable = Math.min(this.readable + this.words[at + fetchEntry.readable]!, maxReadable);
    }
  }

  /**
   * Reads every entry up to its budget, or as much as there is memory for. Calls `done` when everything is in its
   * chunks. This removes the waiters.
   */
  read(done: () => void): void {
    this.removeWaiters();
    this.reads.begin();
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
      if (partition === undefined) continue;
      if (evaluateEntry(this.words, at, partition, this.reader) !== null || words[at + fetchEntry.readable] === 0)
        continue;
      pending += 1;
      firstBatchBytes(
        partition.log,
        getWide(words, at + fetchEntry.fetchOffset),
        readBound(partition, this.reader),
        (bytes) => {
          if (!this.reads.isCancelled) words[at + fetchEntry.firstBatch] = bytes;
          looked();
        },
      );
    }
    looked();
  }

  cancel(): void {
    this.reads.isCancelled = true;
    this.removeWaiters();
  }

  private removeWaiters(): void {
    for (const waiter of this.fetchWaiters) waiter.end();
    this.fetchWaiters = noWaiters;
  }

  private at(index: number): number {
    return this.base + index * fetchEntryWords;
  }
}
