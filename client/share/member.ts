import { randomBytes } from 'node:crypto';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ShareGroupHeartbeatResponse } from '#engine/protocol/generated/share-group-heartbeat-response.js';
import type { KnownCluster, TopicPartition } from '../cluster.ts';
import { KafkaError, NoResponse, throwIfError } from '../errors.ts';
import { sleep } from '../timers.ts';

export interface SharedPartition extends TopicPartition {
  readonly topicId: string;
}

export interface MemberListener {
  assigned(partitions: readonly SharedPartition[]): void;
  /** Called when a permanent error stops the heartbeats. `start` restarts them. */
  failed(error: unknown): void;
}

const joinEpoch = 0;
const leaveEpoch = -1;
/** After these errors, the member rejoins with the same ID. */
const rejoinErrors: ReadonlySet<number> = new Set([errorCode.UNKNOWN_MEMBER_ID, errorCode.FENCED_MEMBER_EPOCH]);
/**
 * A new group gets its assignment shortly after the first heartbeat. Until then, the interval starts at this value and
 * doubles.
 */
const firstPauseMs = 50;

/** A share group member (KIP-932), which sends heartbeats and receives its assignment. */
export class ShareMember {
  readonly id = randomBytes(16).toString('base64url');
  private readonly cluster: KnownCluster;
  private readonly group: string;
  private readonly topics: readonly string[];
  private readonly listener: MemberListener;
  private readonly stop = new AbortController();
  private epoch = joinEpoch;
  /** After a failure, the subscription is resent, which makes the coordinator resend the assignment. */
  private isSubscriptionSynced = false;
  private hasPartitions = false;
  private mayBeMember = false;
  private heartbeatLoop: Promise<void> | null = null;

  constructor(cluster: KnownCluster, group: string, topics: readonly string[], listener: MemberListener) {
    this.cluster = cluster;
    this.group = group;
    this.topics = topics;
    this.listener = listener;
  }

  /** Joins the group, unless that is done or under way. */
  start(): void {
    this.heartbeatLoop ??= this.runHeartbeatLoop().catch((error: unknown) => {
      this.heartbeatLoop = null;
      this.listener.failed(error);
    });
  }

  /** Leaves the group. If the coordinator is unreachable, the session timeout removes the member. */
  async close(): Promise<void> {
    this.stop.abort();
    await this.heartbeatLoop;
    if (!this.mayBeMember || this.cluster.signal.aborted) return;
    try {
      await this.heartbeat(leaveEpoch, null);
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    }
  }

  private async runHeartbeatLoop(): Promise<void> {
    const signal = AbortSignal.any([this.stop.signal, this.cluster.signal]);
    const { retryBackoffMaxMs } = this.cluster.settings;
    for (let shortPauseMs = firstPauseMs; !signal.aborted; ) {
      let pauseMs: number;
      try {
        const intervalMs = await this.heartbeatOnce();
        pauseMs = this.hasPartitions ? intervalMs : Math.min(intervalMs, shortPauseMs);
      } catch (error) {
        this.isSubscriptionSynced = false;
        this.cluster.invalidateCoordinator('group', this.group);
        if (!this.cluster.attempts().canRetry(error, true)) throw error;
        pauseMs = Math.min(retryBackoffMaxMs, shortPauseMs);
      }
      shortPauseMs = this.isSubscriptionSynced && this.hasPartitions ? firstPauseMs : 2 * pauseMs || firstPauseMs;
      // The sleep rejects only on abort, which the loop checks.
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  /** Sends a heartbeat, and returns the coordinator's heartbeat interval. */
  private async heartbeatOnce(): Promise<number> {
    const response = await this.heartbeat(this.epoch, this.isSubscriptionSynced ? null : this.topics);
    if (rejoinErrors.has(response.errorCode) && this.epoch !== joinEpoch) {
      this.epoch = joinEpoch;
      this.isSubscriptionSynced = false;
      this.assign([]);
      return 0;
    }
    throwIfError(response.errorCode, `share group ${this.group}`, response.errorMessage);
    this.epoch = response.memberEpoch;
    this.mayBeMember = true;
    if (response.assignment !== null) {
      const named = response.assignment.topicPartitions.map(async ({ topicId, partitions }) => {
        const topic = await this.nameOf(topicId);
        return partitions.map((partition) => ({ topic, topicId, partition }));
      });
      this.assign((await Promise.all(named)).flat());
    }
    this.isSubscriptionSynced = true;
    return response.heartbeatIntervalMs;
  }

  private assign(partitions: readonly SharedPartition[]): void {
    this.hasPartitions = partitions.length > 0;
    this.listener.assigned(partitions);
  }

  /** Throws KafkaError (UNKNOWN_TOPIC_ID) if the topic's metadata has not propagated yet. */
  private async nameOf(topicId: string): Promise<string> {
    const find = () => this.topics.find((name) => this.cluster.lastKnown(name)?.id === topicId);
    if (find() === undefined) await this.cluster.readMetadata(this.topics);
    const name = find();
    if (name === undefined) throw new KafkaError(errorCode.UNKNOWN_TOPIC_ID, `topic ${topicId}`);
    return name;
  }

  private async heartbeat(memberEpoch: number, topics: readonly string[] | null): Promise<ShareGroupHeartbeatResponse> {
    const { cluster, group: groupId, id: memberId } = this;
    const node = await cluster.coordinatorOf('group', groupId);
    const coordinator = await cluster.connections.to(await cluster.addressOf(node));
    return coordinator.call(apiKey.ShareGroupHeartbeat, {
      groupId,
      memberId,
      memberEpoch,
      subscribedTopicNames: topics,
    });
  }
}
