import { assert } from '../../base/assert.ts';
import type { Timer } from '../../base/clock.ts';
import { Roster } from '../../base/roster.ts';
import { noShareCounts, type ShareCounts } from '../../metrics/share-activity.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type Acknowledgement, type AcquiredRange, type ShareOutcome, succeeded } from '../../protocol/share-calls.ts';
import type { ShareProgress } from '../../protocol/share-progress.ts';
import type { ShareKey, ShareStateClient, StateRead } from '../../protocol/share-state.ts';
import type { FetchWaiter } from '../../replica/partition/fetch-waiters.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { consumerError } from '../../replica/reading/evaluate-entry.ts';
import { findOffset } from '../../replica/reading/find-offset.ts';
import type { ShareSettings } from '../../share/partition/settings.ts';
import { SharePartition } from '../../share/partition/share-partition.ts';
import { recordState } from '../../share/partition/spans.ts';
import { DeadLetterSender, type SenderHost } from './dead-letters/sender.ts';
import { FetchQueue } from './fetch-queue.ts';
import type { ShareWatch } from './member-partitions.ts';
import type { ReadAheadPool } from './read-ahead.ts';
import { shareReadError } from './read-page.ts';
import { RecordDispatcher } from './record-dispatcher.ts';
import { coordinatorRetryMs, outcomeForMember, StoredState } from './stored-state.ts';
import type { FetchQueueEntry, FetchSource } from './waiting-fetch.ts';

/** The read-ahead is dropped after this long without a fetch. */
const keepsBytesMs = 5_000;
/**
 * After this long without a fetch the state is checked again: the group may have removed its members and changed its
 * offsets, although their share sessions remain.
 */
const trustsStateMs = 5_000;
/** How long fetches wait for a state check before they may return empty. */
const waitsForCheckMs = 1_000;
/** Members are dropped after this long without a fetch, since the shard with their sessions may have died. */
const keepsMembersMs = 5 * 60_000;

/** Indexed by acknowledge type. Gaps are not counted. */
const acknowledgementCounters = [null, 'shareAccepts', 'shareReleases', 'shareRejects', 'shareRenewals'] as const;

export const notLoaded: ShareOutcome = { errorCode: errorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null };

/** The services that a shard's share partitions have in common. */
export interface ShareHost extends SenderHost {
  readonly states: ShareStateClient;
  readonly aheads: ReadAheadPool;
  settingsOf(groupId: string): ShareSettings;
  count(what: keyof ShareCounts | 'shareFailedDeadLetterWrites', count: number): void;
  /** The share partition has ended and can be removed. */
  ended(share: SharePartitionLeader): void;
}

interface Loaded {
  readonly records: SharePartition;
  readonly state: StoredState;
  readonly dispatcher: RecordDispatcher;
  readonly letters: DeadLetterSender;
}

/**
 * One share partition while this node leads its partition. It connects the in-flight records with the waiting fetches,
 * the share coordinator and the timers.
 *
 *     loading -> opening -> serving -> ended
 *
 * It is loading while the state is read, and opening until the start offset is stored. It can end in any state.
 * Invariants:
 * - The state is loaded once; after a change of leader or a fenced write, a new object loads it again.
 * - Records are acquired only while it is serving and the stored state is known to be current.
 * - An acknowledgement succeeds only when the share coordinator has stored it.
 */
export class SharePartitionLeader implements FetchSource {
  readonly key: ShareKey;
  readonly partition: Partition;
  /** Counts since the last metrics report. */
  readonly counts = noShareCounts();
  private readonly host: ShareHost;
  private readonly queue = new FetchQueue();
  private readonly watches = new Roster<ShareWatch>();
  private readonly settings = (): ShareSettings => this.host.settingsOf(this.key.groupId);
  private readonly countAcknowledged = (type: number, count: number): void => {
    const counter = acknowledgementCounters[type];
    if (counter) this.host.count(counter, count);
  };
  private earlier: SharePartition | undefined;
  private loaded: Loaded | undefined;
  private waiter: FetchWaiter | undefined;
  private leaderEpoch = -1;
  private timer: Timer | undefined;
  private timerMs = Number.POSITIVE_INFINITY;
  private lastFetchMs: number;
  /** No record is handed out before the start offset is stored. */
  private isOpening = true;
  private isWorking = false;
  private hasWork = false;
  private outcome: ShareOutcome | undefined;

  /** `earlier`: the records of a predecessor that had no members left. */
  constructor(groupId: string, partition: Partition, host: ShareHost, earlier?: SharePartition) {
    this.key = { groupId, topicId: partition.identity.topicId, partition: partition.identity.partition };
    this.partition = partition;
    this.host = {
      ...host,
      count: (what, count) => {
        host.count(what, count);
        if (what !== 'shareFailedDeadLetterWrites') this.counts[what] += count;
      },
    };
    this.earlier = earlier;
    this.lastFetchMs = host.clock.monotonicMs();
  }

  start(): void {
    this.partition.whenOpen(() => {
      this.leaderEpoch = this.partition.leaderEpoch;
      if (!this.stillLeads()) return;
      this.waiter = this.partition.waiters.begin(() => this.work());
      this.load();
    });
  }

  get records(): SharePartition | undefined {
    return this.loaded?.records;
  }

  /** The share partition has no members and nothing in flight, so an administrator may change the group's offsets. */
  get isAbandoned(): boolean {
    const { loaded, queue } = this;
    if (queue.memberCount > 0 || loaded === undefined) return false;
    return loaded.state.isIdle && !loaded.letters.isSending && loaded.records.count(recordState.acquired) === 0;
  }

  /** The share partition is abandoned and has no memory-only state, so it can be dropped. */
  private get isEvictable(): boolean {
    const { records } = this;
    return this.isAbandoned && records!.count(recordState.paused) + records!.count(recordState.deadLetter) === 0;
  }

  /** A fetch includes this partition. The member joins even if other partitions fill the fetch before it gets here. */
  join(memberId: string, nowMs: number): void {
    this.lastFetchMs = nowMs;
    if (this.loaded !== undefined && !this.queue.has(memberId)) this.loaded.state.isInDoubt = true;
    this.queue.join(memberId);
  }

  /**
   * Returns false if the member's next fetch must visit the partition, because it has records or other pending work.
   */
  watchIfIdle(watch: ShareWatch, memberId: string): boolean {
    const { loaded } = this;
    if (loaded === undefined || this.outcome !== undefined || this.isOpening || !this.queue.has(memberId)) return false;
    if (loaded.state.isInDoubt || loaded.state.isFailing || loaded.records.nextOffset() < 0 || this.readableBytes() > 0)
      return false;
    this.watches.add(watch);
    return true;
  }

  unwatch(watch: ShareWatch): void {
    if (this.watches.delete(watch)) this.lastFetchMs = Math.max(this.lastFetchMs, watch.owner.lastUsedMs);
  }

  offer(entry: FetchQueueEntry): void {
    if (this.outcome !== undefined) {
      entry.fail(this.outcome);
      return;
    }
    this.queue.add(entry);
    this.work();
  }

  withdraw(entry: FetchQueueEntry): void {
    this.queue.remove(entry);
  }

  readableBytes(): number {
    return this.outcome === undefined ? (this.loaded?.dispatcher.readableBytes() ?? 0) : 0;
  }

  acknowledge(memberId: string, batches: readonly Acknowledgement[], done: (outcome: ShareOutcome) => void): void {
    const { loaded, host } = this;
    const outcome = loaded?.records.acknowledge(memberId, batches, host.clock.monotonicMs(), this.countAcknowledged);
    if (outcome === succeeded) loaded!.state.store(done);
    else done(outcome ?? notLoaded);
    this.work();
  }

  releaseUndelivered(memberId: string, acquired: readonly AcquiredRange[]): void {
    this.loaded?.records.releaseUndelivered(memberId, acquired);
    this.work();
  }

  leave(memberId: string, done: (outcome: ShareOutcome) => void): void {
    const { loaded } = this;
    this.queue.leave(memberId);
    loaded?.records.releaseAll(memberId, this.host.clock.monotonicMs());
    if (loaded === undefined) done(succeeded);
    else loaded.state.store(done);
    this.work();
  }

  progress(): ShareProgress | null {
    const { loaded } = this;
    if (loaded === undefined || this.isEvictable) return null;
    return { ...loaded.records.progress(), deadLetterProblem: loaded.letters.problem };
  }

  /** Called about once a second. It also notices changes of the configuration and of the log's start. */
  tick(nowMs: number): void {
    const { loaded, queue } = this;
    const idleMs = queue.entries.length + this.watches.size > 0 ? 0 : nowMs - this.lastFetchMs;
    if (idleMs > keepsMembersMs) queue.forgetMembers();
    if (idleMs > trustsStateMs && loaded !== undefined) loaded.state.isInDoubt = true;
    if (idleMs > keepsBytesMs) loaded?.dispatcher.ahead.clear();
    this.work();
    if (this.isEvictable) this.end(notLoaded);
  }

  /** Completes all waiting requests with `outcome`, and drops the acquisition locks. */
  end(outcome: ShareOutcome): void {
    if (this.outcome !== undefined) return;
    this.outcome = outcome;
    this.host.ended(this);
    this.waiter?.end();
    this.timer?.cancel();
    this.loaded?.dispatcher.close();
    this.loaded?.letters.close();
    this.loaded?.state.close(outcome);
    for (const entry of [...this.queue.entries]) entry.fail(outcome);
    this.watches.each((watch) => watch.fire());
  }

  /**
   * Locks survive an epoch bump by one, because the leader is still the same. After a larger step, another node may
   * have led in between.
   */
  private stillLeads(): boolean {
    const { partition } = this;
    const hasSkipped = partition.leaderEpoch > this.leaderEpoch + 1;
    const code =
      partition.readError(-1) || consumerError(partition) || (hasSkipped ? errorCode.NOT_LEADER_OR_FOLLOWER : 0);
    if (code !== 0) this.end({ errorCode: code, errorMessage: null });
    this.leaderEpoch = partition.leaderEpoch;
    return this.outcome === undefined;
  }

  private load(): void {
    const { states, clock } = this.host;
    states.read(this.key, this.leaderEpoch, (read) => {
      if (!this.stillLeads()) return;
      const outcome = read.errorCode === 0 ? succeeded : outcomeForMember(read);
      // Clients treat this error in a fetch response as fatal, so the fetches wait instead.
      const isAway = outcome.errorCode === errorCode.COORDINATOR_NOT_AVAILABLE;
      if (isAway && this.queue.memberCount > 0) this.timer = clock.schedule(coordinatorRetryMs, () => this.load());
      else if (isAway) this.end(notLoaded);
      else if (outcome !== succeeded) this.onRejected(outcome);
      else if (read.startOffset >= 0) this.begin(read, read.startOffset);
      else this.findStart((offset) => this.begin(read, offset));
    });
  }

  /**
   * Being fenced is normal, and is not logged as a warning: another node leads, or the offsets of the group were
   * changed.
   */
  private onRejected(outcome: ShareOutcome): void {
    const fields = { group: this.key.groupId, partition: this.partition.name, reason: outcome.errorMessage };
    const level = outcome.errorCode === errorCode.NOT_LEADER_OR_FOLLOWER ? 'debug' : 'warn';
    this.host.logger[level](fields, 'the share coordinator has refused the state of a share partition');
    this.end(outcome);
  }

  /** `share.auto.offset.reset` */
  private findStart(found: (offset: number) => void): void {
    const { partition } = this;
    const { log } = partition;
    const { reset } = this.settings();
    if (typeof reset !== 'number') {
      found(reset === 'earliest' ? log.logStartOffset : log.highWatermark);
      return;
    }
    findOffset(partition, Math.max(0, Math.floor(this.host.clock.wallMs() - reset)), 0, (first) => {
      if (!this.stillLeads()) return;
      const { highWatermark } = partition.log;
      if (typeof first === 'number') this.end({ errorCode: shareReadError(first), errorMessage: null });
      else found(first.offset < 0 ? highWatermark : Math.min(first.offset, highWatermark));
    });
  }

  private begin(first: StateRead, from: number): void {
    assert(this.loaded === undefined && this.outcome === undefined, 'share partition: only a loading one may open');
    const { host, key, partition, queue, settings } = this;
    const { clock, aheads } = host;
    const records = new SharePartition(from, settings);
    records.restore(first.stateBatches, clock.monotonicMs(), this.earlier);
    records.droppedCount = first.droppedCount ?? 0;
    this.earlier = undefined;
    // A start offset from share.auto.offset.reset is stored at once. Otherwise the next leader would choose a later
    // one, and skip records.
    if (first.startOffset < 0) records.hasChanges = true;
    const resume = (): void => this.work();
    const state = new StoredState({
      client: host.states,
      clock,
      key,
      first,
      records,
      written: resume,
      leaderEpoch: () => this.leaderEpoch,
      refused: (outcome) => this.onRejected(outcome),
    });
    const dispatcher = new RecordDispatcher({ partition, records, queue, aheads, clock, settings, resume });
    const letters = new DeadLetterSender({ groupId: key.groupId, partition, records, host, settings, resume });
    this.loaded = { records, state, dispatcher, letters };
    state.store(() => {
      this.isOpening = false;
      this.work(true);
    });
  }

  /** Makes progress after any event. If that causes another event, the loop runs again instead of recursing. */
  private work(settlesAll = false): void {
    this.hasWork = true;
    if (this.isWorking) return;
    this.isWorking = true;
    try {
      while (this.hasWork && (this.waiter === undefined || this.stillLeads())) {
        this.hasWork = false;
        this.step(settlesAll);
      }
    } finally {
      this.isWorking = false;
    }
  }

  private step(settlesAll: boolean): void {
    const { loaded, queue } = this;
    if (loaded === undefined || this.isOpening) {
      queue.settle(false);
      return;
    }
    const { records, state, dispatcher, letters } = loaded;
    // Every waiting fetch enters the queue before a record is handed out, so members keep their turns.
    if (this.watches.size > 0 && dispatcher.readableBytes() > 0) this.watches.each((watch) => watch.fire());
    const isCheckLate = state.isInDoubt && this.host.clock.monotonicMs() - state.checkingSinceMs > waitsForCheckMs;
    if (state.isFailing || isCheckLate) queue.settle(false);
    else if (state.isInDoubt && queue.entries.length > 0) state.check();
    else if (dispatcher.dispatch()) queue.settle(records.nextOffset() >= 0, settlesAll);
    if (this.outcome !== undefined) return;
    letters.send();
    state.store();
    if (records.nextDueMs < this.timerMs) this.wakeAt(records);
  }

  private wakeAt(records: SharePartition): void {
    const { clock, count } = this.host;
    this.timer?.cancel();
    this.timerMs = records.nextDueMs;
    this.timer = clock.schedule(Math.max(0, Math.ceil(this.timerMs - clock.monotonicMs())), () => {
      this.timerMs = Number.POSITIVE_INFINITY;
      count('shareLockTimeouts', records.expire(clock.monotonicMs()));
      this.work();
    });
  }
}
