import type { Client } from '../../../client/client.ts';
import type { KnownTopic } from '../../../client/cluster.ts';
import { refuseError } from '../../../client/errors.ts';
import { apiKey } from '../../../engine/protocol/api-table.ts';
import { CommandError } from '../../kit/command-error.ts';
import type { DeclaredTopic } from '../declared.ts';
import { byName, type Planning, type Sources, type Step, stepsOf } from '../steps.ts';
import { configSteps, exportedSettings, ownSettings } from './configs.ts';
import { replicationSteps, withTargetReplicas } from './replication.ts';

const timeoutMs = 30_000;

/** Brokers and the schema registry make these for themselves. */
function isOfServers({ name, isInternal }: KnownTopic): boolean {
  return isInternal || name.startsWith('__') || name === '_schemas';
}

export async function planTopics(planning: Planning): Promise<Step[]> {
  const { client, declared } = planning;
  const present = await client.admin.allTopics();
  const names = new Set(present.map(({ name }) => name));
  const kept = present.filter(({ name }) => declared.topics.has(name));
  const others = present.filter((topic) => {
    const isKept = declared.topics.has(topic.name) || declared.keptPrefixes.some((each) => topic.name.startsWith(each));
    return !isKept && !isOfServers(topic);
  });
  const wanted = new Map(Array.from(declared.topics, ([name, { configs }]) => [name, configs]));
  const settings = await ownSettings(
    client,
    'topic',
    kept.map(({ name }) => name),
  );
  return [
    ...creationSteps(
      client,
      [...declared.topics].filter(([name]) => !names.has(name)),
    ),
    // New partitions get as many replicas as the old ones are going to have.
    ...(await replicationSteps(planning, kept)),
    ...growthSteps(planning, kept),
    ...configSteps('topic', wanted, settings, planning),
    ...deletionSteps(client, others),
  ];
}

function creationSteps(client: Client, topics: readonly (readonly [string, DeclaredTopic])[]): Step[] {
  return stepsOf(topics, {
    changeOf: ([name, { partitions, replication, configs }]) => {
      const settings = Array.from(
        configs,
        ([key, value]) => `${key}: ${typeof value === 'string' ? value : '(secret)'}`,
      );
      const sizes = [`partitions: ${partitions ?? '(default)'}`, `replication: ${replication ?? '(default)'}`];
      return { action: 'add', kind: 'topic', name, details: [...sizes, ...settings] };
    },
    send: async (some, validateOnly) => {
      const wanted = some.map(([name, { partitions = -1, replication = -1, configs }]) => ({
        name,
        numPartitions: partitions,
        replicationFactor: replication,
        configs: Array.from(configs, ([key, value]) => ({
          name: key,
          value: typeof value === 'string' ? value : value.read(),
        })),
      }));
      const answer = await client.call(
        apiKey.CreateTopics,
        { topics: wanted, timeoutMs, validateOnly },
        { controller: true },
      );
      for (const each of answer.topics) refuseError(each.errorCode, `topic ${each.name}`, each.errorMessage);
    },
    validates: true,
    weightOf: ([, { partitions = 10, configs }]) => 1 + partitions + configs.size,
  });
}

function growthSteps({ client, declared }: Planning, present: readonly KnownTopic[]): Step[] {
  const growing = present.flatMap(({ name, partitions: { length: before } }) => {
    const count = declared.topics.get(name)!.partitions ?? before;
    if (count >= before) return count === before ? [] : { name, before, count };
    throw new CommandError(
      `topic ${name} has ${before} partitions and cannot shrink to ${count}: records would be lost`,
    );
  });
  return stepsOf(growing, {
    changeOf: ({ name, before, count }) => {
      return { action: 'change', kind: 'topic', name, details: [`partitions: ${before} -> ${count}`] };
    },
    send: async (some, validateOnly) => {
      const topics = some.map(({ name, count }) => ({ name, count, assignments: null }));
      const answer = await client.call(
        apiKey.CreatePartitions,
        { topics, timeoutMs, validateOnly },
        { controller: true },
      );
      for (const each of answer.results) refuseError(each.errorCode, `topic ${each.name}`, each.errorMessage);
    },
    validates: true,
    weightOf: ({ before, count }) => count - before,
  });
}

function deletionSteps(client: Client, topics: readonly KnownTopic[]): Step[] {
  return stepsOf(topics, {
    changeOf: ({ name }) => ({ action: 'remove', kind: 'topic', name, details: ['with all its records'] }),
    send: async (some) => {
      // By id: a topic that got the name while the user thought about the question was not shown.
      const request = { topics: some.map(({ id }) => ({ name: null, topicId: id })), timeoutMs };
      const { responses } = await client.call(apiKey.DeleteTopics, request, { controller: true });
      for (const each of responses)
        refuseError(each.errorCode, `topic ${each.name ?? each.topicId}`, each.errorMessage);
    },
  });
}

export async function exportTopics({ client }: Sources): Promise<object> {
  const all = await client.admin.allTopics();
  const topics = await withTargetReplicas(
    client,
    all.filter((topic) => !isOfServers(topic)),
  );
  const settings = await ownSettings(
    client,
    'topic',
    topics.map(({ name }) => name),
  );
  return byName(
    topics.map(({ name, partitions }) => {
      const counts = new Set(partitions.map(({ replicas }) => replicas.length));
      // One number for partitions that differ would make `apply` change them.
      const replication = counts.size === 1 ? [...counts][0] : undefined;
      return [name, { partitions: partitions.length, replication, ...exportedSettings(settings.get(name)!) }] as const;
    }),
  );
}
