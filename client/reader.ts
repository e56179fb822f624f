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

export interface ReaderSettings extends Partial<FetchSettings>, Partial<GroupSettings> {
  /** All partitions of these topics, or, with `group`, the member's share of them. A pattern leaves out internal topics. */
  readonly topics?: readonly string[] | NamePattern;
  /** A manual assignment, instead of `topics`. With `group`, reading starts at its committed offsets. */
  readonly partitions?: readonly (TopicPartition & { readonly from?: number | OffsetSpec })[];
  /** The default start position. */
  readonly from?: OffsetSpec;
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

type StartPosition = TopicPartition & { readonly from: number | OffsetSpec };

/** The defaults of Apache Kafka's consumer. */
const defaultFetch: FetchSettings = {
  isolation: 'read_uncommitted',
  outOfRange: 'latest',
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
  private readonly from: OffsetSpec;
  private preparing: Promise<void> | null = null;
  /** The subscription behind the current assignment; null before the first. */
  private topics: readonly string[] | null = null;
  /** Seeks on manually assigned partitions before the first read. */
  private readonly pendingSeeks = new Map<string, number | OffsetSpec>();
  private refreshedAtMs = 0;
  private committedAtMs = monotonicMs();
  private isClosed = false;

  /** Throws RangeError for settings that contradict each other. */
  constructor(cluster: KnownCluster, settings: ReaderSettings) {
    if ((settings.topics === undefined) === (settings.partitions === undefined)) {
      throw new RangeError('a reader needs either topics or partitions');
    }
    this.cluster = cluster;
    this.settings = settings;
    this.from = settings.from ?? 'latest';
    this.fetcher = new RecordFetcher(cluster, { ...defaultFetch, ...settings });
    const { group } = settings;
    this.member = group === undefined ? null : new GroupMember(cluster, { ...defaultGroup, ...settings, group });
    if (this.member !== null) this.member.onEnded = () => this.fetcher.wake();
  }

  /** The current assignment. */
  get assigned(): TopicPartition[] {
    return this.fetcher.assigned;
  }

  /** The next offset of each partition whose position is known. */
  get positions(): CommittedOffset[] {
    return this.fetcher.positions();
  }

  /** Returns records, ordered within each partition, or none on timeout. Throws KafkaError or NoResponse. */
  async read({
    maxWaitMs = defaultReadWaitMs,
    maxRecords = defaultMaxRecords,
  }: PollOptions = {}): Promise<ConsumerRecord[]> {
    if (this.isClosed) throw new NoResponse('closed', 'the reader was closed');
    const endMs = monotonicMs() + maxWaitMs;
    this.member?.use();
    await this.autoCommit(this.settings.autoCommitMs ?? defaultAutoCommitMs);
    while (!this.isClosed) {
      if (!(await this.waitForAssignment(endMs))) return [];
      const records = this.fetcher.take(maxRecords);
      if (records.length > 0) return records;
      const remainingMs = Math.max(0, endMs - monotonicMs());
      await this.fetcher.more(remainingMs);
      if (remainingMs === 0) return this.fetcher.take(maxRecords);
    }
    return [];
  }

  /** Yields records until the reader is closed. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord, void, void> {
    while (!this.isClosed) yield* await this.read({ maxRecords: 1 });
  }

  /** Seeks in a partition that is assigned, or will be at the first read. */
  seek(partition: TopicPartition, from: number | OffsetSpec): void {
    const name = partitionName(partition);
    const isIn = (partitions: readonly TopicPartition[]): boolean =>
      partitions.some((each) => partitionName(each) === name);
    if (isIn(this.assigned)) this.fetcher.seek(partition, from);
    else if (this.topics === null && isIn(this.settings.partitions ?? [])) this.pendingSeeks.set(name, from);
    else throw new RangeError(`${name} is not read by this reader`);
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
    const { assigned } = this;
    if (this.member !== null && assigned.length > 0) this.settings.onRevoked?.(assigned);
  }

  private async autoCommit(everyMs: number): Promise<void> {
    if (this.member === null || this.settings.autoCommitMs === null) return;
    if (monotonicMs() - this.committedAtMs < everyMs) return;
    try {
      await this.commit();
    } catch (error) {
      // The partitions were reassigned, and their new owner resumes from the last commit.
      if (!(error instanceof KafkaError) || !staleGenerationErrors.has(error.code)) throw error;
    }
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
      return await Promise.race([this.preparing.then(() => true), timeout]);
    } finally {
      late.abort();
    }
  }

  private mustPrepare(): boolean {
    if (this.settings.partitions !== undefined) return this.topics === null;
    const isOld = monotonicMs() - this.refreshedAtMs > this.cluster.settings.metadataMaxAgeMs;
    return this.topics === null || isOld || this.member?.mustJoin === true;
  }

  private async prepare(): Promise<void> {
    const { partitions } = this.settings;
    if (partitions !== undefined) {
      const places = await this.startPositions(partitions);
      this.fetcher.assign(
        places.map((each) => ({ ...each, from: this.pendingSeeks.get(partitionName(each)) ?? each.from })),
      );
      this.topics = [];
      return;
    }
    const topics = await this.findTopics();
    if (this.member === null) await this.addPartitions(topics);
    else await this.join(this.member, topics);
    this.topics = topics;
    this.refreshedAtMs = monotonicMs();
  }

  private async findTopics(): Promise<readonly string[]> {
    const { topics } = this.settings;
    if (topics === undefined || !('test' in topics)) return topics!;
    const all = await this.cluster.readMetadata(null);
    return all.topics.flatMap(({ name, isInternal }) =>
      name !== null && !isInternal && topics.test(name) ? [name] : [],
    );
  }

  /** Partitions added since the last check are read from the beginning. */
  private async addPartitions(topics: readonly string[]): Promise<void> {
    const known = new Set(this.assigned.map(partitionName));
    const from = this.topics === null ? this.from : 'earliest';
    const attempts = this.cluster.attempts();
    for (const name of topics) {
      for (;;) {
        try {
          for (const { partition } of (await this.cluster.topic(name)).partitions) {
            if (!known.has(partitionName({ topic: name, partition })))
              this.fetcher.seek({ topic: name, partition }, from);
          }
          break;
        } catch (error) {
          await attempts.backOffOrThrow(error, true);
        }
      }
    }
  }

  private async join(member: GroupMember, topics: readonly string[]): Promise<void> {
    const isSame = this.topics !== null && topics.join() === this.topics.join() && !(await member.isOutdated());
    if (!isSame) member.endAssignment();
    if (!member.mustJoin) return;
    await this.autoCommit(0);
    this.notifyRevoked();
    this.fetcher.assign([]);
    const assigned = await member.join(topics);
    this.fetcher.assign(await this.startPositions(assigned));
    this.settings.onAssigned?.(assigned);
  }

  /** Partitions without an explicit position resume from the group's committed offsets. */
  private async startPositions(
    partitions: readonly (TopicPartition & { readonly from?: number | OffsetSpec })[],
  ): Promise<StartPosition[]> {
    const open = partitions.filter(({ from }) => from === undefined);
    const committed = (await this.member?.committed(open)) ?? [];
    const offsets = new Map(committed.map((each) => [partitionName(each), each.offset]));
    return partitions.map((each) => ({ ...each, from: each.from ?? offsets.get(partitionName(each)) ?? this.from }));
  }
}

const staleGenerationErrors: ReadonlySet<number> = new Set([
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.ILLEGAL_GENERATION,
  errorCode.REBALANCE_IN_PROGRESS,
  errorCode.FENCED_INSTANCE_ID,
]);
