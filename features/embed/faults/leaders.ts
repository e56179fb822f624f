/** Moves leaders and coordinators, through the public protocol. */
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { electLeaders } from '#client/elect-leaders.ts';
import { throwIfError } from '#client/errors.ts';
import { findCoordinator } from '#client/groups.ts';
import { alterReassignments } from '#client/reassignments.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';

const offsetsTopic = '__consumer_offsets';

/**
 * Makes `to`, or else the next in-sync replica, the preferred leader and elects it. Returns its id. Throws RangeError
 * or KafkaError.
 */
export async function moveLeader(client: Client, at: TopicPartition, to: number | undefined): Promise<number> {
  const name = `${at.topic}-${at.partition}`;
  const topic = await client.admin.findTopic(at.topic);
  if (topic === null) throw new RangeError(`topic: there is no topic ${at.topic}`);
  const state = topic.partitions[at.partition];
  if (state === undefined) throw new RangeError(`partition: there is no partition ${name}`);
  const { leader, replicas, inSyncReplicas } = state;
  const next = to ?? replicas.find((id) => id !== leader && inSyncReplicas.includes(id));
  if (next === undefined) {
    const advice = replicas.length === 1 ? '; use a cluster of several nodes' : '';
    throw new RangeError(`partition: ${name} has no other in-sync replica${advice}`);
  }
  if (!inSyncReplicas.includes(next)) throw new RangeError(`to: node ${next} is not in the ISR of ${name}`);
  const reordered = { ...at, replicas: [next, ...replicas.filter((id) => id !== next)] };
  const [refused] = await alterReassignments(client, [reordered], false);
  if (refused !== undefined) throw new Error(`the replicas of ${name} cannot be reordered: ${refused.text}`);
  for (const { code, text } of await electLeaders(client, 'PREFERRED', [at])) {
    if (code !== errorCode.ELECTION_NOT_NEEDED) throwIfError(code, `the election in ${name}`, text);
  }
  return next;
}

/** The partition whose leader coordinates the group. */
export async function coordinatorPartition(client: Client, group: string): Promise<TopicPartition> {
  // The first request creates the topic.
  await findCoordinator(client, group);
  const { partitions } = await client.admin.topic(offsetsTopic);
  return { topic: offsetsTopic, partition: partitionOfGroup(group, partitions.length) };
}
