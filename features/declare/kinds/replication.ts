/** Changes the replication factor of existing topics. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { type PlacementState, resizeReplicas } from '#engine/base/resize-replicas.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readDisks } from '../../balance/survey.ts';
import { CommandError } from '../../common/command-error.ts';
import { countText } from '../../common/text/count-text.ts';
import { type Difference, type PlanContext, type Step, splitIntoRequests } from '../steps.ts';
import type { SettingsByName } from './configs.ts';

/** For partitions being reassigned, substitutes the target replicas. */
export async function withTargetReplicas(client: Client, topics: readonly KnownTopic[]): Promise<KnownTopic[]> {
  const moves = await listReassignments(client);
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((each) => {
      const move = moves.get(partitionName({ topic: topic.name, partition: each.partition }));
      return move ? { ...each, replicas: move.replicas.filter((id) => !move.removing.includes(id)) } : each;
    }),
  }));
}

export async function replicationSteps(
  { client, declared }: PlanContext,
  present: readonly KnownTopic[],
  settings: SettingsByName,
): Promise<Step[]> {
  const differs = ({ name, partitions }: KnownTopic): boolean => {
    const count = declared.topics.get(name)!.replication;
    return count !== undefined && partitions.some(({ replicas }) => replicas.length !== count);
  };
  if (!present.some(differs)) return [];
  const brokers = await readBrokers(client);
  const topics = (await withTargetReplicas(client, present)).filter(differs);
  return topics.map((topic, at) => {
    const count = declared.topics.get(topic.name)!.replication!;
    const moves = movesOf(topic, count, brokers);
    const minInSync = Number(settings.get(topic.name)!.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1);
    const change = changeOf(topic, count);
    const risk =
      count === 1 ? 'a single copy of its records' : `fewer replicas than its min.insync.replicas of ${minInSync}`;
    return {
      changes: [change],
      needsLease: true,
      ...(change.isIrreversible &&
        count < Math.max(2, minInSync) && { question: `Leave topic ${topic.name} with ${risk}?` }),
      // One check covers all topics.
      ...(at === 0 && { check: () => requireUnchanged(client, topics) }),
      execute: async () => {
        for (const some of splitIntoRequests(moves)) {
          const [refused] = await alterReassignments(client, some, true);
          if (refused !== undefined) throw new CommandError(`partition ${partitionName(refused)}: ${refused.text}`);
        }
      },
    };
  });
}

interface Brokers extends Pick<PlacementState, 'racks'> {
  readonly cordoned: readonly number[];
}

export async function readBrokers(client: Client): Promise<Brokers> {
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  const disks = await Promise.all(brokers.map(({ nodeId }) => readDisks(client, nodeId, [])));
  const open = brokers.filter((_, at) => !disks[at].isCordoned);
  return {
    racks: new Map(open.map(({ nodeId, rack }) => [nodeId, rack])),
    cordoned: brokers.filter((each) => !open.includes(each)).map(({ nodeId }) => nodeId),
  };
}

/** Throws CommandError for moves that the controller would reject, because reassignments have no validate-only mode. */
export function movesOf({ name, partitions }: KnownTopic, count: number, { racks, cordoned }: Brokers) {
  if (count > racks.size && partitions.some(({ replicas }) => replicas.length < count)) {
    const open = `${racks.size} brokers are running${cordoned.length > 0 ? ' that are not cordoned' : ''}`;
    throw new CommandError(`topic ${name} cannot get ${count} replicas, because ${open}`);
  }
  const loads = new Map<number, number>();
  for (const { replicas } of partitions) for (const id of replicas) loads.set(id, (loads.get(id) ?? 0) + 1);
  const moves = partitions
    .filter(({ replicas }) => replicas.length !== count)
    .map((each) => ({
      topic: name,
      partition: each.partition,
      replicas: resizeReplicas(each, count, { racks, loads }),
    }));
  const closed = cordoned.find((id) => moves.some(({ replicas }) => replicas.includes(id)));
  if (closed === undefined) return moves;
  throw new CommandError(`topic ${name} cannot be reassigned while it has replicas on the cordoned broker ${closed}`);
}

function changeOf({ name, partitions }: KnownTopic, count: number): Difference {
  const before = [...new Set(partitions.map(({ replicas }) => replicas.length))];
  const details = [`replication: ${before.join(' and ')} -> ${count}`];
  const deleted = partitions.reduce((sum, { replicas }) => sum + Math.max(0, replicas.length - count), 0);
  if (deleted === 0) return { action: 'change', kind: 'topic', name, details };
  details.push(`deletes ${countText(deleted, 'replica')} from the brokers' disks`);
  return { action: 'change', kind: 'topic', name, details, isIrreversible: true };
}

/** Another command may have moved replicas during the prompt, or while `apply` waited for the lease. */
async function requireUnchanged(client: Client, planned: readonly KnownTopic[]): Promise<void> {
  const placement = ({ id, partitions }: KnownTopic): string =>
    JSON.stringify([id, partitions.map(({ replicas }) => replicas)]);
  const now = new Set((await withTargetReplicas(client, (await client.admin.listTopics()).visible)).map(placement));
  const changed = planned.find((topic) => !now.has(placement(topic)));
  if (changed === undefined) return;
  throw new CommandError(
    `The replicas of topic ${changed.name} have changed meanwhile. Nothing was changed; run the command again.`,
  );
}
