import { assert } from '../base/assert.ts';
import { transactionLimits as limits } from '../base/coordinator-limits.ts';
import { Deadline, Deadlines } from '../base/deadlines.ts';
import type { Logger } from '../base/logger.ts';
import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { MachineEffect, Moment, TopicMachine, Waiter } from '../protocol/topic-machine.ts';
import type {
  TransactionApi,
  TransactionCall,
  TransactionMarkers,
  TransactionReplies,
  TransactionReply,
} from '../protocol/transaction-calls.ts';
import { describeTransactions, listTransactions } from './describe.ts';
import { decisionOn, markersOf, producerReply } from './messages.ts';
import { assertValidTransition, isEnding, noEpoch, noProducerId, type Transaction } from './transaction.ts';
import type { TransactionRecord } from './transaction-records.ts';
import { completed, fenced, newTransaction, type TransactionDecision, verifyPartition } from './transitions.ts';
import type { TransactionConfig, TransactionEntry, WaitableCall } from './types.ts';

export interface TransactionMachineOptions {
  readonly logger: Logger;
  readonly config: () => TransactionConfig;
}

interface Pending {
  readonly entry: TransactionEntry;
  readonly next: Transaction | null;
  /** Responds to the call that led to the record. */
  concluded(code: number): void;
}

type Effect = MachineEffect<TransactionReply, TransactionRecord, TransactionMarkers>;
type Machine = TopicMachine<TransactionCall, TransactionReply, TransactionRecord, TransactionMarkers>;

/**
 * The transaction coordinator for one partition of `__transaction_state`. A call decides a transaction's next state
 * (transitions.ts), which takes effect when its record commits. The state machine does not write markers: it requests
 * them with `send`, and is notified by `markersWritten`.
 */
export class TransactionMachine implements Machine {
  readonly entries = new Map<string, TransactionEntry>();
  private readonly logger: Logger;
  private readonly config: () => TransactionConfig;
  private now: Moment = { monotonicMs: 0, wallMs: 0 };
  private isServing = false;
  /** Ids that were read from beyond the high watermark; null if all records are known to be committed. */
  private tail: Set<string> | null = null;
  private effects: Effect[] = [];
  private readonly pending = new Map<number, Pending>();
  private nextAppend = 1;
  private readonly deadlines = new Deadlines();
  private readonly timeouts = new Deadline(() => this.abortTimedOut());
  private readonly waitDeadline = new Deadline(() => this.failTimedOutCalls());
  private readonly expiry = new Deadline(() => this.expireIds());
  private toExpire: Iterator<TransactionEntry> | null = null;
  private readonly open = new Set<TransactionEntry>();
  private readonly blocked = new Set<TransactionEntry>();
  /** Transactions whose completion could not be written, and will be retried soon. */
  private readonly unrecorded = new Set<TransactionEntry>();
  private readonly retryDeadline = new Deadline(() => this.retryUnrecorded());
  /** Set while commits wait for a backup. */
  private readonly hold = new Deadline(() => this.holdCommits(0));

  constructor({ logger, config }: TransactionMachineOptions) {
    this.logger = logger;
    this.config = config;
  }

  get nextDeadlineMs(): number {
    return this.deadlines.nextMs;
  }

  takeEffects(): Effect[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  replay({ transactionalId: id, value }: TransactionRecord): void {
    this.tail?.add(id);
    const known = this.entries.get(id);
    if (value === null) {
      if (known !== undefined) this.forget(known);
    } else if (known === undefined) {
      this.addEntry({ id, transaction: value, abortAtMs: Number.POSITIVE_INFINITY, pending: null, waiting: [] });
    } else this.transitionTo(known, value);
  }

  endTransaction(): void {
    // The topic has no transactional records.
  }

  /** The next leader may lack the following records, so calls wait for them as for a pending transition. */
  beginTail(): void {
    this.tail = new Set();
  }

  get tailLength(): number {
    return this.tail === null ? -1 : 0;
  }

  /** Resumes the prepared commits and aborts, which are now durable, as another leader would. */
  tailCommitted(now: Moment): void {
    this.now = now;
    if (this.tail === null) return;
    this.tail = null;
    if (!this.isServing) return;
    this.resumeEnds();
    for (const entry of [...this.blocked]) this.decideWaiting(entry);
  }

  loaded(now: Moment): void {
    this.now = now;
    this.isServing = true;
    for (const entry of this.open) entry.abortAtMs = this.abortTime(entry.transaction);
    const { abortIntervalMs, idExpirationIntervalMs } = this.config();
    this.deadlines.set(this.timeouts, now.monotonicMs + abortIntervalMs);
    this.deadlines.set(this.expiry, now.monotonicMs + idExpirationIntervalMs);
    if (this.tail === null) this.resumeEnds();
  }

  call(call: TransactionCall, waiter: Waiter, now: Moment): void {
    assert(this.isServing, 'transactions: called before the partition was read');
    this.now = now;
    switch (call.api) {
      case 'initProducerId':
      case 'addPartitions':
      case 'endTransaction':
        this.decide(call, waiter, now.monotonicMs + limits.longestWaitMs);
        return;
      case 'verifyPartitions':
        this.respond(waiter, call.api, this.verify(call));
        return;
      case 'markersWritten':
        this.markersWritten(call);
        this.respond(waiter, call.api, null);
        return;
      case 'describeTransactions':
        this.respond(waiter, call.api, describeTransactions(this.entries, call.transactionalIds));
        return;
      case 'listTransactions':
        if (call.holdCommitsMs !== undefined) this.holdCommits(call.holdCommitsMs);
        this.respond(waiter, call.api, listTransactions(this.entries, call, now.wallMs));
    }
  }

  appended(id: number, code: number, _baseOffset: number, now: Moment): void {
    const pending = this.pending.get(id);
    if (pending === undefined) return;
    this.now = now;
    this.pending.delete(id);
    const { entry, next } = pending;
    // The loaded records precede this one, so they are committed too.
    if (code === 0) this.tailCommitted(now);
    entry.pending = null;
    if (code === 0 && next === null) this.forget(entry);
    else if (code === 0) this.transitionTo(entry, next!);
    else if (entry.transaction.epoch === noEpoch && entry.waiting.length === 0) this.forget(entry);
    pending.concluded(appendErrorOf(code));
    if (code === 0 && next !== null && isEnding(next)) this.end(entry);
    this.decideWaiting(entry);
  }

  topicsDeleted(): void {
    // The marker writer detects deleted partitions and skips them.
  }

  advance(now: Moment): void {
    this.now = now;
    this.deadlines.fireDue(now.monotonicMs);
  }

  postpone(ms: number): void {
    this.deadlines.postpone(ms);
  }

  unload(now: Moment): void {
    this.now = now;
    this.isServing = false;
    const pending = [...this.pending.values()];
    this.pending.clear();
    for (const { concluded } of pending) concluded(errorCode.NOT_COORDINATOR);
    for (const entry of this.blocked) {
      for (const { call, waiter } of entry.waiting.splice(0)) this.reject(call, waiter, errorCode.NOT_COORDINATOR);
    }
    this.blocked.clear();
  }

  /** Decides a call, or queues it while the transactional ID has a pending transition. */
  private decide(call: WaitableCall, waiter: Waiter, untilMs: number): void {
    const entry = this.entryFor(call);
    if (typeof entry === 'number') {
      this.reject(call, waiter, entry);
      return;
    }
    if (call.api === 'endTransaction' && call.isCommit && this.hold.atMs !== Number.POSITIVE_INFINITY) {
      this.wait(entry, call, waiter, this.hold.atMs + limits.longestWaitMs);
      return;
    }
    const decision = this.isSettled(entry)
      ? decisionOn(entry.transaction, call, this.config().clusterVersion, this.now.wallMs)
      : concurrent;
    if (decision.kind === 'needs-producer-id') {
      assert(call.api !== 'addPartitions', 'transactions: partitions need no producer id');
      this.respond(waiter, call.api, producerReply(0, null, true));
    } else if (decision.kind === 'next') {
      this.record(entry, decision.next, (code) => this.conclude(call, waiter, code, decision.next));
    } else if (decision.kind === 'confirm') {
      this.record(entry, entry.transaction, (code) => this.reject(call, waiter, code || decision.errorCode));
    } else if (decision.kind === 'fence') {
      this.abort(entry, (code) => {
        if (code === 0) this.wait(entry, call, waiter, untilMs);
        else this.reject(call, waiter, code);
      });
    } else if (decision.errorCode === errorCode.CONCURRENT_TRANSACTIONS && untilMs > this.now.monotonicMs) {
      this.wait(entry, call, waiter, untilMs);
    } else this.conclude(call, waiter, decision.errorCode, entry.transaction);
  }

  /** While a transaction is being ended, its client already has its next epoch, and maybe another producer id. */
  private isSettled({ id, pending, transaction }: TransactionEntry): boolean {
    return pending === null && !isEnding(transaction) && !this.tail?.has(id);
  }

  /** Finds the transactional ID's entry. Only InitProducerId creates one. */
  private entryFor(call: WaitableCall): TransactionEntry | number {
    const known = this.entries.get(call.transactionalId);
    if (known !== undefined) return known;
    if (call.api !== 'initProducerId') return errorCode.INVALID_PRODUCER_ID_MAPPING;
    if (this.entries.size >= limits.idsPerPartition) return errorCode.COORDINATOR_NOT_AVAILABLE;
    const transaction = newTransaction(call.freshProducerId ?? noProducerId, call.timeoutMs, this.now.wallMs);
    const abortAtMs = Number.POSITIVE_INFINITY;
    const entry: TransactionEntry = { id: call.transactionalId, transaction, abortAtMs, pending: null, waiting: [] };
    if (call.freshProducerId !== null) this.addEntry(entry);
    return entry;
  }

  private wait(entry: TransactionEntry, call: WaitableCall, waiter: Waiter, untilMs: number): void {
    if (entry.waiting.length >= limits.waitingPerId) {
      this.reject(call, waiter, errorCode.CONCURRENT_TRANSACTIONS);
      return;
    }
    entry.waiting.push({ call, waiter, untilMs });
    this.blocked.add(entry);
    if (this.waitDeadline.atMs === Number.POSITIVE_INFINITY) {
      this.deadlines.set(this.waitDeadline, this.now.monotonicMs + limits.lookAgainMs);
    }
  }

  /** Runs the queued calls after a transition. The first of them may start another transition. */
  private decideWaiting(entry: TransactionEntry): void {
    if (!this.isSettled(entry)) return;
    const waiting = entry.waiting.splice(0);
    this.blocked.delete(entry);
    for (const { call, waiter, untilMs } of waiting) this.decide(call, waiter, untilMs);
  }

  /** A hold is never extended, so no commit waits longer than one hold. */
  private holdCommits(holdMs: number): void {
    if (holdMs === 0) {
      this.deadlines.cancel(this.hold);
      for (const entry of [...this.blocked]) this.decideWaiting(entry);
    } else if (this.hold.atMs === Number.POSITIVE_INFINITY)
      this.deadlines.set(this.hold, this.now.monotonicMs + holdMs);
  }

  private failTimedOutCalls(): void {
    const nowMs = this.now.monotonicMs;
    for (const entry of this.blocked) {
      while (entry.waiting.length > 0 && entry.waiting[0]!.untilMs <= nowMs) {
        const { call, waiter } = entry.waiting.shift()!;
        this.reject(call, waiter, errorCode.CONCURRENT_TRANSACTIONS);
      }
      if (entry.waiting.length === 0) this.blocked.delete(entry);
    }
    if (this.blocked.size > 0) this.deadlines.set(this.waitDeadline, nowMs + limits.lookAgainMs);
  }

  private conclude(call: WaitableCall, waiter: Waiter, code: number, transaction: Transaction | null): void {
    if (call.api === 'addPartitions') this.respond(waiter, call.api, { errorCode: code });
    else this.respond(waiter, call.api, producerReply(code, transaction, false));
  }

  private reject(call: WaitableCall, waiter: Waiter, code: number): void {
    this.conclude(call, waiter, code, null);
  }

  private respond<A extends TransactionApi>(waiter: Waiter, _api: A, reply: TransactionReplies[A]): void {
    this.effects.push({ kind: 'response', waiter, reply });
  }

  private record(entry: TransactionEntry, next: Transaction | null, concluded: (code: number) => void): void {
    assert(entry.pending === null, 'transactions: the changes of an id must be recorded one at a time');
    if (next !== null) assertValidTransition(entry.transaction, next);
    const id = this.nextAppend;
    this.nextAppend += 1;
    entry.pending = next ?? entry.transaction;
    this.pending.set(id, { entry, next, concluded });
    this.effects.push({ kind: 'append', id, records: [{ transactionalId: entry.id, value: next }] });
  }

  private verify(call: Extract<TransactionCall, { api: 'verifyPartitions' }>): TransactionReplies['verifyPartitions'] {
    const entry = this.entries.get(call.transactionalId);
    if (entry === undefined) return { errorCode: errorCode.INVALID_PRODUCER_ID_MAPPING, codes: [] };
    if (this.tail?.has(entry.id)) return { errorCode: errorCode.CONCURRENT_TRANSACTIONS, codes: [] };
    const codes = call.topics.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => verifyPartition(entry.transaction, call, topic, partition)),
    );
    return { errorCode: 0, codes };
  }

  /** The decision is committed and final, so the markers are sent to the partitions. */
  private end(entry: TransactionEntry, isResumed = false): void {
    if (entry.transaction.partitions.size === 0) this.complete(entry);
    else this.effects.push({ kind: 'send', message: { ...markersOf(entry), isResumed } });
  }

  private markersWritten(call: Extract<TransactionCall, { api: 'markersWritten' }>): void {
    const entry = this.entries.get(call.transactionalId);
    if (entry === undefined || entry.pending !== null || !isEnding(entry.transaction)) return;
    const { producerId, epoch } = entry.transaction;
    if (producerId !== call.producerId || epoch !== call.epoch) return;
    this.complete(entry);
  }

  private complete(entry: TransactionEntry): void {
    const next = completed(entry.transaction, this.now.wallMs);
    if (entry.waiting.length > 0) {
      this.completeAtOnce(entry, next);
      return;
    }
    this.record(entry, next, (code) => {
      if (code === 0 || !this.isServing) return;
      this.unrecorded.add(entry);
      if (this.retryDeadline.atMs === Number.POSITIVE_INFINITY) {
        this.deadlines.set(this.retryDeadline, this.now.monotonicMs + limits.lookAgainMs);
      }
    });
  }

  /**
   * Lets the record of a waiting call share its flush with the completion. If the completion is lost, that record
   * supersedes it. If both are, no later transaction has begun, and the next coordinator only repeats the markers.
   */
  private completeAtOnce(entry: TransactionEntry, next: Transaction): void {
    assertValidTransition(entry.transaction, next);
    this.effects.push({ kind: 'append', id: this.nextAppend++, records: [{ transactionalId: entry.id, value: next }] });
    this.unrecorded.delete(entry);
    this.transitionTo(entry, next);
    this.decideWaiting(entry);
  }

  private retryUnrecorded(): void {
    const entries = [...this.unrecorded];
    this.unrecorded.clear();
    for (const entry of entries) this.complete(entry);
  }

  private resumeEnds(): void {
    for (const entry of this.open) if (entry.pending === null && isEnding(entry.transaction)) this.end(entry, true);
  }

  /** Aborts an open transaction and fences its producer. */
  private abort(entry: TransactionEntry, concluded: (code: number) => void = () => {}): void {
    const next = fenced(entry.transaction, this.config().clusterVersion, this.now.wallMs);
    this.record(entry, next, concluded);
  }

  private abortTimedOut(): void {
    const { monotonicMs } = this.now;
    for (const entry of this.open) {
      const { state, timeoutMs, producerId, epoch } = entry.transaction;
      if (state !== 'Ongoing' || entry.pending !== null || entry.abortAtMs >= monotonicMs) continue;
      this.logger.info(
        { transactionalId: entry.id, producerId: String(producerId), epoch, timeoutMs },
        'aborting a transaction that exceeded its timeout',
      );
      this.abort(entry);
    }
    this.deadlines.set(this.timeouts, monotonicMs + this.config().abortIntervalMs);
  }

  /** Checks a limited number of transactional IDs at a time, so that it does not block other work. */
  private expireIds(): void {
    const { idExpirationMs, idExpirationIntervalMs } = this.config();
    const { wallMs, monotonicMs } = this.now;
    this.toExpire ??= this.entries.values();
    for (let checked = 0; checked < limits.idsPerExpiry; checked++) {
      const { value: entry, done } = this.toExpire.next();
      if (done === true) {
        this.toExpire = null;
        break;
      }
      const { state, updatedMs } = entry.transaction;
      const isIdle = entry.pending === null && state !== 'Ongoing' && !isEnding(entry.transaction);
      if (isIdle && updatedMs + idExpirationMs <= wallMs) this.record(entry, null, () => {});
    }
    const delayMs = this.toExpire === null ? idExpirationIntervalMs : limits.expiryPauseMs;
    this.deadlines.set(this.expiry, monotonicMs + delayMs);
  }

  private addEntry(entry: TransactionEntry): void {
    this.entries.set(entry.id, entry);
    this.transitionTo(entry, entry.transaction);
  }

  /** If another coordinator began the transaction, only the wall clock shows how long ago that was. */
  private abortTime({ startMs, timeoutMs }: Transaction): number {
    const { monotonicMs, wallMs } = this.now;
    const passedMs = Math.min(Math.max(wallMs - startMs, 0), timeoutMs);
    return monotonicMs + timeoutMs - passedMs;
  }

  private transitionTo(entry: TransactionEntry, transaction: Transaction): void {
    const hasBegun = transaction.state === 'Ongoing' && entry.transaction.state !== 'Ongoing';
    if (hasBegun) entry.abortAtMs = this.abortTime(transaction);
    entry.transaction = transaction;
    if (transaction.state === 'Ongoing' || isEnding(transaction)) this.open.add(entry);
    else this.open.delete(entry);
  }

  private forget(entry: TransactionEntry): void {
    this.entries.delete(entry.id);
    this.open.delete(entry);
  }
}

const concurrent: TransactionDecision = { kind: 'response', errorCode: errorCode.CONCURRENT_TRANSACTIONS };
