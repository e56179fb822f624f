import { apiKey } from '../engine/protocol/api-table.ts';
import { errorCode } from '../engine/protocol/errors.ts';
import type { JoinGroupResponse } from '../engine/protocol/generated/join-group-response.js';
import { byTopic } from './ask-leaders.ts';
import { type AssignorName, assignors, type PartitionCounts } from './assignors.ts';
import type { KnownBroker } from './broker.ts';
import type { KnownCluster, TopicPartition } from './cluster.ts';
import type { ClientConnections } from './connections.ts';
import { assignedPartitions, assignmentBytes, subscribedTopics, subscriptionBytes } from './consumer-protocol.ts';
import { KafkaError, throwIfError } from './errors.ts';
import { clearTimeout, monotonicMs, setTimeout } from './timers.ts';

export interface GroupSettings {
  readonly group: string;
  /** Makes the member a static one (KIP-345): it keeps its partitions while it is away for less than the session. */
  readonly instanceId: string | null;
  /** The coordinator removes a member that it has not heard of for so long. */
  readonly sessionTimeoutMs: number;
  readonly heartbeatMs: number;
  /** How long the others wait for a member to join again; also how long it may stay without reading. */
  readonly rebalanceTimeoutMs: number;
  /** In order of preference. All members must know one of them. */
  readonly assignors: readonly AssignorName[];
}

export interface CommittedOffset extends TopicPartition {
  readonly offset: number;
  /** A note of the consumer, which the group keeps beside the offset. */
  readonly metadata?: string | undefined;
}

/** The member has lost its place, and joins as a new one. */
const memberIsGone: ReadonlySet<number> = new Set([errorCode.UNKNOWN_MEMBER_ID, errorCode.ILLEGAL_GENERATION]);
/** In this version topics are still named, not numbered. */
const offsetsByName = 9;
const noGeneration = -1;

/** One member of a group under the classic protocol. Every rebalance takes all partitions back first. */
export class GroupMember implements AsyncDisposable {
  private readonly cluster: KnownCluster;
  /** JoinGroup waits at the coordinator for the other members. */
  private readonly connections: ClientConnections;
  private readonly settings: GroupSettings;
  private memberId = '';
  private generation = noGeneration;
  private isToJoin = true;
  private usedAtMs = 0;
  private beat: NodeJS.Timeout | null = null;
  /** What this member assigned by, as the leader; null for any other. */
  private counts: PartitionCounts | null = null;
  /** Called when the assignment has ended: `join` gives the next one. */
  onEnded: () => void = () => {};

  constructor(cluster: KnownCluster, settings: GroupSettings) {
    this.cluster = cluster;
    this.connections = cluster.openConnections();
    this.settings = settings;
  }

  get mustJoin(): boolean {
    return this.isToJoin;
  }

  /** Tells that the member's owner is alive: without this for `rebalanceTimeoutMs` the member leaves the group. */
  use(): void {
    this.usedAtMs = monotonicMs();
  }

  /** Joins the group and returns the partitions that the member has now. Throws KafkaError, NoResponse. */
  async join(topics: readonly string[]): Promise<TopicPartition[]> {
    this.stopBeats();
    const attempts = this.cluster.attempts(Number.POSITIVE_INFINITY);
    for (let restarts = 0; ; restarts++) {
      // The first two are usual: one brings the member's id, and another rebalance may have begun.
      if (restarts > 2) await attempts.another();
      try {
        const assignment = await this.joinOnce(topics);
        if (assignment === null) continue;
        this.isToJoin = false;
        this.use();
        this.scheduleBeat();
        return assignment;
      } catch (error) {
        this.cluster.forgetCoordinator('group', this.settings.group);
        await attempts.anotherAfter(error, true);
      }
    }
  }

  /** Whether the assignment that this member made as the leader lacks partitions that there are now. */
  async isOutdated(): Promise<boolean> {
    if (this.counts === null) return false;
    const now = await this.countPartitions([...this.counts.keys()]);
    return [...this.counts].some(([topic, count]) => now.get(topic) !== count);
  }

  /** Ends the assignment, so that the member joins again: its topics are others now, or they have other partitions. */
  endAssignment(): void {
    if (this.isToJoin) return;
    this.isToJoin = true;
    this.stopBeats();
    this.onEnded();
  }

  /** Throws KafkaError, where the partitions may be another member's too: ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID, REBALANCE_IN_PROGRESS. */
  async commit(offsets: readonly CommittedOffset[]): Promise<void> {
    if (offsets.length === 0) return;
    const topics = [...byTopic(offsets)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition: partitionIndex, offset, metadata = '' }) => {
        return { partitionIndex, committedOffset: BigInt(offset), committedMetadata: metadata };
      }),
    }));
    const request = { ...this.identity(), generationIdOrMemberEpoch: this.generation, topics };
    await this.ask(async (coordinator) => {
      const response = await coordinator.call(apiKey.OffsetCommit, request, { newestVersion: offsetsByName });
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, errorCode: code } of partitions) {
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
    return this.ask(async (coordinator) => {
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

  /** Leaves the group, so that others have the partitions at once. Static members stay: they may be back soon. */
  async close(): Promise<void> {
    this.stopBeats();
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

  /** Finds the coordinator again while it moves. */
  private async ask<T>(request: (coordinator: KnownBroker) => Promise<T>): Promise<T> {
    const attempts = this.cluster.attempts();
    for (;;) {
      try {
        return await request(await this.coordinator());
      } catch (error) {
        if (error instanceof KafkaError && error.code === errorCode.REBALANCE_IN_PROGRESS) throw error;
        this.cluster.forgetCoordinator('group', this.settings.group);
        await attempts.anotherAfter(error, true);
      }
    }
  }

  private identity() {
    return { groupId: this.settings.group, memberId: this.memberId, groupInstanceId: this.settings.instanceId };
  }

  /** Null: to be tried again at once. */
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
    if (this.mustStartOver(joined.errorCode)) return null;
    throwIfError(joined.errorCode, `joining group ${group}`);
    this.memberId = joined.memberId;
    this.generation = joined.generationId;
    const isLeader = joined.leader === joined.memberId && !joined.skipAssignment;
    this.counts = null;
    const synced = await coordinator.call(apiKey.SyncGroup, {
      ...this.identity(),
      generationId: joined.generationId,
      protocolType: 'consumer',
      protocolName: joined.protocolName,
      assignments: isLeader ? await this.assign(joined) : [],
    });
    if (this.mustStartOver(synced.errorCode)) return null;
    throwIfError(synced.errorCode, `getting partitions of group ${group}`);
    return assignedPartitions(synced.assignment);
  }

  private mustStartOver(code: number): boolean {
    if (memberIsGone.has(code)) this.forgetMember();
    return memberIsGone.has(code) || code === errorCode.REBALANCE_IN_PROGRESS;
  }

  private forgetMember(): void {
    this.memberId = '';
    this.generation = noGeneration;
  }

  /** As the leader: who gets what. */
  private async assign({ members, protocolName }: JoinGroupResponse) {
    const subscribers = members.map(({ memberId, groupInstanceId: instanceId, metadata }) => {
      return { memberId, instanceId, topics: subscribedTopics(metadata) };
    });
    this.counts = await this.countPartitions([...new Set(subscribers.flatMap(({ topics }) => topics))]);
    const assignment = assignors[protocolName as AssignorName](subscribers, this.counts);
    return [...assignment].map(([memberId, own]) => ({ memberId, assignment: assignmentBytes(own) }));
  }

  private async countPartitions(names: readonly string[]): Promise<PartitionCounts> {
    const { topics } = await this.cluster.readMetadata(names);
    const there = topics.filter(({ errorCode: code }) => code === errorCode.NONE);
    return new Map(there.map(({ name, partitions }) => [name ?? '', partitions.length]));
  }

  private stopBeats(): void {
    clearTimeout(this.beat ?? undefined);
    this.beat = null;
  }

  private scheduleBeat(): void {
    const beat: NodeJS.Timeout = setTimeout(async () => {
      const goesOn = await this.heartbeat();
      // Otherwise the member has joined again or was closed meanwhile.
      if (this.beat !== beat) return;
      if (goesOn) this.scheduleBeat();
      else this.endAssignment();
    }, this.settings.heartbeatMs);
    this.beat = beat;
  }

  /** Whether the assignment still holds. A coordinator that does not respond is asked again with the next beat. */
  private async heartbeat(): Promise<boolean> {
    const { rebalanceTimeoutMs, group } = this.settings;
    try {
      if (monotonicMs() - this.usedAtMs > rebalanceTimeoutMs) {
        await this.leave();
        return false;
      }
      const coordinator = await this.coordinator();
      const response = await coordinator.call(apiKey.Heartbeat, { ...this.identity(), generationId: this.generation });
      if (this.mustStartOver(response.errorCode)) return false;
      throwIfError(response.errorCode, `group ${group}`);
      return true;
    } catch (error) {
      this.cluster.forgetCoordinator('group', group);
      // What does not pass is told by the next `join`.
      return !(error instanceof KafkaError) || error.isRetriable;
    }
  }

  private async leave(): Promise<void> {
    const { group: groupId, instanceId: groupInstanceId } = this.settings;
    const memberId = this.memberId;
    this.forgetMember();
    const coordinator = await this.coordinator();
    await coordinator.call(apiKey.LeaveGroup, { groupId, members: [{ memberId, groupInstanceId }] });
  }
}
