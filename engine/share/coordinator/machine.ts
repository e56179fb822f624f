import { groupLimits } from '../../base/coordinator-limits.ts';
import { Deadline, Deadlines } from '../../base/deadlines.ts';
import { Fifo } from '../../base/fifo.ts';
import type { Logger } from '../../base/logger.ts';
import { appendErrorOf } from '../../protocol/append-errors.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type StateResult, type StateStep, shareKeyText, stateResult } from '../../protocol/share-state.ts';
import type { MachineEffect, Moment, TopicMachine, Waiter } from '../../protocol/topic-machine.ts';
import type { StateRecord } from './records.ts';
import { assertValidTransition, type ShareState, stateAfter } from './state.ts';
import { decideStep, repeated, type StepDecision } from './steps.ts';

export interface ShareStateConfig {
  /** share.coordinator.snapshot.update.records.per.snapshot */
  readonly updatesPerSnapshot: number;
  /** share.coordinator.write.timeout.ms */
  readonly writeTimeoutMs: number;
  /** share.coordinator.state.topic.prune.interval.ms */
  readonly pruneIntervalMs: number;
  /** share.coordinator.cold.partition.snapshot.interval.ms */
  readonly coldIntervalMs: number;
}

export interface ShareStateOptions {
  readonly logger: Logger;
  readonly config: ShareStateConfig;
  /** 0 for a topic that does not exist. */
  partitionCount(topicId: string): number;
  /** Counts committed records, for metrics. */
  written(records: number): void;
}

/** The records before this offset are not needed any more. */
export interface Prune {
  readonly before: number;
}

/** A step of a call, or of the machine's own maintenance. */
interface Task {
  readonly id: string;
  decide(state: ShareState | undefined): StepDecision;
  done(result: StateResult): void;
}

/** Decisions that wait for the same append. */
interface Batch {
  readonly tasks: Task[];
  readonly results: StateResult[];
  readonly records: StateRecord[];
  /** The states after the records; undefined for those that are deleted. */
  readonly states: Map<string, ShareState | undefined>;
}

/** A batch of this size gets no further records. One more still fits the default of max.message.bytes. */
const batchBytes = 128 * 1024;

/**
 * The share coordinator for one partition of `__share_group_state`.
 *
 *     loading -> idle <-> writing
 *
 * Loading ends when all replayed records are known to be committed. If that or a write takes too long, the machine is
 * late, and rejects requests until the outcome is known. Invariants:
 * - One batch is written at a time. Requests that arrive meanwhile are decided and written together afterwards.
 * - States change, and callers get their responses, only when the batch is committed.
 * - The records that it decides on follow the rules of `assertValidTransition`.
 */
export class ShareStateMachine
  implements TopicMachine<readonly StateStep[], readonly StateResult[], StateRecord, Prune>
{
  /** Committed states, by the text of their keys. */
  readonly states = new Map<string, ShareState>();
  tailLength = -1;
  private readonly options: ShareStateOptions;
  /** The offset of each state's latest snapshot, oldest first. */
  private readonly snapshots = new Map<string, number>();
  private lastSnapshotOffset = 0;
  private prunedOffset = 0;
  private waiting = new Fifo<Task>();
  private writing: Batch | null = null;
  /** The append has timed out, and calls are rejected until its outcome is known. */
  private hasTimedOut = false;
  /** Lowered while batches are too large for the topic. */
  private maxRecords = Number.POSITIVE_INFINITY;
  private effects: MachineEffect<readonly StateResult[], StateRecord, Prune>[] = [];
  private now: Moment = { monotonicMs: 0, wallMs: 0 };
  private readonly deadlines = new Deadlines();
  private readonly writeDeadline = new Deadline(() => this.failAll(errorCode.COORDINATOR_NOT_AVAILABLE));
  private readonly pruneDeadline = new Deadline(() => this.prune());
  private readonly coldSnapshotDeadline = new Deadline(() => this.snapshotColdStates());

  constructor(options: ShareStateOptions) {
    this.options = options;
  }

  replay(record: StateRecord, offset: number): void {
    const id = shareKeyText(record.key);
    this.setState(id, stateAfter(this.states.get(id), record, this.options.config.updatesPerSnapshot));
    this.trackSnapshot(record, offset);
    if (this.tailLength >= 0) this.tailLength += 1;
  }

  endTransaction(): void {
    // The topic has no transactions.
  }

  /** Calls wait until the tail is committed, because their responses would depend on it. */
  beginTail(): void {
    this.tailLength = 0;
  }

  tailCommitted(now: Moment): void {
    if (this.tailLength < 0) return;
    this.now = now;
    this.tailLength = -1;
    this.resumeWrites();
  }

  loaded(now: Moment): void {
    this.now = now;
    const { pruneIntervalMs, coldIntervalMs, writeTimeoutMs } = this.options.config;
    this.deadlines.set(this.pruneDeadline, now.monotonicMs + pruneIntervalMs);
    this.deadlines.set(this.coldSnapshotDeadline, now.monotonicMs + coldIntervalMs);
    if (this.tailLength >= 0) this.deadlines.set(this.writeDeadline, now.monotonicMs + writeTimeoutMs);
  }

  call(steps: readonly StateStep[], waiter: Waiter, now: Moment): void {
    this.now = now;
    if (steps.length === 0 || this.hasTimedOut || this.waiting.length >= groupLimits.waitingDecisions) {
      const reply = steps.map(() => stateResult(errorCode.COORDINATOR_NOT_AVAILABLE));
      this.effects.push({ kind: 'response', waiter, reply });
      return;
    }
    const { partitionCount, config } = this.options;
    const { updatesPerSnapshot } = config;
    const reply: StateResult[] = [];
    // Tasks complete in order.
    const done = (result: StateResult): void => {
      if (reply.push(result) === steps.length) this.effects.push({ kind: 'response', waiter, reply });
    };
    for (const step of steps) {
      const decide: Task['decide'] = (state) =>
        decideStep(step, state, { wallMs: this.now.wallMs, updatesPerSnapshot, partitionCount });
      this.waiting.push({ id: shareKeyText(step.key), decide, done });
    }
    this.work();
  }

  appended(_id: number, code: number, baseOffset: number, now: Moment): void {
    const batch = this.writing;
    if (batch === null) return;
    this.now = now;
    this.writing = null;
    const { tasks, results, records, states } = batch;
    if (code === 0) {
      for (const [id, state] of states) this.setState(id, state);
      for (const [index, record] of records.entries()) this.trackSnapshot(record, baseOffset + index);
      this.options.written(records.length);
      for (const [index, task] of tasks.entries()) task.done(results[index]!);
    } else if (code === errorCode.MESSAGE_TOO_LARGE && records.length > 1) {
      this.maxRecords = records.length >> 1;
      const later = this.takeWaiting();
      for (const task of [...tasks, ...later]) this.waiting.push(task);
    } else for (const task of tasks) task.done(stateResult(appendErrorOf(code)));
    this.resumeWrites();
  }

  topicsDeleted(topics: readonly { readonly id: string }[], now: Moment): void {
    this.now = now;
    const ids = new Set(topics.map(({ id }) => id));
    for (const [id, { key }] of this.states) if (ids.has(key.topicId)) this.writeInBackground(id, tombstoneOf);
    this.work();
  }

  get nextDeadlineMs(): number {
    return this.deadlines.nextMs;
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
    this.failAll(errorCode.NOT_COORDINATOR);
  }

  takeEffects(): MachineEffect<readonly StateResult[], StateRecord, Prune>[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  /** The outcome of the write or of the loading is known, so the next batch can be written. */
  private resumeWrites(): void {
    this.hasTimedOut = false;
    this.deadlines.cancel(this.writeDeadline);
    this.work();
  }

  private work(): void {
    if (this.writing !== null || this.tailLength >= 0) return;
    const batch: Batch = { tasks: [], results: [], records: [], states: new Map() };
    const { tasks, results, records, states } = batch;
    const { updatesPerSnapshot, writeTimeoutMs } = this.options.config;
    for (let bytes = 0; this.waiting.length > 0 && bytes < batchBytes && records.length < this.maxRecords; ) {
      const task = this.waiting.shift()!;
      const state = (states.has(task.id) ? states : this.states).get(task.id);
      const { result, record } = task.decide(state);
      if (record !== undefined) {
        assertValidTransition(state, record);
        records.push(record);
        states.set(task.id, stateAfter(state, record, updatesPerSnapshot));
        bytes += maxBytesOf(record);
      }
      if (records.length === 0) task.done(result);
      else {
        tasks.push(task);
        results.push(result);
      }
    }
    if (this.waiting.length === 0) this.maxRecords = Number.POSITIVE_INFINITY;
    if (records.length === 0) return;
    this.writing = batch;
    this.deadlines.set(this.writeDeadline, this.now.monotonicMs + writeTimeoutMs);
    this.effects.push({ kind: 'append', id: 0, records });
  }

  /** Fails all callers. In-flight records still take effect if they commit. */
  private failAll(code: number): void {
    this.hasTimedOut = true;
    for (const task of [...(this.writing?.tasks.splice(0) ?? []), ...this.takeWaiting()]) task.done(stateResult(code));
  }

  private takeWaiting(): Task[] {
    const { waiting } = this;
    this.waiting = new Fifo();
    return Array.from({ length: waiting.length }, () => waiting.shift()!);
  }

  private setState(id: string, state: ShareState | undefined): void {
    if (state === undefined) this.states.delete(id);
    else this.states.set(id, state);
  }

  private trackSnapshot({ kind, key, value }: StateRecord, offset: number): void {
    if (kind !== 'snapshot') return;
    const id = shareKeyText(key);
    this.snapshots.delete(id);
    if (value !== null) this.snapshots.set(id, offset);
    this.lastSnapshotOffset = offset;
  }

  /** Prunes the records before the oldest snapshot that is still the latest one of its share partition. */
  private prune(): void {
    this.deadlines.set(this.pruneDeadline, this.now.monotonicMs + this.options.config.pruneIntervalMs);
    const [offset = this.lastSnapshotOffset] = this.snapshots.values();
    if (offset <= this.prunedOffset || this.tailLength >= 0) return;
    this.prunedOffset = offset;
    this.effects.push({ kind: 'send', message: { before: offset } });
  }

  /**
   * Rewrites the snapshots of idle share partitions, which would otherwise keep the log from being pruned. If all are
   * idle, nothing is written. This also deletes the state of topics that were deleted while the partition had no
   * leader.
   */
  private snapshotColdStates(): void {
    const { config, partitionCount } = this.options;
    this.deadlines.set(this.coldSnapshotDeadline, this.now.monotonicMs + config.coldIntervalMs);
    if (this.hasTimedOut) return;
    const isAnyNew = this.states.values().some(({ value }) => value.createTimestamp === value.writeTimestamp);
    for (const [id, { key, value }] of this.states) {
      const isCold = this.now.wallMs - Number(value.writeTimestamp) >= config.coldIntervalMs;
      if (partitionCount(key.topicId) === 0) this.writeInBackground(id, tombstoneOf);
      else if (isAnyNew && isCold) this.writeInBackground(id, (state) => repeated(state, this.now.wallMs));
    }
    this.work();
  }

  /** Writes a record that no caller waits for. After a failure, the next search for cold states finds it again. */
  private writeInBackground(id: string, recordOf: (state: ShareState) => StateRecord): void {
    const result = stateResult(0);
    this.waiting.push({
      id,
      decide: (state) => (state === undefined ? { result } : { result, record: recordOf(state) }),
      done: ({ errorCode: code }) => {
        if (code !== 0) this.options.logger.debug({ code, key: id }, 'share state cleanup failed');
      },
    });
  }
}

function tombstoneOf({ key }: ShareState): StateRecord {
  return { kind: 'snapshot', key, value: null };
}

function maxBytesOf({ key, value }: StateRecord): number {
  return 100 + 3 * key.groupId.length + 20 * (value?.stateBatches.length ?? 0);
}
