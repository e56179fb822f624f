import { assert } from '../../base/assert.ts';
import { Backoff } from '../../base/backoff.ts';
import type { Timer } from '../../base/clock.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { batchAttributes, batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { delayHeader } from '../../protocol/delay-headers.ts';
import { errorName } from '../../protocol/errors.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import { asciiBytes, delayMarks, recordMark } from '../../protocol/records/delay-marks.ts';
import { emptyBytes } from '../../protocol/types.ts';
import { Append } from '../appending/append.ts';
import type { ReplicaHost } from '../common/host.ts';
import type { DelayTarget, InternalAppends } from './delay-target.ts';
import { type BatchLocations, type DueRecord, readWaiting } from './read-waiting.ts';
import type { WaitingIndex, WaitingRecord } from './waiting-index.ts';

/** The limits for one round of deliveries, a few milliseconds of work. A single record may exceed them. */
const recordsAtOnce = 1000;
const bytesAtOnce = 512 * 1024;
/** The most that a record grows on delivery. */
const addedBytes = 64;
/** Timers are capped, because the wall clock may jump while they run. */
const longestSleepMs = 1000;
/** The initial and maximum backoff after a failure. */
const firstPauseMs = 50;
const longestPauseMs = 5000;
/** A dead letter that is too large for its topic is tried again after this time. Others are delivered meanwhile. */
const oversizedPauseMs = 30_000;

const sentOffsetName = asciiBytes(delayHeader.sentOffset);
const retryPlaceName = asciiBytes(delayHeader.retryPlace);

export interface DeliveriesOptions {
  readonly target: DelayTarget;
  readonly queue: InternalAppends;
  readonly host: ReplicaHost;
  readonly index: WaitingIndex;
  /** The records of `index` go to the dead-letter topic, and only receipts to this log. */
  readonly areDead: boolean;
  /** Called when a record is not where the index says it is. */
  onStaleIndex(): void;
}

type DeliveryCallback = (problem: string | null, isTooLarge?: boolean) => void;

/**
 * Delivers the due records of one index during one leader epoch of this node.
 *
 *     idle -> delivering -> idle, or backing off -> idle
 *
 * It can be stopped in any state, and then appends nothing more. Invariants:
 * - One round of deliveries is in flight at a time.
 * - It never settles a delivered record itself: the record stays taken until its copy is committed and replayed.
 */
export class Deliveries {
  private readonly options: DeliveriesOptions;
  private readonly leaderEpoch: number;
  private timer: Timer | undefined;
  private timerDueMs = Number.POSITIVE_INFINITY;
  /** A round is in flight, or is backing off after a failure. */
  private isBusy = false;
  private isStopped = false;
  private readonly backoff = new Backoff(firstPauseMs, longestPauseMs);
  /**
   * If the dead-letter topic rejects one record of a round, the retry writes those before it again. To limit such
   * duplicates, the round after a failure has one record, and the size doubles from there.
   */
  private maxRecords = recordsAtOnce;
  private oversized: { readonly records: WaitingRecord[]; readonly timer: Timer } | undefined;
  private locationCache: { readonly log: PartitionLog; readonly places: BatchLocations } | undefined;

  constructor(options: DeliveriesOptions) {
    this.options = options;
    this.leaderEpoch = options.target.leaderEpoch;
    options.index.requeueAll();
  }

  private get isCurrent(): boolean {
    const { role, leaderEpoch, isOnline } = this.options.target;
    return !this.isStopped && role === 'leader' && leaderEpoch === this.leaderEpoch && isOnline;
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.oversized?.timer.cancel();
  }

  /** Delivers due records, or sets the timer for the next one. Call it whenever the index changes. */
  check(): void {
    if (this.isBusy || !this.isCurrent) return;
    const { index, host, target } = this.options;
    index.settle(0, target.log.localLogStartOffset - 1);
    const nowMs = host.clock.wallMs();
    const { nextDueMs } = index;
    if (nextDueMs <= nowMs) this.deliverDue(nowMs);
    else if (nextDueMs < this.timerDueMs) this.sleep(Math.min(nextDueMs - nowMs, longestSleepMs), nextDueMs);
  }

  private sleep(delayMs: number, dueMs: number): void {
    this.timer?.cancel();
    this.timerDueMs = dueMs;
    this.timer = this.options.host.clock.schedule(Math.ceil(delayMs), () => {
      this.timerDueMs = Number.POSITIVE_INFINITY;
      this.isBusy = false;
      this.check();
    });
  }

  private deliverDue(nowMs: number): void {
    assert(!this.isBusy, 'delays: only one round of deliveries may be in flight');
    const { index, target, host, areDead } = this.options;
    this.timer?.cancel();
    this.timerDueMs = Number.POSITIVE_INFINITY;
    this.isBusy = true;
    const { maxMessageBytes, segmentBytes } = target.validation;
    const maxBytes = Math.min(bytesAtOnce, maxMessageBytes, segmentBytes) - batchHeaderBytes;
    const taken = index.takeDue(nowMs, this.maxRecords, maxBytes, addedBytes);
    const delivered: DeliveryCallback = (problem, isTooLarge) => {
      if (isTooLarge === true && taken.length === 1) this.postpone(taken[0], problem);
      else this.ended(taken, problem);
    };
    if (this.locationCache?.log !== target.log) this.locationCache = { log: target.log, places: new Map() };
    readWaiting(target.log, this.locationCache.places, taken, host.checksum, (error, records) => {
      if (!this.isCurrent) return;
      const isCorrupt = error instanceof LogError && error.reason === 'corrupt';
      if (error !== null && !isCorrupt) target.readFailures?.failed(error, taken[0].offset);
      if (isCorrupt) this.options.onStaleIndex();
      else if (error !== null) delivered(error.message);
      else if (areDead) this.writeDeadLetters(records, delivered);
      else this.append(records, false, delivered);
    });
  }

  private postpone(record: WaitingRecord, problem: string | null): void {
    if (!this.isCurrent) return;
    const { index, host, target } = this.options;
    host.clientLog.warn(
      { partition: target.name, offset: record.offset, problem },
      'a dead letter is too large; it remains pending',
    );
    this.oversized ??= {
      records: [],
      timer: host.clock.schedule(oversizedPauseMs, () => {
        if (this.isCurrent) index.putBack(this.oversized!.records);
        this.oversized = undefined;
        this.check();
      }),
    };
    this.oversized.records.push(record);
    this.ended([], null);
  }

  private ended(taken: readonly WaitingRecord[], problem: string | null): void {
    if (!this.isCurrent) return;
    const { index, host, target, areDead } = this.options;
    this.maxRecords = problem === null ? Math.min(2 * this.maxRecords, recordsAtOnce) : 1;
    if (problem === null) {
      this.backoff.reset();
      this.isBusy = false;
      this.check();
      return;
    }
    index.putBack(taken);
    // The first failure may be a topic that is being created, or a log that was just moved.
    if (this.backoff.count > 0) {
      const what = areDead
        ? 'dead letters cannot be written; they remain pending'
        : 'due records cannot be delivered; they remain pending';
      host.clientLog.warn({ partition: target.name, problem }, what);
    }
    this.sleep(this.backoff.nextMs(), Number.NEGATIVE_INFINITY);
  }

  private writeDeadLetters(records: readonly DueRecord[], delivered: DeliveryCallback): void {
    const { target, host } = this.options;
    const deadLetterTopic = target.validation.delays?.retries?.deadLetterTopic ?? '';
    // The dead-letter topic is no longer configured, so the records are delivered here. Otherwise they would stay
    // hidden and block retention for ever.
    if (deadLetterTopic === '') {
      this.append(records, false, delivered);
      return;
    }
    if (host.deadLetters === undefined) {
      delivered('this node cannot write dead letters');
      return;
    }
    const { topic, partition } = target.identity;
    const letters = records.map(({ key, value, headers, offset }) => {
      const place = { key: retryPlaceName, value: asciiBytes(`${topic}/${partition}/${offset}`) };
      return { key, value, headers: [...headers, place] };
    });
    host.deadLetters.write(deadLetterTopic, partition, letters, (problem, isTooLarge) => {
      if (problem === null) this.append(records, true, delivered);
      else delivered(problem, isTooLarge);
    });
  }

  private append(records: readonly DueRecord[], areReceipts: boolean, delivered: DeliveryCallback): void {
    const { target, queue, index } = this.options;
    target.whenOpen(() => {
      if (!this.isCurrent) return;
      // DeleteRecords may have run meanwhile.
      const left = records.filter(({ offset }) => offset >= target.log.localLogStartOffset && index.has(offset));
      if (left.length === 0) {
        delivered(null);
        return;
      }
      assert(this.isBusy, 'delays: an append outside of a round of deliveries');
      const batch = this.batchOf(left, areReceipts);
      const completed = (_tag: number, code: number): void => delivered(code === 0 ? null : `${errorName(code)}`);
      const append = new Append(batch, 0, batch.length, 1, { written: () => {}, completed }, 0);
      append.origin = 'coordinator';
      queue.pushInternal(append);
    });
  }

  /** Copies are timestamped at delivery, so that retention counts from then. */
  private batchOf(records: readonly DueRecord[], areReceipts: boolean): Uint8Array {
    const { host, target } = this.options;
    const nowMs = Math.floor(host.clock.wallMs());
    const builder = new BatchBuilder({
      marks: areReceipts ? delayMarks : batchAttributes.settles,
      ...(target.validation.isLogAppendTime ? { logAppendTimeMs: nowMs } : {}),
    });
    for (const { key, value, headers, offset } of records) {
      const sentOffset = { key: sentOffsetName, value: asciiBytes(String(offset)) };
      if (areReceipts) builder.append(nowMs, key, emptyBytes, [sentOffset]).markLast(recordMark.receipt);
      else builder.append(nowMs, key, value, [...headers, sentOffset]);
    }
    return builder.build(host.checksum);
  }
}
