import { added, nothingAdded } from '../base/added.ts';
import type { FileRegion } from '../base/disk.ts';
import type { FetchReader } from '../base/fetch-reader.ts';
import {
  newProduceEntry,
  type ProduceDetail,
  ProduceDetails,
  produceEntry,
  produceEntryWords,
} from '../base/produce-entry.ts';
import type { Sendable } from '../base/transport.ts';
import { putTime } from '../base/words.ts';
import type { AbortedTransactionEntry } from '../protocol/views/fetch-response-writer.ts';

/** The batches of one Produce request, and their results. */
export abstract class ProduceCall {
  /** The bytes that the entries' `from` and `length` refer to, until `allWritten`. */
  bytes: Uint8Array;
  /** The arena's chunk that holds the batches, or -1 for the heap. */
  readonly chunk: number;
  readonly acks: number;
  readonly timeoutMs: number;
  /**
   * `produceEntryWords` words for each entry (engine/base/produce-entry.ts). A plain array, because most requests have
   * one entry.
   */
  words: number[] = nothingAdded();
  /** The thread that owns each entry's partition. */
  shards: number[] = nothingAdded();
  count = 0;
  /** Batches whose bytes are still needed, and batches without a result. */
  private unwritten = 0;
  private remaining = 0;
  details: ProduceDetails | undefined;

  constructor(bytes: Uint8Array, chunk: number, acks: number, timeoutMs: number) {
    this.bytes = bytes;
    this.chunk = chunk;
    this.acks = acks;
    this.timeoutMs = timeoutMs;
  }

  /** Gets the result of one batch. */
  protected abstract batchCompleted(
    index: number,
    errorCode: number,
    baseOffset: number,
    logAppendTimeMs: number,
  ): void;
  /** The bytes are no longer needed, but some batches wait for replicas. */
  protected abstract allWritten(): void;
  /** Every batch has its result. */
  protected abstract allCompleted(): void;

  /** Adds an entry and returns its index. */
  add(shard: number, row: number, topicGeneration: number, from: number, length: number): number {
    const index = this.count;
    const entry = newProduceEntry(row, topicGeneration, from, length);
    if (index === 0) this.words = entry;
    else this.words.push(...entry);
    this.shards = added(this.shards, shard);
    this.count += 1;
    this.unwritten += 1;
    this.remaining += 1;
    return index;
  }

  /** The coordinator has verified the batch: see `Append.verifiedAtMs` and `Append.transactionVersion`. */
  protected verified(index: number, atMs: number, transactionVersion: number): void {
    const at = index * produceEntryWords;
    putTime(this.words, at + produceEntry.verifiedAtMs, atMs);
    this.words[at + produceEntry.transactionVersion] = transactionVersion;
  }

  /** The batch is in its leader's log and waits for replicas. */
  written(): void {
    this.unwritten -= 1;
    if (this.unwritten === 0) this.allWritten();
  }

  /** Takes the result of one batch; the last one completes the call. `wasWritten`: `written` was called for it. */
  completed(
    index: number,
    errorCode: number,
    baseOffset: number,
    logAppendTimeMs: number,
    detail: ProduceDetail | undefined,
    wasWritten: boolean,
  ): void {
    if (detail !== undefined) {
      this.details ??= new ProduceDetails();
      this.details.set(index, detail);
    }
    if (!wasWritten) this.unwritten -= 1;
    this.batchCompleted(index, errorCode, baseOffset, logAppendTimeMs);
    this.remaining -= 1;
    if (this.remaining === 0) this.allCompleted();
    else if (!wasWritten && this.unwritten === 0) this.allWritten();
  }
}

/** Appends batches, whichever thread owns the partition. */
export interface ProducePort {
  /**
   * False: nothing was started, for lack of a credit or memory (backpressure); `resume` is called when it is time to
   * try again.
   */
  start(call: ProduceCall, resume: () => void): boolean;
}

/** Records that were read into a part of some thread's arena. `release` frees it after it has been sent. */
export interface FetchedRecords {
  readonly lengthBytes: number;
  readonly where: Sendable;
  /** The records as a file region, for sendfile. */
  readonly fileRegion?: FileRegion;
  readonly release: () => void;
}

/** One partition of a Fetch: the request and the result. */
export class FetchTarget {
  /** Used only for counting. */
  topicRow = -1;
  shard: number;
  readonly row: number;
  readonly topicGeneration: number;
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** For a follower: where its log begins. */
  followerLogStartOffset = -1;
  errorCode = 0;
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  divergingEpoch = -1;
  divergingEndOffset = -1;
  leaderEpoch = -1;
  preferredReplica = -1;
  records: FetchedRecords | undefined;
  /** For read_committed: aborted transactions that may overlap the records. */
  abortedTransactions: readonly AbortedTransactionEntry[] = [];

  constructor(
    shard: number,
    row: number,
    topicGeneration: number,
    currentLeaderEpoch: number,
    lastFetchedEpoch: number,
    fetchOffset: number,
    maxBytes: number,
  ) {
    this.shard = shard;
    this.row = row;
    this.topicGeneration = topicGeneration;
    this.currentLeaderEpoch = currentLeaderEpoch;
    this.lastFetchedEpoch = lastFetchedEpoch;
    this.fetchOffset = fetchOffset;
    this.maxBytes = maxBytes;
  }

  /** Releases the result, so that the partition can be read again. */
  reset(): void {
    this.records?.release();
    this.records = undefined;
    this.errorCode = 0;
    this.abortedTransactions = [];
  }
}

export interface FetchCall {
  /** In the order of the request, which is also the order for budgets. */
  readonly targets: readonly FetchTarget[];
  readonly reader: FetchReader;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  /** Whether the response may contain file regions (sendfile). */
  readonly takesFiles: boolean;
  /** Called once. After that the caller must release the records of all targets. */
  done(): void;
}

/** Reads records, whichever thread owns the partitions. */
export interface FetchPort {
  /**
   * False: nothing was started, for lack of a credit or memory (backpressure); `resume` is called when it is time to
   * try again. Otherwise `cancel` ends the wait because the connection is gone; `done` is still called, once.
   */
  start(call: FetchCall, resume: () => void): StartedFetch | false;
}

export interface StartedFetch {
  readonly cancel: () => void;
  /** Ends the wait soon, as if its time were up. */
  readonly hurry?: (() => void) | undefined;
}
