/**
 * A snapshot has only the last batch of each producer, but a producer may retry its last five. The others are read from
 * the local segments when such a retry arrives. Rejected as out of order, it would be written again in a new epoch.
 */
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchIsControl,
  batchLastOffset,
  batchProducerEpoch,
} from '../../protocol/records/batch-view.ts';
import { isBadSector, type LogDone, LogError, type LogFailure } from '../common/log-error.ts';
import { retryIfSegmentGone } from '../lookup/retry-if-segment-gone.ts';
import { scanFrom } from '../lookup/scan-from.ts';
import { isSequenceAfter } from '../producers/producer-entry.ts';
import { type ProducerKey, readProducerKey } from '../producers/producer-key.ts';
import { firstSequenceOf, type HistoryGap, type KnownBatch, knownBatchAt } from '../producers/producer-table.ts';
import type { BatchVisitor } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import { endsOfRestores } from './restored-producers.ts';

/** The search goes backwards in ranges of offsets. The first has this length, and each further one twice the last. */
const firstRangeLength = 16;
/** A range is read from its far end, so the one that reaches the limit is useless. It has at most this share of it. */
const maxRangeShare = 1 / 32;

/**
 * Adds a producer's earlier batches to its state, back to the sequence number of the retry at `at`, for which
 * `ProducerState.gapFor` has returned a gap. Reports whether `logLimits.retrySearchBytes` ended the search.
 */
export function recallBatches(state: LogState, bytes: Uint8Array, at: number, done: LogDone<boolean>): void {
  const search = (respond: LogDone<boolean>): void => {
    const gap = state.producers.gapFor(bytes, at);
    if (gap === null) respond(null, false);
    else new BatchSearch(state, bytes, at, gap).run(respond);
  };
  retryIfSegmentGone(state, search, done);
}

/** The first offset of a range of at most `length` offsets. Its size is unknown until a scan has loaded the index. */
function startOfRange({ baseOffset, indexes }: Segment, upTo: number, length: number): number {
  if (indexes === null) return Math.max(upTo - firstRangeLength, baseOffset);
  const minPosition = indexes.offsets.positionFor(upTo - 1) - logLimits.retrySearchBytes * maxRangeShare;
  let count = Math.min(length, upTo - baseOffset);
  while (count > 1 && indexes.offsets.positionFor(upTo - count) < minPosition) count = Math.ceil(count / 2);
  return upTo - count;
}

class BatchSearch {
  readonly #state: LogState;
  readonly #producerId: ProducerKey;
  readonly #epoch: number;
  readonly #retriedSequence: number;
  readonly #gap: HistoryGap;
  /** The newest first. */
  readonly #found: KnownBatch[] = [];
  #scannedBytes = 0;
  /** Why the search has had to skip batches, if it has. */
  #damage: LogFailure | null = null;

  constructor(state: LogState, bytes: Uint8Array, at: number, gap: HistoryGap) {
    this.#state = state;
    this.#producerId = readProducerKey(bytes, at + batchLayout.producerId);
    this.#epoch = batchProducerEpoch(bytes, at);
    this.#retriedSequence = batchBaseSequence(bytes, at);
    this.#gap = gap;
  }

  run(done: LogDone<boolean>): void {
    const state = this.#state;
    const table = state.producers.entries();
    const { lastOffset, offsetDelta } = this.#gap.oldest;
    let upTo = lastOffset - offsetDelta;
    // A restored producer with the same ID is another producer.
    const restoredEnd = endsOfRestores(state).findLast((offset) => offset <= upTo) ?? 0;
    let length = firstRangeLength;
    const finish = (): void => {
      // The original may be among the skipped batches, so the producer must retry instead of failing as out of order.
      const isFound = this.#found.some((batch) => firstSequenceOf(batch) === this.#retriedSequence);
      if (this.#damage !== null && !isFound) return void done(this.#damage, false);
      table.addEarlierBatches(this.#producerId, this.#gap, this.#found, !this.#hasReachedRetry);
      done(null, this.#isAtLimit);
    };
    repeat((again) => {
      if (state.isClosed || state.producers.entries() !== table)
        return done(new LogError('gone', `${state.directory} was closed or truncated`), false);
      const segment: Segment | undefined = state.segments[segmentIndexFor(state.segments, upTo - 1)];
      if (segment === undefined || upTo <= restoredEnd) return finish();
      const from = Math.max(startOfRange(segment, upTo, length), restoredEnd);
      return this.#scan(segment, from, upTo, (error, batches) => {
        if (error !== null) return done(error, false);
        if (this.#isAtLimit || !this.#take(batches)) return finish();
        upTo = from;
        length *= 2;
        return again();
      });
    });
  }

  get #isAtLimit(): boolean {
    return this.#scannedBytes > logLimits.retrySearchBytes;
  }

  get #oldestSequence(): number {
    return firstSequenceOf(this.#found.at(-1) ?? this.#gap.oldest);
  }

  get #hasReachedRetry(): boolean {
    return !isSequenceAfter(this.#oldestSequence, this.#retriedSequence);
  }

  /** Takes the batches of one range, and returns whether earlier ones are needed. */
  #take(batches: readonly (KnownBatch | null)[]): boolean {
    for (const batch of batches.toReversed()) {
      // The producer had another epoch before, or began its sequence again after it had expired.
      if (batch === null || !isSequenceAfter(this.#oldestSequence, batch.lastSequence)) return false;
      if (this.#found.push(batch) === this.#gap.missingCount) return false;
    }
    return !this.#hasReachedRetry;
  }

  /** Finds the producer's last batches that end in the range. Null stands for a batch of another epoch. */
  #scan(segment: Segment, from: number, upTo: number, done: LogDone<(KnownBatch | null)[]>): void {
    const state = this.#state;
    const batches: (KnownBatch | null)[] = [];
    const visit: BatchVisitor = (bytes, at, length) => {
      if (batchBaseOffset(bytes, at) >= upTo) return false;
      this.#scannedBytes += length;
      const lastOffset = batchLastOffset(bytes, at);
      const isInRange = lastOffset >= from && lastOffset < upTo && !batchIsControl(bytes, at);
      if (isInRange && readProducerKey(bytes, at + batchLayout.producerId) === this.#producerId) {
        batches.push(batchProducerEpoch(bytes, at) === this.#epoch ? knownBatchAt(bytes, at) : null);
        if (batches.length > this.#gap.missingCount) batches.shift();
      }
      return !this.#isAtLimit;
    };
    scanFrom(state, segment, from, logLimits.scanChunkBytes, visit, (error) => {
      if (segment.isGone) return done(new LogError('gone', `${segment.file.path} is gone`), batches);
      if (error === null) return done(null, batches);
      const isDamage = isBadSector(error) || (error instanceof LogError && error.reason === 'corrupt');
      // The search goes on without the damaged batches, or the producer could not write until they are repaired.
      if (!isDamage) return done(error, batches);
      this.#damage = error;
      state.reportDamage(segment.baseOffset, error);
      return done(null, batches);
    });
  }
}
