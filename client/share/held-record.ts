import { errorCode } from '#engine/protocol/errors.ts';
import { partitionName } from '../call-leaders.ts';
import { KafkaError } from '../errors.ts';
import type { ConsumerRecord } from '../read-records.ts';
import type { RecordLock } from './locked-records.ts';

export type DeliveredRecord = ConsumerRecord & { readonly deliveryCount: number; readonly isSuspect: boolean };

/** A record's outcome. The message is included in its dead letter, if any. */
export type RecordOutcome = 'accept' | { readonly type: 'release' | 'reject'; readonly message: string };

/** A lock is renewed after this part of its duration, which leaves time for a second attempt and a slow broker. */
const renewAfter = 1 / 3;

/**
 * A record from its delivery until the broker has stored its outcome.
 *
 *     waiting -> running -> finished -> stored
 *
 * Its lock can be lost until then, and `onLost` is then called once. Invariant: nothing is acknowledged
 * for a lock that may have expired, because a broker rejects all acknowledgements of a partition together.
 */
export class HeldRecord {
  readonly record: DeliveredRecord;
  readonly lock: RecordLock;
  /** The leader that holds the lock. */
  readonly node: number;
  startedAtMs = Number.POSITIVE_INFINITY;
  wasReportedSlow = false;
  private readonly onLost: (held: HeldRecord, error: unknown) => void;
  /**
   * The send time of the request that acquired or last renewed the lock. The broker's lock timer cannot have started
   * earlier.
   */
  private lockedAtMs: number;
  private isRenewing = false;
  private isFinished = false;
  private loss: { readonly error: unknown } | undefined;
  private abort: AbortController | undefined;

  constructor(record: DeliveredRecord, lock: RecordLock, node: number, onLost: HeldRecord['onLost']) {
    this.record = record;
    this.lock = lock;
    this.node = node;
    this.onLost = onLost;
    this.lockedAtMs = lock.requestedAtMs;
  }

  /**
   * Aborts when the lock is lost. Created lazily, because an AbortController costs more than the rest of a delivery.
   */
  get signal(): AbortSignal {
    this.abort ??= new AbortController();
    if (this.loss !== undefined) this.abort.abort(this.loss.error);
    return this.abort.signal;
  }

  /** To be called several times in each lock duration. */
  renewLockIfDue(nowMs: number): void {
    if (!this.isHeld(nowMs) || this.isRenewing || nowMs - this.lockedAtMs < this.lock.durationMs * renewAfter) return;
    this.isRenewing = true;
    const ageMs = nowMs - this.lockedAtMs;
    this.lock.acknowledge(this.record.offset, 'renew', {
      done: (error) => {
        this.isRenewing = false;
        if (error === null) this.lockedAtMs += ageMs;
        else if (!this.isFinished) this.lose(error);
      },
    });
  }

  finish(outcome: RecordOutcome, nowMs: number): void {
    this.isFinished = true;
    if (!this.isHeld(nowMs)) return;
    const done = (error: unknown): void => {
      if (error !== null) this.lose(error);
    };
    if (outcome === 'accept') this.lock.acknowledge(this.record.offset, outcome, { done });
    else this.lock.acknowledge(this.record.offset, outcome.type, { message: outcome.message, done });
  }

  /** Releases the record without using up a delivery attempt. */
  releaseUncounted(nowMs: number): void {
    if (this.isHeld(nowMs)) this.lock.acknowledge(this.record.offset, 'release', { isUncounted: true });
  }

  /** Aborts the signal, but keeps the lock. */
  cancel(reason: unknown): void {
    this.abort ??= new AbortController();
    this.abort.abort(this.loss?.error ?? reason);
  }

  /** The clock of an embedded broker has jumped ahead, and the lock has aged with it. */
  clockAdvanced(byMs: number): void {
    this.lockedAtMs -= byMs;
  }

  lose(error: unknown): void {
    if (this.loss !== undefined) return;
    this.loss = { error };
    this.abort?.abort(error);
    this.onLost(this, error);
  }

  isHeld(nowMs: number): boolean {
    if (this.loss === undefined && nowMs - this.lockedAtMs >= this.lock.durationMs) {
      const about = `offset ${this.record.offset} of ${partitionName(this.record)}`;
      this.lose(new KafkaError(errorCode.INVALID_RECORD_STATE, about, 'its lock expired before it could be renewed'));
    }
    return this.loss === undefined;
  }
}
