/** Consumer protocol group members whose heartbeats are driven by the test. */

import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { ConsumerGroupHeartbeatRequest } from '#engine/protocol/generated/consumer-group-heartbeat-request.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import type { Init } from '#engine/protocol/types.ts';

/** Far below every session timeout. */
const keepAliveMs = 2000;

export interface Membership {
  readonly group: string;
  readonly memberId: string;
  readonly topics: readonly string[];
  /** A regular expression for further topics. */
  readonly pattern?: string;
  readonly instanceId?: string;
}

export class ConsumerMember {
  epoch = 0;
  /** The heartbeat interval that the coordinator requested. */
  intervalMs = 0;
  /** The partitions that the coordinator has assigned. */
  assigned: NonNullable<ConsumerGroupHeartbeatResponse['assignment']>['topicPartitions'] = [];
  private readonly client: Client;
  private readonly membership: Membership;
  private readonly timer: NodeJS.Timeout;

  private constructor(client: Client, membership: Membership) {
    this.client = client;
    this.membership = membership;
    // Errors surface in the test's next heartbeat.
    this.timer = setInterval(() => this.epoch > 0 && this.beat().catch(() => {}), keepAliveMs);
    this.timer.unref();
  }

  static async join(client: Client, membership: Membership): Promise<ConsumerMember> {
    const member = new ConsumerMember(client, membership);
    const { topics: subscribedTopicNames, pattern: subscribedTopicRegex = null } = membership;
    const subscription = { subscribedTopicNames, subscribedTopicRegex };
    await member.beat({ ...subscription, rebalanceTimeoutMs: 300_000, topicPartitions: [] });
    return member;
  }

  get partitionCount(): number {
    return this.assigned.reduce((count, { partitions }) => count + partitions.length, 0);
  }

  /** Reports that the member owns exactly its assigned partitions. */
  acknowledge(): Promise<void> {
    return this.beat({ topicPartitions: this.assigned });
  }

  async beat(more: Init<ConsumerGroupHeartbeatRequest> = {}): Promise<void> {
    const { group, memberId, instanceId = null } = this.membership;
    const request = { groupId: group, memberId, memberEpoch: this.epoch, instanceId, ...more };
    const response = await this.client.call(apiKey.ConsumerGroupHeartbeat, request, { coordinatorOf: { group } });
    throwIfError(response.errorCode, `heartbeat of ${memberId}`, response.errorMessage);
    this.epoch = response.memberEpoch;
    this.intervalMs = response.heartbeatIntervalMs;
    this.assigned = response.assignment?.topicPartitions ?? this.assigned;
  }

  /** Stops sending heartbeats. */
  stop(): void {
    clearInterval(this.timer);
  }

  async leave(): Promise<void> {
    this.stop();
    await this.beat({ memberEpoch: -1 });
  }
}

/** Sends heartbeats for all members until together they have `count` partitions, and each has at least one. */
export async function untilShared(members: readonly ConsumerMember[], count: number): Promise<void> {
  const isShared = (): boolean => {
    const counts = members.map(({ partitionCount }) => partitionCount);
    return counts.every((each) => each > 0) && counts.reduce((sum, each) => sum + each, 0) === count;
  };
  while (!isShared()) for (const member of members) await member.acknowledge();
  for (const member of members) await member.acknowledge();
}
