import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { type AssignorName, assignors, type PartitionCounts } from './assignors.ts';
import type { KnownBroker } from './broker.ts';
import { byTopic } from './call-leaders.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import type { ClientConnections } from './connections.ts';
import { assignedPartitions, assignmentBytes, subscribedTopics, subscriptionBytes } from './consumer-protocol.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { clearTimeout, monotonicMs, setTimeout } from './timers.ts';

export interface GroupSettings {
  readonly group: string;
  /** Enables static membership (KIP-345): the member keeps its partitions if it returns within the session timeout. */
  readonly instanceId: string | null;
  /** The coordinator removes a member that sends no heartbeat for this long. */
  readonly sessionTimeoutMs: number;
  readonly heartbeatMs: number;
  /** How long a rebalance waits for the member to rejoin, and also the maximum poll interval. */
  readonly rebalanceTimeoutMs: number;
  /** In order of preference. All members must support a common assignor. */
  readonly assignors: readonly AssignorName[];
}

export interface CommittedOffset extends TopicPartition {
  readonly offset: number;
  /** Consumer-defined text stored with the offset. */
  readonly metadata?: string | undefined;
}

/** After these errors, the member rejoins as a new member. */
const memberResetErrors: ReadonlySet<number> = new Set([errorCode.UNKNOWN_MEMBER_ID, errorCode.ILLEGAL_GENERATION]);
/** The last version that uses topic names instead of IDs. */
const offsetsByName = 9;
const noGeneration = -1;

/** A group member that uses the classic protocol with eager rebalancing. */
export class GroupMember implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  /** A separate pool, because JoinGroup blocks until the other members join. */
  private readonly connections: ClientConnections;
  private readonly settings: GroupSettings;
  private memberId = '';
  private generation = noGeneration;
  private needsRejoin = true;
  private lastPollMs = 0;
  private heartbeatTimer: NodeJS.Timeout | null = null;
  /** The partition counts behind the current assignment. Null unless this member is the group leader. */
  private partitionCounts: PartitionCounts | null = null;
  /** Called when the assignment is revoked. `join` obtains the next one. */
  onEnded: () => void = () => {};

  constructor(cluster: KnownCluster, settings: GroupSettings) {
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    this.settings = settings;
  }

  get mustJoin(): boolean {
    return this.needsRejoin;
  }

  /** Whether this member, as leader, found that a subscribed topic did not exist. */
  get awaitsTopic(): boolean {
    return this.partitionCounts?.values().some((count) => count === 0) ?? false;
  }

  /** Records a poll. The member leaves the group after `rebalanceTimeoutMs` without one. */
  use(): void {
    this.lastPollMs = monotonicMs();
  }

  /** Joins the group and returns the assignment. Throws KafkaError or NoResponse. */
  async join(topics: readonly string[]): Promise<TopicPartition[]> {
    this.stopHeartbeats();
    const attempts = this.cluster.attempts(Number.POSITIVE_INFINITY);
    for (let restarts = 0; ; restarts++) {
      // Two restarts are normal: one to obtain the member ID, and one for a concurrent rebalance.
      if (restarts > 2) await attempts.another();
      try {
        const assignment = await this.joinOnce(topics);
        if (assignment === null) continue;
        this.needsRejoin = false;
        this.use();
        this.scheduleHeartbeat();
        return assignment;
      } catch (error) {
        this.cluster.invalidateCoordinator('group', this.settings.group);
        await attempts.backOffOrThrow(error, true);
      }
    }
  }

  /** Whether partitions were added or deleted since this member, as leader, computed the assignment. */
  async isOutdated(): Promise<boolean> {
    // A rejoin may replace the counts during the lookup.
    const before = this.partitionCounts;
    if (before === null) return false;
    const now = await this.countPartitions([...before.keys()]);
    return [...before].some(([topic, count]) => now.get(topic) !== count);
  }

  /** Revokes the assignment to trigger a rejoin, after the subscription or partition counts have changed. */
  endAssignment(): void {
    if (this.needsRejoin) return;
    this.needsRejoin = true;
    this.stopHeartbeats();
    this.onEnded();
  }

  /**
   * Throws KafkaError. ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID and REBALANCE_IN_PROGRESS mean that the partitions may
   * have been reassigned. A partition with one of the `tolerated` errors stays uncommitted.
   */
  async commit(offsets: readonly CommittedOffset[], tolerated?: ReadonlySet<number>): Promise<void> {
    if (offsets.length === 0) return;
    const topics = [...byTopic(offsets)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition: partitionIndex, offset, metadata = '' }) => {
        return { partitionIndex, committedOffset: BigInt(offset), committedMetadata: metadata };
      }),
    }));
    const request = { ...this.identity(), generationIdOrMemberEpoch: this.generation, topics };
    await this.callCoordinator(async (coordinator) => {
      const response = await coordinator.call(apiKey.OffsetCommit, request, { newestVersion: offsetsByName });
      for (const { name, partitions } of response.topics) {
        let partitionCount: number | undefined;
        for (const { partitionIndex, errorCode: code } of partitions) {
          if (tolerated?.has(code)) {
            if (code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
            // If the partition exists, the coordinator has not learned of it yet, and the commit is retried.
            partitionCount ??= await this.currentPartitionCount(name);
            if (partitionIndex >= partitionCount) continue;
          }
          throwIfError(code, `committing ${name}-${partitionIndex} for group ${this.settings.group}`);
        }
      }
    });
  }

  /** Offsets that the group has committed; partitions without one are left out. */
  async committed(partitions: readonly TopicPartition[]): Promise<CommittedOffset[]> {
    if (partitions.length === 0) return [];
    const { group } = this.settings;
    const topics = [...byTopic(partitions)].map(([name, own]) => {
      return { name, partitionIndexes: own.map(({ partition }) => partition) };
    });
    return this.callCoordinator(async (coordinator) => {
      const request = { groups: [{ groupId: group, topics }], requireStable: true };
      const [response] = (await coordinator.call(apiKey.OffsetFetch, request, { newestVersion: offsetsByName })).groups;
      throwIfError(response?.errorCode ?? errorCode.UNKNOWN_SERVER_ERROR, `offsets of group ${group}`);
      return response!.topics.flatMap(({ name: topic, partitions: own }) =>
        own.flatMap(({ partitionIndex: partition, committedOffset, errorCode: code }) => {
          throwIfError(code, `offset of ${topic}-${partition} for group ${group}`);
          return committedOffset < 0n ? [] : [{ topic, partition, offset: Number(committedOffset) }];
        }),
      );
    });
  }

  /**
   * Leaves the group, so that its partitions are reassigned immediately. Static members do not leave, as they may
   * return soon.
   */
  async close(): Promise<void> {
    this.stopHeartbeats();
    try {
      if (this.memberId !== '' && this.settings.instanceId === null) await this.leave();
    } finally {
      await this.connections.close();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async coordinator(): Promise<KnownBroker> {
    const node = await this.cluster.coordinatorOf('group', this.settings.group);
    return this.connections.to(await this.cluster.addressOf(node));
  }

  /** Sends a request to the coordinator, rediscovering it if it moves. */
  private async callCoordinator<T>(request: (coordinator: KnownBroker) => Promise<T>): Promise<T> {
    const attempts = this.cluster.attempts();
    for (;;) {
      try {
        return await request(await this.coordinator());
      } catch (error) {
        if (error instanceof KafkaError && error.code === errorCode.REBALANCE_IN_PROGRESS) throw error;
        this.cluster.invalidateCoordinator('group', this.settings.group);
        await attempts.backOffOrThrow(error, true);
      }
    }
  }

  private identity() {
    return { groupId: this.settings.group, memberId: this.memberId, groupInstanceId: this.settings.instanceId };
  }

  /** Returns null if the join should be retried immediately. */
  private async joinOnce(topics: readonly string[]): Promise<TopicPartition[] | null> {
    const { group, sessionTimeoutMs, rebalanceTimeoutMs } = this.settings;
    const metadata = subscriptionBytes(topics);
    const protocols = this.settings.assignors.map((name) => ({ name, metadata }));
    const coordinator = await this.coordinator();
    const request = { ...this.identity(), sessionTimeoutMs, rebalanceTimeoutMs, protocolType: 'consumer', protocols };
    const timeoutMs = rebalanceTimeoutMs + this.cluster.settings.requestTimeoutMs;
    const joined = await coordinator.call(apiKey.JoinGroup, request, { timeoutMs });
    if (joined.errorCode === errorCode.MEMBER_ID_REQUIRED) {
      this.memberId = joined.memberId;
      return null;
    }
    if (this.requiresRejoin(joined.errorCode)) return null;
    throwIfError(joined.errorCode, `joining group ${group}`);
    this.memberId = joined.memberId;
    this.generation = joined.generationId;
    const isLeader = joined.leader === joined.memberId && !joined.skipAssignment;
    this.partitionCounts = null;
    const synced = await coordinator.call(apiKey.SyncGroup, {
      ...this.identity(),
      generationId: joined.generationId,
      protocolType: 'consumer',
      protocolName: joined.protocolName,
      assignments: isLeader ? await this.assign(joined) : [],
    });
    if (this.requiresRejoin(synced.errorCode)) return null;
    throwIfError(synced.errorCode, `getting partitions of group ${group}`);
    return assignedPartitions(synced.assignment);
  }

  private requiresRejoin(code: number): boolean {
    if (memberResetErrors.has(code)) this.resetMembership();
    return memberResetErrors.has(code) || code === errorCode.REBALANCE_IN_PROGRESS;
  }

  private resetMembership(): void {
    this.memberId = '';
    this.generation = noGeneration;
  }

  /** Computes the assignment as group leader. */
  private async assign({ members, protocolName }: JoinGroupResponse) {
    const subscribers = members.map(({ memberId, groupInstanceId: instanceId, metadata }) => {
      return { memberId, instanceId, topics: subscribedTopics(metadata) };
    });
    this.partitionCounts = await this.countPartitions([...new Set(subscribers.flatMap(({ topics }) => topics))]);
    const assignment = assignors[protocolName as AssignorName](subscribers, this.partitionCounts);
    return [...assignment].map(([memberId, own]) => ({ memberId, assignment: assignmentBytes(own) }));
  }

  private async countPartitions(names: readonly string[]): Promise<PartitionCounts> {
    const { topics } = await this.cluster.readMetadata(names);
    const there = topics.filter(({ errorCode: code }) => code === errorCode.NONE);
    const counts = new Map(there.map(({ name, partitions }) => [name, partitions.length]));
    // Missing topics are counted too, or their creation would never be noticed.
    return new Map(names.map((name) => [name, counts.get(name) ?? 0]));
  }

  private async currentPartitionCount(topic: string): Promise<number> {
    this.cluster.forgetTopic(topic);
    try {
      return (await this.cluster.topic(topic)).partitions.length;
    } catch (error) {
      if (error instanceof KafkaError && error.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) return 0;
      throw error;
    }
  }

  private stopHeartbeats(): void {
    clearTimeout(this.heartbeatTimer ?? undefined);
    this.heartbeatTimer = null;
  }

  private scheduleHeartbeat(): void {
    const beat: NodeJS.Timeout = setTimeout(async () => {
      const shouldContinue = await this.heartbeat();
      // The member may have rejoined or closed during the heartbeat.
      if (this.heartbeatTimer !== beat) return;
      if (shouldContinue) this.scheduleHeartbeat();
      else this.endAssignment();
    }, this.settings.heartbeatMs);
    this.heartbeatTimer = beat;
  }

  /** Returns whether the assignment is still valid. An unresponsive coordinator is retried at the next heartbeat. */
  private async heartbeat(): Promise<boolean> {
    const { rebalanceTimeoutMs, group } = this.settings;
    try {
      if (monotonicMs() - this.lastPollMs > rebalanceTimeoutMs) {
        await this.leave();
        return false;
      }
      const coordinator = await this.coordinator();
      const response = await coordinator.call(apiKey.Heartbeat, { ...this.identity(), generationId: this.generation });
      if (this.requiresRejoin(response.errorCode)) return false;
      throwIfError(response.errorCode, `group ${group}`);
      return true;
    } catch (error) {
      this.cluster.invalidateCoordinator('group', group);
      // The next `join` reports permanent errors.
      return !(error instanceof KafkaError) || error.isRetriable;
    }
  }

  private async leave(): Promise<void> {
    const { group: groupId, instanceId: groupInstanceId } = this.settings;
    const memberId = this.memberId;
    this.resetMembership();
    const coordinator = await this.coordinator();
    await coordinator.call(apiKey.LeaveGroup, { groupId, members: [{ memberId, groupInstanceId }] });
  }
}
