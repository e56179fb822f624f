import { putTime } from '../base/words.ts';
import type { FetchReader } from '../protocol/fetch-reader.ts';
import { type ProduceDetail, ProduceDetails, produceEntry, produceEntryWords } from '../protocol/produce-entry.ts';
import type { FetchSession } from './fetch-session.ts';

/** The batches of one Produce request, and their results. */
export abstract class ProduceCall {
  /** The bytes that the entries' `from` and `length` refer to, until `allWritten`. */
  bytes: Uint8Array;
  /** The arena's chunk that holds the batches, or -1 for the heap. */
  readonly chunk: number;
  readonly acks: number;
  readonly timeoutMs: number;
  /** `produceEntryWords` words for each of the `count` entries (engine/protocol/produce-entry.ts). */
  readonly words: number[] = [];
  /** The thread that owns each entry's partition. */
  readonly shards: number[] = [];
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
    const { words } = this;
    const at = index * produceEntryWords;
    for (let word = at; word < at + produceEntryWords; word++) words[word] = 0;
    words[at + produceEntry.row] = row;
    words[at + produceEntry.topicGeneration] = topicGeneration;
    words[at + produceEntry.from] = from;
    words[at + produceEntry.length] = length;
    this.shards[index] = shard;
    this.count += 1;
    this.unwritten += 1;
    this.remaining += 1;
    return index;
  }

  /** Records the result of the batch's verification by the transaction coordinator, for its `Append`. */
  protected verified(index: number, atMs: number, transactionVersion: number, errorCode: number): void {
    const at = index * produceEntryWords;
    putTime(this.words, at + produceEntry.verifiedAtMs, atMs);
    this.words[at + produceEntry.transactionVersion] = transactionVersion;
    this.words[at + produceEntry.verificationError] = errorCode;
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

/** Appends batches on whichever thread owns each partition. */
export interface ProducePort {
  /**
   * False: nothing was started, for lack of a credit or memory (backpressure); `resume` is called when it is time to
   * try again.
   */
  start(call: ProduceCall, resume: () => void): boolean;
}

export interface FetchCall {
  /** The session whose ready partitions are read, and receive the results. */
  readonly session: FetchSession;
  readonly reader: FetchReader;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  /** Whether the response may contain file regions (sendfile). */
  readonly supportsSendfile: boolean;
  /** Called once. After that the caller must release the records of all ready partitions. */
  done(): void;
}

/** Reads records on whichever threads own the partitions. */
export interface FetchPort {
  /**
   * False: nothing was started, for lack of a credit or memory (backpressure); `resume` is called when it is time to
   * try again. Otherwise `cancel` ends the wait because the connection is gone; `done` is still called, once.
   */
  start(call: FetchCall, resume: () => void): StartedFetch | false;
}

export interface StartedFetch {
  readonly cancel: () => void;
  /** Completes the delayed fetch early, as if it had timed out. */
  readonly completeEarly?: (() => void) | undefined;
}
