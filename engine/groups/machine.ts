import { assert } from '../base/assert.ts';
import { groupLimits } from '../base/coordinator-limits.ts';
import { Deadline, Deadlines } from '../base/deadlines.ts';
import type { Logger } from '../base/logger.ts';
import type { DeletedTopic } from '../metadata/delta.ts';
import { errorCode } from '../protocol/errors.ts';
import type { GroupApi, GroupCall, GroupReplies } from '../protocol/group-calls.ts';
import type { MachineProducer, Moment, TopicMachine, Waiter } from '../protocol/topic-machine.ts';
import { deleteGroups, describeGroups, listGroups } from './administration.ts';
import type { BatchedGroup } from './batched-group.ts';
import { type ClassicGroup, emptyUsage } from './classic-group.ts';
import { callAsClassic, isClassicCall } from './consumer/classic-calls.ts';
import { classicJoin } from './consumer/classic-join.ts';
import { describeConsumerGroups } from './consumer/describe.ts';
import type { GroupTopics } from './consumer/group-topics.ts';
import { consumerHeartbeat } from './consumer/heartbeat.ts';
import { patternsResolved } from './consumer/pattern-refresh.ts';
import type { ServedGroup } from './consumer/served-group.ts';
import { targetsFound } from './consumer/targets-found.ts';
import { holdDecisions } from './decisions.ts';
import { expireOffsets, forgetTopics } from './expiry.ts';
import type { GroupRecord } from './group-records.ts';
import { joinGroup, rejectAll } from './join.ts';
import { KeptOffsets } from './kept-offsets.ts';
import { groupKinds } from './kinds.ts';
import { forgetBatched, replayBatched } from './loading.ts';
import { groupOfType } from './lookup.ts';
import { heartbeat, leaveGroup, syncGroup } from './membership.ts';
import { offsetCommit, offsetDelete, offsetFetch } from './offset-calls.ts';
import { OffsetStore } from './offset-store.ts';
import { prepareRebalance, renewSession, respondToSyncs } from './rebalance.ts';
import { Rebalances } from './rebalances.ts';
import { replay, restoreGroup, revertFailedWrite } from './replay.ts';
import type {
  AppendOutcome,
  ConsumerGroupConfig,
  GroupConfig,
  GroupConfigSources,
  GroupContext,
  GroupEffect,
  GroupEvent,
  GroupMachineOptions,
  GroupMessage,
  GroupResult,
} from './types.ts';

interface Appended {
  readonly records: readonly GroupRecord[];
  readonly outcome: AppendOutcome;
  /** The producer ID if the records are transactional. */
  readonly producerId: bigint | null;
}

interface Pending extends Appended {
  /** The monotonic time at which the append times out for its callers. */
  readonly lateAtMs: number;
  readonly after: ((errorCode: number) => void)[];
}

/** The append ID of the uncommitted log tail. Real appends have higher IDs. */
const tailId = 0;

/**
 * The groups of one partition of `__consumer_offsets`. Calls, time and committed records go in; effects come out
 * (`takeEffects`). A call decides on records and a response. Offsets and the recorded state of a group change when
 * `replay` sees the record, which is when it is committed. State that is never recorded (waiting joins, sessions)
 * changes with the decision.
 */
export class GroupMachine
  implements GroupContext, TopicMachine<GroupCall | GroupResult, GroupReplies[GroupApi], GroupRecord, GroupMessage>
{
  readonly groups = new Map<string, ClassicGroup>();
  readonly batched = new Map<string, BatchedGroup>();
  readonly offsets = new OffsetStore();
  readonly usage = emptyUsage();
  readonly deadlines = new Deadlines();
  readonly rebalances = new Rebalances();
  readonly logger: Logger;
  readonly config: () => GroupConfig;
  readonly consumerConfig: (groupId: string) => ConsumerGroupConfig;
  readonly settings: (groupId: string) => GroupConfigSources;
  readonly topics: GroupTopics;
  readonly newUuid: (timeMs?: number) => string;
  readonly newMemberId: () => string;
  readonly count: (event: GroupEvent, times: number) => void;
  now: Moment = { monotonicMs: 0, wallMs: 0 };
  isServing = false;
  #effects: GroupEffect[] = [];
  /** Appends that callers wait for, oldest first. */
  readonly #pending = new Map<number, Pending>();
  /** The records of appends that callers no longer wait for. */
  readonly #timedOut = new Map<number, Appended>();
  #nextAppend = tailId + 1;
  /** Replays deferred until the records beyond the high watermark commit, in order; null if there were none. */
  #tail: (() => void)[] | null = null;
  readonly groupsInTail = new Set<string>();
  #commitTimeoutMs = 0;
  readonly #appendDeadline = new Deadline(() => this.#failTimedOutAppends());
  /** Groups that the current search for expired offsets has not reached yet. */
  #toExpire: string[] = [];
  readonly #kept = new KeptOffsets();
  readonly #expiry = new Deadline(() => this.#expire());

  constructor(options: GroupMachineOptions) {
    this.logger = options.logger;
    this.config = options.config;
    this.consumerConfig = options.consumerConfig;
    this.settings = options.settings;
    this.topics = options.topics;
    this.newUuid = options.newUuid;
    this.newMemberId = options.newMemberId;
    this.count = options.count;
  }

  /** When `advance` is next due, or Infinity. */
  get nextDeadlineMs(): number {
    return this.deadlines.nextMs;
  }

  /** The effects of all events since the last call, in order. */
  takeEffects(): GroupEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /**
   * Replays a record while the partition is read, before `loaded`. `producerId`: the record belongs to a transaction.
   */
  replay(record: GroupRecord, recordOffset: number, producerId: bigint | null): void {
    if (this.#tail !== null && record.kind !== 'offset') this.groupsInTail.add(record.groupId);
    if (record.kind !== 'group' && record.kind !== 'offset') {
      replayBatched(this, record);
      return;
    }
    if (record.kind === 'group') {
      if (record.value !== null) forgetBatched(this, record.groupId);
      restoreGroup(this, record);
    }
    if (this.#tail === null) {
      replay(this, record, recordOffset, producerId);
      return;
    }
    const count = (): void => replay(this, record, recordOffset, producerId);
    if (record.kind === 'offset') {
      this.offsets.appendStarted([record]);
      this.#tail.push(() => {
        this.offsets.decided([record]);
        count();
      });
    } else if (record.value === null) {
      const dead = this.groups.get(record.groupId);
      this.#tail.push(() => {
        // Later records may have created the group again.
        if (this.groups.get(record.groupId) === dead) count();
      });
    }
  }

  /** Applies a transaction marker. */
  endTransaction(producerId: bigint, isCommitted: boolean): void {
    const count = (): void => this.offsets.endTransaction(producerId, isCommitted);
    if (this.#tail === null) count();
    else this.#tail.push(count);
  }

  /** How many loaded records are not known to be committed, or -1 if all are committed. */
  get tailLength(): number {
    return this.#tail?.length ?? -1;
  }

  /**
   * The following records are above the high watermark, so another leader may not have them. Group state is applied
   * immediately, because members may have seen it. Assignments and offsets are served only once they commit, as with a
   * new append.
   */
  beginTail(): void {
    this.#tail = [];
  }

  /** All records that were read are committed. */
  tailCommitted(now: Moment): void {
    const tail = this.#tail;
    if (tail === null) return;
    this.now = now;
    this.#tail = null;
    this.groupsInTail.clear();
    for (const count of tail) count();
    this.appended(tailId, 0, -1, now);
  }

  /** Starts serving calls and running session timers, now that the partition has loaded. */
  loaded(now: Moment): void {
    this.now = now;
    this.isServing = true;
    const { maxSize, retentionCheckIntervalMs, commitTimeoutMs } = this.config();
    this.#commitTimeoutMs = commitTimeoutMs;
    for (const group of this.groups.values()) {
      for (const member of group.members.values()) renewSession(this, member);
      if (group.members.size > maxSize) prepareRebalance(this, group, { reason: 'it exceeds the maximum group size' });
    }
    for (const served of this.batched.values()) served.beginSessions(this);
    this.deadlines.set(this.#expiry, now.monotonicMs + retentionCheckIntervalMs);
    const held = [...this.groupsInTail].flatMap((id) => this.batched.get(id) ?? []);
    if (this.tailLength > 0 || held.length > 0)
      this.#trackAppend(tailId, { records: [], producerId: null, outcome: holdDecisions(this, held) });
  }

  /** The response comes as an effect, now or later. */
  call(call: GroupCall | GroupResult, waiter: Waiter, now: Moment) {
    assert(this.isServing, 'groups: called before the partition was read');
    this.now = now;
    if (isClassicCall(call)) {
      const { groupId } = call.request;
      const batched = this.batched.get(groupId);
      if (batched !== undefined && call.api === 'joinGroup') return classicJoin(this, batched, call, waiter);
      const served = groupOfType<ServedGroup>(this, 'consumer', groupId);
      if (served !== undefined && call.api !== 'joinGroup') return callAsClassic(this, served, call, waiter);
    }
    switch (call.api) {
      case 'consumerDescribe':
        return describeConsumerGroups(this, call.groupIds, waiter);
      case 'consumerHeartbeat':
        return consumerHeartbeat(this, call, waiter);
      case 'patternsResolved':
        return patternsResolved(this, call);
      case 'targetsFound':
        return targetsFound(this, call);
      case 'logStartsFound':
        return this.#kept.found(call);
      case 'joinGroup':
        return joinGroup(this, call.request, call.caller, waiter);
      case 'syncGroup':
        return syncGroup(this, call.request, waiter);
      case 'heartbeat':
        return heartbeat(this, call.request, waiter);
      case 'leaveGroup':
        return leaveGroup(this, call.request, waiter);
      case 'offsetCommit':
        return offsetCommit(this, call, waiter);
      case 'offsetFetch':
        return offsetFetch(this, call, waiter);
      case 'offsetDelete':
        return offsetDelete(this, call.request, waiter);
      case 'describeGroups':
        return describeGroups(this, call.groupIds, waiter);
      case 'listGroups':
        return listGroups(this, call.statesFilter, call.typesFilter, waiter);
      case 'deleteGroups':
        return deleteGroups(this, call.groupIds, waiter);
      case 'describeRebalances':
        return this.respond(waiter, 'describeRebalances', this.rebalances.of(call.groupId));
      default:
        return this.#callKind(call, waiter);
    }
  }

  #callKind(call: GroupCall | GroupResult, waiter: Waiter): void {
    const serve = groupKinds.find(({ calls }) => call.api in calls)?.calls[call.api];
    assert(serve !== undefined, 'groups: no kind of group serves this call');
    serve(this, call as never, waiter);
  }

  advance(now: Moment): void {
    this.now = now;
    this.deadlines.fireDue(now.monotonicMs);
  }

  postpone(ms: number): void {
    this.deadlines.postpone(ms);
  }

  topicsDeleted(topics: readonly DeletedTopic[], now: Moment): void {
    this.now = now;
    forgetTopics(this, topics);
  }

  /** The result of an append: 0 and the offset of its first record, or why it failed. */
  appended(id: number, code: number, baseOffset: number, now: Moment): void {
    const pending = this.#pending.get(id);
    const appended = pending ?? this.#timedOut.get(id);
    if (appended === undefined) return;
    const { records, producerId } = appended;
    this.now = now;
    // The loaded records precede this append, so they are committed too.
    if (code === 0) this.tailCommitted(now);
    this.#pending.delete(id);
    this.#timedOut.delete(id);
    this.offsets.decided(records);
    if (code === 0)
      for (const [index, record] of records.entries()) replay(this, record, baseOffset + index, producerId);
    else for (const record of records) revertFailedWrite(this, record);
    if (pending !== undefined) completeAppend(pending, code);
    else appended.outcome.settled?.(code);
  }

  /** Fails the callers of timed-out appends. The records still take effect if they commit later. */
  #failTimedOutAppends(): void {
    for (const [id, pending] of this.#pending) {
      if (pending.lateAtMs > this.now.monotonicMs) {
        this.deadlines.set(this.#appendDeadline, pending.lateAtMs);
        return;
      }
      this.#pending.delete(id);
      this.#timedOut.set(id, pending);
      completeAppend(pending, errorCode.REQUEST_TIMED_OUT);
    }
  }

  /** Fails all waiting requests with NOT_COORDINATOR when this node loses the partition's leadership. */
  unload(now: Moment): void {
    this.now = now;
    this.isServing = false;
    for (const group of this.groups.values()) {
      rejectAll(this, group, errorCode.NOT_COORDINATOR);
      respondToSyncs(this, group, errorCode.NOT_COORDINATOR);
    }
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    this.#timedOut.clear();
    for (const each of pending) completeAppend(each, errorCode.NOT_LEADER_OR_FOLLOWER);
  }

  respond<A extends GroupApi>(waiter: Waiter, _api: A, reply: GroupReplies[A]): void {
    this.#effects.push({ kind: 'response', waiter, reply });
  }

  append(records: readonly GroupRecord[], outcome: AppendOutcome, producer?: MachineProducer): void {
    if (!this.isServing) {
      outcome.failed(errorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    const id = this.#nextAppend;
    this.#nextAppend += 1;
    this.#trackAppend(id, { records, producerId: producer?.producerId ?? null, outcome });
    this.offsets.appendStarted(records);
    this.#effects.push({ kind: 'append', id, records, ...(producer === undefined ? {} : { producer }) });
  }

  send(message: GroupMessage): void {
    this.#effects.push({ kind: 'send', message });
  }

  #trackAppend(id: number, appended: Appended): void {
    const lateAtMs = this.now.monotonicMs + this.#commitTimeoutMs;
    this.#pending.set(id, { ...appended, lateAtMs, after: [] });
    if (this.#appendDeadline.atMs === Number.POSITIVE_INFINITY) this.deadlines.set(this.#appendDeadline, lateAtMs);
  }

  whenDecided(run: (errorCode: number) => void): void {
    // The newest append may have failed immediately while earlier ones are still in flight.
    const last = this.#pending.get(this.#nextAppend - 1) ?? [...this.#pending.values()].at(-1);
    if (last === undefined) run(this.#timedOut.size === 0 ? 0 : errorCode.REQUEST_TIMED_OUT);
    else last.after.push(run);
  }

  /** Checks a limited number of offsets at a time, so that it does not block other work. */
  #expire(): void {
    if (this.#toExpire.length === 0) this.#toExpire = [...this.groups.keys(), ...this.batched.keys()];
    expireOffsets(this, this.#toExpire, this.#kept);
    const isDone = this.#toExpire.length === 0;
    if (isDone) this.#kept.searchEnded(this);
    const delayMs = isDone ? this.config().retentionCheckIntervalMs : groupLimits.expiryPauseMs;
    this.deadlines.set(this.#expiry, this.now.monotonicMs + delayMs);
  }
}

function completeAppend({ outcome, after }: Pending, code: number): void {
  if (code === 0) outcome.committed();
  else outcome.failed(code);
  for (const run of after) run(code);
}
