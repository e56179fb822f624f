import type { ProducerKey } from '../../log/producers/producer-key.ts';
import { readProducerKey } from '../../log/producers/producer-key.ts';
import type { AppendOrigin } from '../../log/producers/producer-state.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import type { ProduceDetail } from '../../protocol/produce-entry.ts';
import { batchIsControl } from '../../protocol/records/batch-view.ts';
import { emptyBytes } from '../../protocol/types.ts';

/**
 * Gets the result of one appended batch, now or later, on the owner's thread. A batch that waits for replicas is first
 * `written`; every batch is `completed`, exactly once.
 */
export interface AppendSink {
  /**
   * The batch is in the log and waits for the in-sync replicas, which may take long. Its memory is not needed any more.
   */
  written(tag: number, baseOffset: number, logAppendTimeMs: number): void;
  /**
   * @param tag the value that the caller passed with the batch.
   * @param errorCode a protocol error code; 0 for success.
   * @param baseOffset -1 on failure.
   * @param logAppendTimeMs -1 unless the topic uses LogAppendTime.
   * @param wasWritten whether `written` was called before.
   */
  completed(
    tag: number,
    errorCode: number,
    baseOffset: number,
    logAppendTimeMs: number,
    detail: ProduceDetail | undefined,
    wasWritten: boolean,
  ): void;
}

/** One batch that is being appended to a partition. */
export class Append {
  /** The bytes that `from` and `length` refer to. The caller keeps the memory until the sink is first called. */
  bytes: Uint8Array;
  from: number;
  length: number;
  readonly acks: number;
  readonly sink: AppendSink;
  readonly tag: number;
  baseOffset = -1;
  endOffset = -1;
  logAppendTimeMs = -1;
  recordCount = 0;
  /** How long the batch, once written, may wait for the in-sync replicas. */
  timeoutMs: number;
  /** The monotonic deadline for that wait. */
  deadlineMs = Number.POSITIVE_INFINITY;
  /** A coordinator's batches skip client validation and the sequence number check. */
  origin: AppendOrigin = 'client';
  /**
   * For transactional batches: when the verification that the partition is part of the transaction began, on the clock
   * that all threads share. If a marker has ended the transaction since then, the batch would start a hanging
   * transaction. For markers: the current time.
   */
  verifiedAtMs = 0;
  /**
   * The retriable error with which verification failed, or 0. The partition rejects the batch itself, so that the
   * producer's later batches wait for its retry.
   */
  verificationError = 0;
  /** For transactional batches and markers: see `ProducerState.check`. */
  transactionVersion = 0;
  /** The batch arrived so soon after the restart of its shard that its client may not know of lost batches yet. */
  mayFollowLostBatch = false;
  /** False: with acks=all, it is enough that the in-sync replicas have written the batch. */
  awaitsFlush = true;
  /** Set when the batch first waits for an unknown schema. */
  schemaWaitEndMs: number | undefined = undefined;
  private isWritten = false;

  constructor(
    bytes: Uint8Array,
    from: number,
    length: number,
    acks: number,
    sink: AppendSink,
    tag: number,
    timeoutMs = Number.POSITIVE_INFINITY,
  ) {
    this.bytes = bytes;
    this.from = from;
    this.length = length;
    this.acks = acks;
    this.sink = sink;
    this.tag = tag;
    this.timeoutMs = timeoutMs;
  }

  /** Substitutes another batch for the original. */
  replace(batch: Uint8Array): void {
    this.bytes = batch;
    this.from = 0;
    this.length = batch.length;
  }

  /** Starts waiting for replication, and releases the batch's bytes. */
  beginWait(): void {
    this.bytes = emptyBytes;
    this.isWritten = true;
    this.sink.written(this.tag, this.baseOffset, this.logAppendTimeMs);
  }

  succeed(): void {
    this.sink.completed(this.tag, 0, this.baseOffset, this.logAppendTimeMs, undefined, this.isWritten);
  }

  fail(errorCode: number, detail?: ProduceDetail): void {
    this.sink.completed(this.tag, errorCode, -1, -1, detail, this.isWritten);
  }
}

/** -1 if the batch has no producer, or is too short to name one. */
export function producerOf({ bytes, from, length }: Append): ProducerKey {
  return length < batchHeaderBytes ? -1 : readProducerKey(bytes, from + batchLayout.producerId);
}

export function isMarker({ origin, bytes, from }: Append): boolean {
  return origin === 'coordinator' && batchIsControl(bytes, from);
}
