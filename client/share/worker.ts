import { errorCode } from '#engine/protocol/errors.ts';
import type { KnownCluster } from '../cluster.ts';
import type { ClientConnections } from '../connections.ts';
import { KafkaError, NoResponse } from '../errors.ts';
import { clearInterval, monotonicMs, setImmediate, setInterval, waitAtMost } from '../timers.ts';
import { type PlannedFetch, planFetches, shortWaitMs } from './fetch-plan.ts';
import { HeldRecord, type RecordOutcome } from './held-record.ts';
import type { LockedRecord, RecordLock } from './locked-records.ts';
import { type SharedPartition, ShareMember } from './member.ts';
import { RunningRecords } from './running-records.ts';
import { type SessionOwner, ShareSession } from './session.ts';
import { WorkerPartitions } from './worker-partitions.ts';

export interface ShareWorkerSettings {
  readonly group: string;
  readonly topic: string;
  /** How many records are handled at a time. */
  readonly concurrency: number;
  /** Must not reject. */
  handle(held: HeldRecord): Promise<RecordOutcome>;
  /** The record may be delivered again, whatever its outcome was. */
  onLost(held: HeldRecord, error: unknown): void;
  /** A handler has run for so long that it may be hung. */
  onSlow(held: HeldRecord, runningMs: number): void;
  /** Fetches keep failing, and are still retried. Called once for each outage. */
  onOutage(error: unknown): void;
  /** Called after a fatal error, which stops fetching. */
  onFailure(error: unknown): void;
}

interface Leader {
  readonly node: number;
  readonly session: ShareSession;
  hasBacklog: boolean;
  lastFetchMs: number;
  /** The records that the fetch in flight has returned. */
  receivedCount: number;
}

const maxBytes = 50 * 1024 * 1024;
/** Even after the close timeout, the brokers get this long to store the last outcomes. */
const minLeaveMs = 2000;
/** A worker without free slots sends no fetches that would reveal a leader change, so it polls the metadata. */
const leaderCheckMs = 500;

/**
 * A share group member that runs a handler per record and renews the locks of running records. Invariant: the running
 * handlers plus the records that in-flight fetches may return never exceed `concurrency`.
 *
 * A suspect record runs alone, so that no record loses its last attempt to another's crash. If it arrives with other
 * records, it is released and fetched again once the running handlers finish.
 */
export class ShareWorker {
  private readonly settings: ShareWorkerSettings;
  private readonly cluster: KnownCluster;
  private readonly connections: ClientConnections;
  private readonly member: ShareMember;
  private readonly partitions: WorkerPartitions;
  private readonly leaders = new Map<number, Leader>();
  private readonly running: RunningRecords;
  /** The partitions whose next record is probably a suspect. */
  private readonly suspected = new Set<number>();
  private readonly timer: NodeJS.Timeout;
  private reservedSlots = 0;
  private nextLeaderCheckMs = 0;
  private isFetching = true;
  private isFetchingSuspect = false;
  private isLeaving = false;
  private isAdvanceScheduled = false;
  private whenDrained: (() => void) | undefined;

  constructor(cluster: KnownCluster, settings: ShareWorkerSettings) {
    const { group, topic } = settings;
    this.settings = settings;
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    const failed = (error: unknown): void => this.fail(error);
    const changed = (): void => this.scheduleAdvance();
    this.running = new RunningRecords({ handle: settings.handle, slow: settings.onSlow, changed });
    this.partitions = new WorkerPartitions(cluster, topic, { changed, failed, unavailable: settings.onOutage });
    const assigned = (partitions: readonly SharedPartition[]): void => this.partitions.assign(partitions);
    this.member = new ShareMember(cluster, group, [topic], { assigned, failed });
    this.member.start();
    this.timer = setInterval(() => this.tick(), shortWaitMs);
  }

  /**
   * Stops fetching, and leaves the group once the running handlers finish. Records still being handled after
   * `timeoutMs` are released without using up a delivery attempt.
   */
  async close(timeoutMs: number): Promise<void> {
    this.isFetching = false;
    this.partitions.close();
    const deadlineMs = monotonicMs() + timeoutMs;
    const drained = Promise.withResolvers<void>();
    this.whenDrained = drained.resolve;
    this.advance();
    await waitAtMost(drained.promise, timeoutMs);
    this.isLeaving = true;
    clearInterval(this.timer);
    const late = new NoResponse('closed', `the worker was closed, and the job did not finish within ${timeoutMs} ms`);
    for (const held of this.running.all) {
      held.releaseUncounted(monotonicMs());
      held.lose(late);
    }
    const left = Promise.all(Array.from(this.leaders.values(), ({ session }) => session.close())).finally(() =>
      this.member.close(),
    );
    await waitAtMost(left, Math.max(minLeaveMs, deadlineMs - monotonicMs())).finally(() => this.connections.close());
  }

  /** The clock of an embedded broker is about to jump ahead. */
  clockAdvanced(byMs: number): void {
    for (const held of this.running.all) held.clockAdvanced(byMs);
    this.tick();
  }

  private fail(error: unknown): void {
    if (!this.isFetching) return;
    this.isFetching = false;
    this.settings.onFailure(error);
  }

  private tick(): void {
    const nowMs = monotonicMs();
    this.running.renewLocks(nowMs);
    const [oldest] = this.running.all;
    if (oldest !== undefined && nowMs > Math.max(this.nextLeaderCheckMs, oldest.startedAtMs + leaderCheckMs))
      void this.checkLeaders();
    this.advance();
  }

  private async checkLeaders(): Promise<void> {
    const { topic } = this.settings;
    const before = [...this.running.all];
    this.nextLeaderCheckMs = Number.POSITIVE_INFINITY;
    // On failure, keep the cached leaders. The next lock renewal will reveal any change.
    await Promise.allSettled([this.cluster.readMetadata([topic])]);
    this.nextLeaderCheckMs = monotonicMs() + leaderCheckMs;
    for (const held of before) {
      const leader = this.cluster.lastKnown(topic)?.partitions[held.record.partition]?.leader ?? held.node;
      if (leader === held.node || !this.running.all.has(held)) continue;
      held.lose(
        new KafkaError(errorCode.NOT_LEADER_OR_FOLLOWER, `node ${held.node}`, 'the partition has a new leader'),
      );
    }
  }

  /** Handlers that finish together share a request. */
  private scheduleAdvance(): void {
    if (this.isAdvanceScheduled) return;
    this.isAdvanceScheduled = true;
    setImmediate(() => {
      this.isAdvanceScheduled = false;
      this.advance();
    });
  }

  /** Sends each idle session's next request. Acknowledgements are piggybacked on a fetch if it will return soon. */
  private advance(): void {
    if (this.isLeaving) return;
    const { running } = this;
    const nowMs = monotonicMs();
    if (this.isFetching && !this.isFetchingSuspect && !running.hasWaiting && !running.isExclusive(nowMs)) {
      if (this.suspected.size > 0) this.fetchSuspect(nowMs);
      else for (const fetch of this.plannedFetches(nowMs)) this.fetch(fetch);
    }
    for (const { session } of this.leaders.values()) {
      if (session.request === null && session.hasUnsent) void session.acknowledge().then(() => this.advance());
    }
    running.resume(this.isSettled, nowMs);
    if (running.all.size === 0 && this.reservedSlots === 0) this.whenDrained?.();
  }

  private get isSettled(): boolean {
    for (const { session } of this.leaders.values()) if (session.isUnsettled) return false;
    return true;
  }

  private get freeSlots(): number {
    return this.settings.concurrency - this.running.all.size - this.reservedSlots;
  }

  /** Fetches a single record, once a crash can no longer affect other records. */
  private fetchSuspect(nowMs: number): void {
    if (this.reservedSlots > 0 || this.freeSlots === 0 || !this.isSettled || !this.running.isDrained(nowMs)) return;
    const [index] = this.suspected;
    this.suspected.delete(index!);
    for (const [node, own] of this.partitions.byLeader) {
      const wanted = own.filter(({ partition }) => partition === index);
      if (wanted.length === 0) continue;
      this.isFetchingSuspect = true;
      this.fetch({ node, maxRecords: 1, maxWaitMs: 0 }, wanted);
    }
  }

  private plannedFetches(nowMs: number): PlannedFetch[] {
    const states = Array.from(this.partitions.byLeader, ([node, own]) => {
      const { session, hasBacklog, lastFetchMs } = this.leaderOf(node);
      const isFree = session.request === null && (!session.hasUnsent || session.canPiggybackOn(own));
      return { node, isFree, hasBacklog, lastFetchMs };
    });
    return planFetches(states, { freeSlots: this.freeSlots, isRunning: this.running.all.size > 0, nowMs });
  }

  private fetch({ node, maxRecords, maxWaitMs }: PlannedFetch, partitions = this.partitions.byLeader.get(node)!): void {
    const leader = this.leaderOf(node);
    leader.receivedCount = 0;
    leader.lastFetchMs = monotonicMs();
    this.reservedSlots += maxRecords;
    void leader.session.fetch(partitions, maxWaitMs, maxRecords).then(() => {
      this.reservedSlots -= maxRecords;
      this.isFetchingSuspect = false;
      leader.hasBacklog = leader.receivedCount >= maxRecords;
      this.partitions.fetched(partitions);
      this.scheduleAdvance();
    });
  }

  private leaderOf(node: number): Leader {
    let leader = this.leaders.get(node);
    if (leader === undefined) {
      const session = new ShareSession(node, this.ownerFor(node));
      leader = { node, session, hasBacklog: false, lastFetchMs: Number.NEGATIVE_INFINITY, receivedCount: 0 };
      this.leaders.set(node, leader);
    }
    return leader;
  }

  private ownerFor(node: number): SessionOwner {
    const { cluster, settings } = this;
    return {
      groupId: settings.group,
      memberId: this.member.id,
      markSuspects: true,
      settings: { maxRecords: settings.concurrency, acquireMode: 'record_limit', minBytes: 1, maxBytes },
      requestTimeoutMs: cluster.settings.requestTimeoutMs,
      connect: async (id) => this.connections.to(await cluster.addressOf(id)),
      hasWork: () => this.scheduleAdvance(),
      received: (records, lock) => this.run(node, records, lock),
      refused: (partition, error) => {
        this.partitions.refused(partition, error);
        if (error instanceof KafkaError && error.code === errorCode.NOT_LEADER_OR_FOLLOWER) {
          this.loseLocks(node, error, partition.partition);
        }
      },
      ended: (error) => this.loseLocks(node, error),
    };
  }

  private loseLocks(node: number, error: unknown, partition?: number): void {
    for (const held of this.running.all) {
      if (held.node === node && (partition ?? held.record.partition) === held.record.partition) held.lose(error);
    }
  }

  private run(node: number, records: readonly LockedRecord[], lock: RecordLock): void {
    this.leaderOf(node).receivedCount += records.length;
    this.loseRedelivered(records);
    for (const record of records) {
      const held = new HeldRecord(record, lock, node, this.settings.onLost);
      if (record.isSuspect) this.suspected.add(record.partition);
      if (this.isLeaving || (record.isSuspect && !this.isFetchingSuspect)) {
        held.releaseUncounted(monotonicMs());
        this.running.pause(monotonicMs());
      } else this.running.add(held);
    }
  }

  /** If a record is redelivered while its handler is still running, its earlier lock has been lost. */
  private loseRedelivered(records: readonly LockedRecord[]): void {
    const again = records.filter(({ deliveryCount }) => deliveryCount > 1);
    if (again.length === 0) return;
    const offsets = new Set(again.map(({ offset }) => offset));
    for (const held of this.running.all) {
      const { partition, offset } = held.record;
      if (partition !== again[0]!.partition || !offsets.has(offset)) continue;
      held.lose(new KafkaError(errorCode.INVALID_RECORD_STATE, `offset ${offset}`, 'its lock has expired'));
    }
  }
}
