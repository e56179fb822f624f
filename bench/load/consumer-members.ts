/** Group members that use the consumer protocol (KIP-848) and heartbeat like the Java consumer. */

import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import { pause } from '#features/common/pause.ts';
import type { TestConnection } from '#test/support/clients/test-connection.ts';
import { connectAll } from './group-client.ts';
import type { Topic } from './topic.ts';
import { waitTimeoutMs } from './waiting.ts';

const consumerGroupHeartbeat = { key: 68, version: 1 };

interface Member {
  readonly memberId: string;
  epoch: number;
  partitions: readonly number[];
}

/**
 * Joins all members at once, and returns the milliseconds until each has its share of the topic. The partition count
 * must be a multiple of the group size.
 */
export async function balancedAfterMs(
  port: number,
  topic: Topic,
  groupIds: readonly string[],
  count: number,
): Promise<number> {
  const clients = await connectAll(port, groupIds.length);
  const startedMs = performance.now();
  try {
    const ends = groupIds.map((groupId, index) => untilBalanced(clients[index]!, topic, groupId, count));
    return Math.max(...(await Promise.all(ends))) - startedMs;
  } finally {
    for (const client of clients) client.close();
  }
}

/** The members of a group can share a connection, because no response depends on another request. */
async function untilBalanced(client: TestConnection, topic: Topic, groupId: string, count: number): Promise<number> {
  const share = topic.partitions / count;
  const members = Array.from({ length: count }, (): Member => {
    return { memberId: crypto.randomUUID(), epoch: 0, partitions: [] };
  });
  const endMs = performance.now() + waitTimeoutMs;
  let balancedMs = Number.NaN;
  const run = async (member: Member): Promise<void> => {
    while (Number.isNaN(balancedMs)) {
      if (performance.now() > endMs) throw new Error(`${groupId} is not balanced after ${waitTimeoutMs} ms`);
      const { heartbeatIntervalMs, isChanged } = await heartbeat(client, topic, groupId, member);
      const epochs = new Set(members.map(({ epoch }) => epoch));
      if (epochs.size === 1 && members.every(({ partitions }) => partitions.length === share)) {
        balancedMs = performance.now();
      }
      // A member whose assignment has changed acknowledges it immediately.
      if (!isChanged) await Promise.race([pause(heartbeatIntervalMs), isOver]);
    }
    end();
  };
  let end = (): void => {};
  const isOver = new Promise<void>((resolve) => {
    end = resolve;
  });
  await Promise.all(members.map(run));
  return balancedMs;
}

async function heartbeat(client: TestConnection, topic: Topic, groupId: string, member: Member) {
  const { memberId, epoch, partitions } = member;
  const owned = partitions.length === 0 ? [] : [{ topicId: topic.id, partitions }];
  const response = await client.call<ConsumerGroupHeartbeatResponse>(
    consumerGroupHeartbeat.key,
    consumerGroupHeartbeat.version,
    {
      groupId,
      memberId,
      memberEpoch: epoch,
      topicPartitions: owned,
      ...(epoch === 0 ? { rebalanceTimeoutMs: 300_000, subscribedTopicNames: [topic.name] } : {}),
    },
  );
  if (response.errorCode !== 0) throw new Error(`a heartbeat of ${groupId}: error ${response.errorCode}`);
  const { memberEpoch, heartbeatIntervalMs, assignment } = response;
  member.epoch = memberEpoch;
  if (assignment !== null) member.partitions = assignment.topicPartitions.flatMap((each) => each.partitions).sort();
  return { heartbeatIntervalMs, isChanged: member.partitions.join() !== partitions.join() };
}
