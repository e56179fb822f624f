import { Fifo } from '#engine/base/fifo.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Attempts } from '../attempts.ts';
import type { KnownCluster, TopicPartition } from '../cluster.ts';
import type { ClientConnections } from '../connections.ts';
import { NoResponse } from '../errors.ts';
import type { PollOptions } from '../reader.ts';
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from '../timers.ts';
import { isRetriable } from '../with-retries.ts';
import type { LockedRecord, RecordLock } from './locked-records.ts';
import { type SharedPartition, ShareMember } from './member.ts';
import { type SessionOwner, type ShareFetchSettings, ShareSession, sharedPartitionKey } from './session.ts';

export interface ShareConsumerSettings extends Partial<ShareFetchSettings> {
  readonly group: string;
  readonly topics: readonly string[];
  /** Called when acknowledgements fail, which means that their records will be redelivered. */
  readonly onLost?: ((error: Error) => void) | undefined;
}

interface AssignedPartition extends SharedPartition {
  /** Null before the lookup and after an error. */
  leader: number | null;
  /** Whether a leader lookup or a backoff is in progress. */
  isBusy: boolean;
  /** The retry state since the last success. */
  attempts: Attempts | null;
}

interface CompletedFetch {
  readonly records: readonly LockedRecord[];
  readonly lock: RecordLock;
  taken: number;
}

/** The defaults of Apache Kafka's share consumer. */
const defaultShareFetch: ShareFetchSettings = {
  maxRecords: 500,
  acquireMode: 'batch_optimized',
  minBytes: 1,
  fetchWaitMs: 500,
  maxBytes: 50 * 1024 * 1024,
};
const defaultReadWaitMs = 1000;
/** The limit for timers and request fields. */
const maxInt32 = 2 ** 31 - 1;

/**
 * Reads topics as a queue, as one member of a share group (KIP-932).
 *
 *     await using consumer = client.shareConsumer({ topics: ['jobs'], group: 'workers' });
 *     for await (const record of consumer) record.accept();
 *
 * Records are fetched only during a read, because fetching starts their locks. Acknowledgements are piggybacked on the
 * next fetch, or sent alone if none follows. An unacknowledged record is redelivered when its lock expires.
 */
export class ShareConsumer implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  private readonly connections: ClientConnections;
  private readonly member: ShareMember;
  private readonly owner: SessionOwner & { readonly settings: ShareFetchSettings };
  private readonly sessions = new Map<number, ShareSession>();
  private partitions = new Map<string, AssignedPartition>();
  private readonly completedFetches = new Fifo<CompletedFetch>();
  private readonly waiters = new Set<() => void>();
  private readCount = 0;
  private commitCount = 0;
  private turn = 0;
  private isSendScheduled = false;
  /** The errors to throw from the next read and the next commit, respectively. */
  private failure: unknown = null;
  private acknowledgeError: unknown = null;
  private closing: Promise<void> | null = null;

  /** Throws RangeError for invalid settings. */
  constructor(cluster: KnownCluster, { group, topics, onLost, ...given }: ShareConsumerSettings) {
    const settings = { ...defaultShareFetch, ...given };
    if (group.trim() === '' || topics.length === 0) throw new RangeError('a share consumer needs a group and topics');
    if (!Number.isInteger(settings.maxRecords) || settings.maxRecords < 1 || settings.maxRecords > maxInt32) {
      throw new RangeError(`maxRecords must be a positive integer, not ${settings.maxRecords}`);
    }
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    this.member = new ShareMember(cluster, group, [...new Set(topics)], {
      assigned: (partitions) => this.assign(partitions),
      failed: (error) => this.fail(error),
    });
    this.owner = {
      groupId: group,
      memberId: this.member.id,
      settings,
      requestTimeoutMs: cluster.settings.requestTimeoutMs,
      connect: async (node) => this.connections.to(await cluster.addressOf(node)),
      hasWork: () => this.scheduleSend(),
      received: (records, lock) => {
        if (records.length > 0) this.completedFetches.push({ records, lock, taken: 0 });
      },
      refused: (partition, error) => void this.recover(partition as AssignedPartition, error),
      lost: (error) => {
        this.acknowledgeError ??= error;
        if (onLost !== undefined) queueMicrotask(() => onLost(error as Error));
      },
    };
  }

  /** The member's assignment, which may overlap with other members'. */
  get assigned(): TopicPartition[] {
    return Array.from(this.partitions.values(), ({ topic, partition }) => ({ topic, partition }));
  }

  /** Returns records acquired by this member, or none on timeout. Throws KafkaError or NoResponse. */
  async read({ maxWaitMs = defaultReadWaitMs, maxRecords = Infinity }: PollOptions = {}): Promise<LockedRecord[]> {
    if (this.closing !== null) throw new NoResponse('closed', 'the share consumer was closed');
    const endMs = monotonicMs() + maxWaitMs;
    this.readCount++;
    try {
      for (let isFirst = true; this.closing === null; isFirst = false) {
        const records = this.take(maxRecords);
        if (records.length > 0) return records;
        this.throwFailure();
        const remainingMs = endMs - monotonicMs();
        if (remainingMs <= 0 && !isFirst) break;
        this.member.start();
        this.advance();
        await this.waitForChange(remainingMs);
      }
      return [];
    } finally {
      this.readCount--;
    }
  }

  /** Yields records until the consumer is closed, skipping those whose locks have expired. */
  async *[Symbol.asyncIterator](): AsyncGenerator<LockedRecord, void, void> {
    while (this.closing === null) yield* await this.read({ maxRecords: 1 });
  }

  /** Waits for the responses to all acknowledgements. Throws the first acknowledgement error since the last commit. */
  async commit(): Promise<void> {
    this.commitCount++;
    try {
      this.advance();
      await Promise.all(Array.from(this.sessions.values(), (session) => this.flushAcknowledgements(session)));
    } finally {
      this.commitCount--;
    }
    this.throwAcknowledgeError();
  }

  /**
   * Sends pending acknowledgements, releases all other records and leaves the group. Throws if the acknowledgements
   * fail.
   */
  close(): Promise<void> {
    this.closing ??= this.leave();
    this.wake();
    return this.closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async leave(): Promise<void> {
    this.acknowledgeError = null;
    try {
      await Promise.all(Array.from(this.sessions.values(), (session) => session.close()));
    } finally {
      await Promise.all([this.member.close(), this.connections.close()]);
    }
    this.throwAcknowledgeError();
  }

  /** Unsent acknowledgements go out with the next request, so at most two requests are awaited. */
  private async flushAcknowledgements(session: ShareSession): Promise<void> {
    for (let requests = 0; requests < 2 && session.isUnsettled; requests++) {
      await (this.closing ?? session.request);
      this.advance();
    }
  }

  private throwFailure(): void {
    const { failure } = this;
    this.failure = null;
    if (failure !== null) throw failure;
  }

  private throwAcknowledgeError(): void {
    const { acknowledgeError } = this;
    this.acknowledgeError = null;
    if (acknowledgeError !== null) throw acknowledgeError;
  }

  private take(max: number): LockedRecord[] {
    const taken: LockedRecord[] = [];
    for (
      let next = this.completedFetches.first;
      next !== undefined && taken.length < max;
      next = this.completedFetches.first
    ) {
      const { records, lock } = next;
      if (!lock.isHeld()) next.taken = records.length;
      while (next.taken < records.length && taken.length < max) taken.push(records[next.taken++]!);
      if (next.taken === records.length) this.completedFetches.shift();
    }
    return taken;
  }

  private waitForChange(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.max(0, Math.min(waitMs, maxInt32)));
      this.waiters.add(wake);
    });
  }

  private wake(): void {
    for (const wake of [...this.waiters]) wake();
  }

  private fail(error: unknown): void {
    this.failure ??= error;
    this.wake();
  }

  private scheduleSend(): void {
    if (this.isSendScheduled) return;
    this.isSendScheduled = true;
    setImmediate(() => {
      this.isSendScheduled = false;
      this.advance();
    });
  }

  private assign(partitions: readonly SharedPartition[]): void {
    const before = this.partitions;
    this.partitions = new Map();
    for (const each of partitions) {
      const key = sharedPartitionKey(each);
      this.partitions.set(key, before.get(key) ?? { ...each, leader: null, isBusy: false, attempts: null });
    }
    this.wake();
  }

  /** Gives each idle session its next request. */
  private advance(): void {
    if (this.closing !== null) return;
    if (this.readCount > 0 && this.completedFetches.length === 0 && this.failure === null) this.fetch();
    for (const session of this.sessions.values()) {
      if (session.request === null && session.hasUnsent) this.trackRequest(session.acknowledge());
    }
  }

  /** With `record_limit`, leaders are fetched from one at a time, so that the limit is never exceeded. */
  private fetch(): void {
    for (const each of this.partitions.values()) if (each.leader === null && !each.isBusy) void this.findLeader(each);
    const { acquireMode, fetchWaitMs } = this.owner.settings;
    const located = [...this.partitions.values()].filter(({ leader }) => leader !== null);
    const leaders = [...Map.groupBy(located, ({ leader }) => leader!)];
    const isInTurn = acquireMode === 'record_limit' && leaders.length > 1;
    if (isInTurn && [...this.sessions.values()].some(({ isFetching }) => isFetching)) return;
    for (const [node, own] of isInTurn ? [leaders[this.turn % leaders.length]!] : leaders) {
      const session = this.sessions.get(node) ?? new ShareSession(node, this.owner);
      this.sessions.set(node, session);
      // A commit must not be delayed by a long-polling fetch.
      const mustAcknowledge = session.hasUnsent && (this.commitCount > 0 || !session.canPiggybackOn(own));
      if (session.request !== null || mustAcknowledge) continue;
      this.turn++;
      const fetched = session.fetch(own, isInTurn ? Math.ceil(fetchWaitMs / leaders.length) : fetchWaitMs);
      this.trackRequest(fetched, own);
    }
  }

  private trackRequest(request: Promise<void>, fetched: readonly AssignedPartition[] = []): void {
    void request.then(() => {
      for (const each of fetched) if (each.leader !== null) each.attempts = null;
      this.wake();
      if ([...this.sessions.values()].some(({ hasUnsent }) => hasUnsent)) this.scheduleSend();
    });
  }

  private async findLeader(partition: AssignedPartition): Promise<void> {
    partition.isBusy = true;
    try {
      partition.leader = await this.cluster.leaderOf(partition);
      partition.isBusy = false;
      this.wake();
    } catch (error) {
      await this.recover(partition, error);
    }
  }

  /** Backs off before retrying a partition. A deleted topic is not an error, because it will soon be unassigned. */
  private async recover(partition: AssignedPartition, error: unknown): Promise<void> {
    partition.leader = null;
    partition.isBusy = true;
    this.cluster.forgetTopic(partition.topic);
    partition.attempts ??= this.cluster.attempts(Number.POSITIVE_INFINITY);
    try {
      if (!isRetriable(error, [errorCode.CORRUPT_MESSAGE])) this.fail(error);
      await partition.attempts.another();
    } catch (closed) {
      this.fail(closed);
    }
    partition.isBusy = false;
    this.wake();
  }
}
