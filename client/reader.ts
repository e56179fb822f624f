import { errorCode } from '#engine/protocol/errors.ts';
import { partitionName } from './call-leaders.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import { KafkaError, NoResponse } from './errors.ts';
import { type FetchSettings, RecordFetcher } from './fetcher.ts';
import { type CommittedOffset, GroupMember, type GroupSettings } from './group-member.ts';
import type { OffsetSpec } from './list-offsets.ts';
import type { ConsumerRecord } from './read-records.ts';
import { monotonicMs, sleep } from './timers.ts';

/** A RegExp, or any other object that tests names. */
export interface NamePattern {
  test(name: string): boolean;
}

export type TopicSubscription = readonly string[] | NamePattern;

export interface ReaderSettings extends Partial<FetchSettings>, Partial<GroupSettings> {
  /** All partitions of these topics, or, with `group`, the member's share of them. A pattern leaves out internal topics. */
  readonly topics?: TopicSubscription;
  /** A manual assignment, instead of `topics`. With `group`, reading starts at its committed offsets. */
  readonly partitions?: readonly AssignedPartition[];
  /** The default start position. With null, reads fail while a partition has no committed offset and no seek. */
  readonly from?: OffsetSpec | null;
  /** The auto-commit interval; null disables auto-commit. */
  readonly autoCommitMs?: number | null;
  /** Called when partitions are assigned or revoked. */
  readonly onAssigned?: (partitions: readonly TopicPartition[]) => void;
  readonly onRevoked?: (partitions: readonly TopicPartition[]) => void;
}

export interface PollOptions {
  /** The read returns no records if none arrive within this time. */
  readonly maxWaitMs?: number;
  readonly maxRecords?: number;
}

export interface ReaderPollOptions extends PollOptions {
  /**
   * The caller adds to the records of its last read, and has not processed those yet. The read then does not commit, and
   * returns no records instead of rejoining the group.
   */
  readonly isContinued?: boolean;
}

type AssignedPartition = TopicPartition & { readonly from?: number | OffsetSpec };

/** The defaults of Apache Kafka's consumer. */
const defaultFetch: FetchSettings = {
  isolation: 'read_uncommitted',
  outOfRange: 'latest',
  awaitsMissingPartitions: false,
  minBytes: 1,
  fetchWaitMs: 500,
  maxBytes: 50 * 1024 * 1024,
  partitionMaxBytes: 1024 * 1024,
};
const defaultGroup: Omit<GroupSettings, 'group'> = {
  instanceId: null,
  sessionTimeoutMs: 45_000,
  heartbeatMs: 3000,
  rebalanceTimeoutMs: 300_000,
  assignors: ['range', 'roundrobin'],
};
const defaultAutoCommitMs = 5000;
const defaultReadWaitMs = 1000;
const defaultMaxRecords = 500;
/** How often a group's leader looks for a subscribed topic that does not exist yet. */
export const missingTopicCheckMs = 1000;

/**
 * Reads records of topics or partitions, alone or as a member of a group.
 *
 *     await using reader = client.reader({ topics: ['orders'], group: 'billing' });
 *     for await (const record of reader) …
 *
 * Records count as processed at the next `read`, which is when offsets are committed and a member rejoins its group.
 * A member that does not read for `rebalanceTimeoutMs` leaves the group until it does.
 */
export class RecordReader implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  private readonly settings: ReaderSettings;
  private readonly fetcher: RecordFetcher;
  private readonly member: GroupMember | null;
  private readonly from: OffsetSpec | null;
  private preparing: Promise<void> | null = null;
  /** Undefined with a manual assignment. */
  private subscription: TopicSubscription | undefined;
  /** The subscription behind the current assignment, and its topics; null before the first. */
  private resolved: { readonly subscription: TopicSubscription; readonly topics: readonly string[] } | null = null;
  /** The assigned partitions whose start position the next read looks up. The fetcher has all others. */
  private readonly unpositioned = new Map<string, TopicPartition>();
  private refreshedAtMs = 0;
  /** When to look for a missing topic next; infinite during a lookup. */
  private topicCheckDueMs = 0;
  private committedAtMs = monotonicMs();
  private isClosed = false;

  /** Throws RangeError for settings that contradict each other. */
  constructor(cluster: KnownCluster, settings: ReaderSettings) {
    if ((settings.topics === undefined) === (settings.partitions === undefined)) {
      throw new RangeError('a reader needs either topics or partitions');
    }
    this.cluster = cluster;
    this.settings = settings;
    this.from = settings.from === undefined ? 'latest' : settings.from;
    this.subscription = settings.topics;
    this.fetcher = new RecordFetcher(cluster, { ...defaultFetch, ...settings });
    const { group } = settings;
    this.member = group === undefined ? null : new GroupMember(cluster, { ...defaultGroup, ...settings, group });
    if (this.member !== null) this.member.onEnded = () => this.fetcher.wake();
    this.setAssignment(settings.partitions ?? []);
  }

  /** The subscribed topics. Those of a pattern are known once a read has looked for them. */
  get subscribed(): readonly string[] {
    const { subscription = [] } = this;
    return 'test' in subscription ? (this.resolved?.topics ?? []) : subscription;
  }

  /** The current assignment. */
  get assigned(): TopicPartition[] {
    return [...this.fetcher.assigned, ...this.unpositioned.values()];
  }

  /** The next offset of each partition whose position is known. */
  get positions(): CommittedOffset[] {
    return this.fetcher.positions();
  }

  /** Returns records, ordered within each partition, or none on timeout. Throws KafkaError or NoResponse. */
  async read({
    maxWaitMs = defaultReadWaitMs,
    maxRecords = defaultMaxRecords,
    isContinued = false,
  }: ReaderPollOptions = {}): Promise<ConsumerRecord[]> {
    if (this.isClosed) throw new NoResponse('closed', 'the reader was closed');
    const endMs = monotonicMs() + maxWaitMs;
    this.member?.use();
    if (!isContinued) await this.autoCommit(this.settings.autoCommitMs ?? defaultAutoCommitMs);
    while (!this.isClosed) {
      if (isContinued && this.mustPrepare()) return [];
      if (!isContinued && !(await this.waitForAssignment(endMs))) return [];
      if (this.member?.awaitsTopic && monotonicMs() >= this.topicCheckDueMs) void this.lookForTopics(this.member);
      const records = this.fetcher.take(maxRecords);
      if (records.length > 0) return records;
      const remainingMs = Math.max(0, endMs - monotonicMs());
      await this.fetcher.more(this.member?.awaitsTopic ? Math.min(remainingMs, missingTopicCheckMs) : remainingMs);
      if (remainingMs === 0) return this.fetcher.take(maxRecords);
    }
    return [];
  }

  /** Yields records until the reader is closed. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord, void, void> {
    while (!this.isClosed) yield* await this.read({ maxRecords: 1 });
  }

  /** Changes a member's subscription. The assignment stays until the next read, which rejoins if the topics differ. */
  subscribe(subscription: TopicSubscription): void {
    if (this.member === null || this.subscription === undefined)
      throw new RangeError('only a subscribed member of a group can change its subscription');
    this.subscription = subscription;
  }

  /**
   * Changes a manual assignment. Partitions that stay keep their positions, and auto-commit saves those of the others.
   * Throws KafkaError or NoResponse if that commit fails, but the assignment has changed even then.
   */
  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.subscription !== undefined) throw new RangeError('a subscribed reader cannot be assigned partitions');
    const { positions } = this;
    this.setAssignment(partitions);
    await this.autoCommit(0, positions);
  }

  isAssigned(partition: TopicPartition): boolean {
    return this.fetcher.has(partition) || this.unpositioned.has(partitionName(partition));
  }

  /** Seeks in an assigned partition. */
  seek(partition: TopicPartition, from: number | OffsetSpec): void {
    const name = partitionName(partition);
    if (!this.isAssigned(partition)) throw new RangeError(`${name} is not read by this reader`);
    this.unpositioned.delete(name);
    this.fetcher.seek(partition, from);
  }

  /** Commits offsets for the group, by default the current positions. Throws KafkaError or NoResponse. */
  async commit(offsets: readonly CommittedOffset[] = this.positions): Promise<void> {
    if (this.member === null) throw new RangeError('a reader without a group has nothing to commit to');
    this.committedAtMs = monotonicMs();
    await this.member.commit(offsets);
  }

  /** Commits the positions if auto-commit is enabled, and leaves the group. */
  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    try {
      if (!this.cluster.signal.aborted) await this.autoCommit(0);
    } finally {
      this.notifyRevoked();
      await Promise.all([this.fetcher.close(), this.member?.close()]);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private notifyRevoked(): void {
    const { assigned } = this.fetcher;
    if (this.member !== null && assigned.length > 0) this.settings.onRevoked?.(assigned);
  }

  private async autoCommit(everyMs: number, offsets?: readonly CommittedOffset[]): Promise<void> {
    if (this.member === null || this.settings.autoCommitMs === null) return;
    if (monotonicMs() - this.committedAtMs < everyMs) return;
    this.committedAtMs = monotonicMs();
    await this.member.commit(offsets ?? this.positions, lostPartitionErrors);
  }

  /** Waits until `endMs` for the assignment, and returns whether it is ready. */
  private async waitForAssignment(endMs: number): Promise<boolean> {
    if (this.preparing === null && this.mustPrepare()) {
      this.preparing = this.prepare().finally(() => {
        this.preparing = null;
      });
      // This may fail after the read has timed out. The next read retries and reports the error.
      this.preparing.catch(() => undefined);
    }
    if (this.preparing === null) return true;
    const late = new AbortController();
    const waitMs = Math.max(0, endMs - monotonicMs());
    try {
      const timeout = sleep(waitMs, false, { signal: late.signal }).catch(() => false);
      if (!(await Promise.race([this.preparing.then(() => true), timeout]))) return false;
    } finally {
      late.abort();
    }
    // The preparation may have begun before the subscription or the assignment changed.
    const isCurrent = this.resolved?.subscription === this.subscription && this.unpositioned.size === 0;
    return isCurrent || this.waitForAssignment(endMs);
  }

  private mustPrepare(): boolean {
    return this.unpositioned.size > 0 || this.mustRefresh();
  }

  private mustRefresh(): boolean {
    if (this.subscription === undefined) return false;
    const isOld = monotonicMs() - this.refreshedAtMs > this.cluster.settings.metadataMaxAgeMs;
    return this.resolved?.subscription !== this.subscription || isOld || this.member?.mustJoin === true;
  }

  /** Runs beside the reads, because one that may not wait would otherwise never return the other topics' records. */
  private async lookForTopics(member: GroupMember): Promise<void> {
    this.topicCheckDueMs = Number.POSITIVE_INFINITY;
    // The assignment is still valid if this fails. The next lookup retries, and the periodic refresh reports errors.
    const isOutdated = await member.isOutdated().catch(() => false);
    this.topicCheckDueMs = monotonicMs() + missingTopicCheckMs;
    if (!isOutdated) return;
    this.refreshedAtMs = Number.NEGATIVE_INFINITY;
    this.fetcher.wake();
  }

  private async prepare(): Promise<void> {
    const { subscription } = this;
    let hasJoined = false;
    if (subscription !== undefined && this.mustRefresh()) {
      const topics = await this.findTopics(subscription);
      if (this.member === null) await this.addPartitions(topics);
      else hasJoined = await this.join(this.member, topics);
      this.resolved = { subscription, topics };
      this.refreshedAtMs = monotonicMs();
    }
    await this.findStartPositions();
    if (hasJoined) this.settings.onAssigned?.(this.assigned);
  }

  private setAssignment(partitions: readonly AssignedPartition[]): void {
    const names = new Set(partitions.map(partitionName));
    for (const each of this.assigned) {
      if (names.has(partitionName(each))) continue;
      this.unpositioned.delete(partitionName(each));
      this.fetcher.remove(each);
    }
    for (const each of partitions) if (!this.isAssigned(each)) this.add(each);
  }

  private add({ topic, partition, from }: AssignedPartition): void {
    if (from === undefined) this.unpositioned.set(partitionName({ topic, partition }), { topic, partition });
    else this.fetcher.seek({ topic, partition }, from);
  }

  private async findTopics(topics: TopicSubscription): Promise<readonly string[]> {
    if (!('test' in topics)) return topics;
    const all = await this.cluster.readMetadata(null);
    return all.topics.flatMap(({ name, isInternal }) =>
      name !== null && !isInternal && topics.test(name) ? [name] : [],
    );
  }

  /** Partitions added since the last check are read from the beginning. */
  private async addPartitions(topics: readonly string[]): Promise<void> {
    const known = new Set(this.assigned.map(partitionName));
    const start = this.resolved === null ? {} : { from: 'earliest' as const };
    const attempts = this.cluster.attempts();
    for (const name of topics) {
      for (;;) {
        try {
          for (const { partition } of (await this.cluster.topic(name)).partitions) {
            if (!known.has(partitionName({ topic: name, partition }))) this.add({ topic: name, partition, ...start });
          }
          break;
        } catch (error) {
          await attempts.backOffOrThrow(error, true);
        }
      }
    }
  }

  /** Returns whether the member had to join, and thus has a new assignment. */
  private async join(member: GroupMember, topics: readonly string[]): Promise<boolean> {
    const isSame = topics.toSorted().join() === this.resolved?.topics.toSorted().join() && !(await member.isOutdated());
    if (!isSame) member.endAssignment();
    if (!member.mustJoin) return false;
    await this.autoCommit(0);
    this.notifyRevoked();
    this.setAssignment([]);
    this.setAssignment(await member.join(topics));
    return true;
  }

  /** Partitions without an explicit position resume from the group's committed offsets. */
  private async findStartPositions(): Promise<void> {
    const open = [...this.unpositioned.values()];
    const committed = (await this.member?.committed(open)) ?? [];
    const offsets = new Map(committed.map((each) => [partitionName(each), each.offset]));
    const undecided: string[] = [];
    for (const each of open) {
      const name = partitionName(each);
      // A seek or a new assignment during the lookup takes precedence.
      if (this.unpositioned.get(name) !== each) continue;
      const from = offsets.get(name) ?? this.from;
      if (from === null) undecided.push(name);
      else this.seek(each, from);
    }
    if (undecided.length === 0) return;
    const reason = 'no offset is committed, and there is no reset policy';
    throw new KafkaError(errorCode.OFFSET_OUT_OF_RANGE, `partition ${undecided[0]}`, reason);
  }
}

/**
 * An auto-commit may fail with these errors: the partition was deleted, or was reassigned and its new owner resumes
 * from the last commit. Reporting them would keep the member from ever rejoining.
 */
const lostPartitionErrors: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.ILLEGAL_GENERATION,
  errorCode.REBALANCE_IN_PROGRESS,
  errorCode.FENCED_INSTANCE_ID,
]);
