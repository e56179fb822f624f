import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '../../common/command-error.ts';
import { mirrorsOfTopics } from '../../common/mirrored-topics.ts';
import { namesText } from '../../common/text/names-text.ts';
import { enableKey } from '../../dead-letters/letters.ts';
import { namedDeadLetterTopics } from '../../dead-letters/prunes.ts';
import { topicSelection } from '../../mirror/sync/selection.ts';
import type { DeclaredTopic } from '../desired-state.ts';
import { newTopicWarnings } from '../risks.ts';
import { byName, type ExportSources, type PlanContext, type Step, stepsOf } from '../steps.ts';
import { isSecretKey, throwIfConfigError } from './config-texts.ts';
import { allSettings, configSteps, exportedSettings, readOverrides, type SettingsByName } from './configs.ts';
import { replicationSteps, withTargetReplicas } from './replication.ts';
import { isServerTopic, withoutRetention } from './server-topics.ts';

const timeoutMs = 30_000;

export async function planTopics(planning: PlanContext): Promise<Step[]> {
  const { client, declared, note } = planning;
  const { visible: present, gaps } = await client.admin.listTopics();
  for (const gap of await gaps()) note(gap.slice(0, -1));
  const names = new Set(present.map(({ name }) => name));
  const all = await allSettings(
    client,
    'topic',
    [...declared.topics.keys()].filter((name) => names.has(name)),
  );
  const restoring = new Set(beingRestored(all));
  if (restoring.size > 0)
    note(`topics stay as they are until their restore has finished (${namesText([...restoring])})`);
  const mirrored = new Set(withConfig(all, mirrorNameKey));
  if (mirrored.size > 0)
    note(`topics follow their source until their mirror is promoted (${namesText([...mirrored])})`);
  const settings = new Map([...all].filter(([name]) => !restoring.has(name) && !mirrored.has(name)));
  const kept = present.filter(({ name }) => settings.has(name));
  const topics = Array.from(declared.topics, ([name, topic]) => {
    return [name, { ...topic, configs: withoutRetention(name, topic.configs, !names.has(name), note) }] as const;
  });
  const wanted = new Map(topics.map(([name, { configs }]) => [name, configs]));
  const named = await namedDeadLetterTopics(planning, names);
  const undeclared = withoutNamed(planning, undeclaredTopics(planning, present), named);
  return [
    ...creationSteps(
      planning,
      topics.filter(([name]) => !names.has(name)),
    ),
    // Change the replication factor first, so that new partitions inherit it.
    ...(await replicationSteps(planning, kept, settings)),
    ...addPartitionsSteps(planning, kept),
    ...configSteps('topic', wanted, settings, planning, (name) => (named.has(name) ? [enableKey] : [])),
    ...deletionSteps(client, await withoutMirrored(planning, undeclared)),
  ];
}

/**
 * Topics being restored have temporary configs. Changing them would expose a partial topic to clients, or delete
 * restored records.
 */
function beingRestored(settings: SettingsByName): string[] {
  return withConfig(settings, restoreKey);
}

function withConfig(settings: SettingsByName, key: string): string[] {
  const isMark = ({ name, value }: { name: string; value: string | null }) => name === key && Boolean(value);
  return [...settings].filter(([, own]) => own.some(isMark)).map(([name]) => name);
}

/** A declared mirror also covers its topics after promotion, until the files list them instead. */
async function withoutMirrored({ client, declared, noteKept }: PlanContext, topics: readonly KnownTopic[]) {
  const names = topics.map(({ name }) => name);
  const readOnly = await mirrorsOfTopics(client, names);
  const selections = Array.from(declared.mirrors.values(), ({ options }) => topicSelection(options));
  const kept = new Set(names.filter((name) => readOnly.has(name) || selections.some((selects) => selects(name))));
  if (kept.size > 0) noteKept(`the topics of mirrors stay (${namesText([...kept])})`);
  return topics.filter(({ name }) => !kept.has(name));
}

function withoutNamed({ noteKept }: PlanContext, topics: readonly KnownTopic[], named: ReadonlySet<string>) {
  const kept = topics.map(({ name }) => name).filter((name) => named.has(name));
  if (kept.length > 0) noteKept(`dead-letter topics that are in use stay (${namesText(kept)})`);
  return topics.filter(({ name }) => !named.has(name));
}

function undeclaredTopics({ declared, noteKept }: PlanContext, present: readonly KnownTopic[]): KnownTopic[] {
  const { topics, keptTopics, keptPrefixes, complete } = declared;
  const isKept = (name: string): boolean =>
    topics.has(name) || keptTopics.has(name) || keptPrefixes.some((prefix) => name.startsWith(prefix));
  const others = present.filter((topic) => !isKept(topic.name) && !isServerTopic(topic));
  if (complete.has('topics') || others.length === 0) return others;
  const names = namesText(others.map(({ name }) => name));
  noteKept(
    `topics without a KafkaTopic stay, as under Strimzi (${names}); a further file with \`topics: {}\` prunes them`,
  );
  return [];
}

function creationSteps(
  { client, declared }: PlanContext,
  topics: readonly (readonly [string, DeclaredTopic])[],
): Step[] {
  return stepsOf(topics, {
    changeOf: ([name, { partitions, replication, configs }]) => {
      const settings = Array.from(
        configs,
        ([key, value]) => `${key}: ${typeof value === 'string' && !isSecretKey(key) ? value : '(secret)'}`,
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
      const response = await client.call(
        apiKey.CreateTopics,
        { topics: wanted, timeoutMs, validateOnly },
        { controller: true },
      );
      for (const each of response.topics) {
        const { configs } = declared.topics.get(each.name)!;
        throwIfConfigError(each, `topic ${each.name}`, configs, declared.topics.writtenConfigs.get(each.name));
      }
    },
    validates: true,
    weightOf: ([, { partitions = 10, configs }]) => 1 + partitions + configs.size,
    warningsOf: ([name, topic], defaults) => newTopicWarnings(name, topic, defaults),
  });
}

function addPartitionsSteps({ client, declared }: PlanContext, present: readonly KnownTopic[]): Step[] {
  const growing = present.flatMap(({ name, partitions: { length: before } }) => {
    const count = declared.topics.get(name)!.partitions ?? before;
    if (count >= before) return count === before ? [] : { name, before, count };
    throw new CommandError(
      `topic ${name} has ${before} partitions and cannot shrink to ${count}: records would be lost`,
    );
  });
  return stepsOf(growing, {
    changeOf: ({ name, before, count }) => {
      return {
        action: 'change',
        kind: 'topic',
        name,
        details: [`partitions: ${before} -> ${count}`, 'keys will map to different partitions, so their order is lost'],
        isIrreversible: true,
      };
    },
    send: async (some, validateOnly) => {
      const topics = some.map(({ name, count }) => ({ name, count, assignments: null }));
      const response = await client.call(
        apiKey.CreatePartitions,
        { topics, timeoutMs, validateOnly },
        { controller: true },
      );
      for (const each of response.results) throwIfError(each.errorCode, `topic ${each.name}`, each.errorMessage);
    },
    validates: true,
    weightOf: ({ before, count }) => count - before,
  });
}

function deletionSteps(client: Client, topics: readonly KnownTopic[]): Step[] {
  return stepsOf(topics, {
    changeOf: ({ name }) => ({
      action: 'remove',
      kind: 'topic',
      name,
      details: ['with all its records'],
      isIrreversible: true,
    }),
    send: async (some) => {
      // Delete by ID, in case the topic was recreated during the prompt.
      const request = { topics: some.map(({ id }) => ({ name: null, topicId: id })), timeoutMs };
      const { responses } = await client.call(apiKey.DeleteTopics, request, { controller: true });
      for (const each of responses)
        throwIfError(each.errorCode, `topic ${each.name ?? each.topicId}`, each.errorMessage);
    },
  });
}

export async function exportTopics({ client, note, omitted }: ExportSources): Promise<object> {
  const { visible: all, gaps } = await client.admin.listTopics();
  for (const gap of await gaps()) omitted(gap.slice(0, -1));
  const topics = await withTargetReplicas(
    client,
    all.filter((topic) => !isServerTopic(topic)),
  );
  const settings = await readOverrides(
    client,
    'topic',
    topics.map(({ name }) => name),
  );
  const restoring = beingRestored(settings);
  if (restoring.length > 0) {
    throw new CommandError(`the configs of ${namesText(restoring)} are temporary until their restore has finished`);
  }
  // Mirrored topics are omitted, because `apply` would create them in another cluster before the mirror could.
  const mirrored = new Set(withConfig(settings, mirrorNameKey));
  if (mirrored.size > 0) note(`mirrored topics are left out until they are promoted (${namesText([...mirrored])})`);
  const writable = topics.filter(({ name }) => !mirrored.has(name));
  return byName(
    writable.map(({ name, partitions }) => {
      const counts = new Set(partitions.map(({ replicas }) => replicas.length));
      // Omit the replication factor if partitions differ, or `apply` would change them.
      const replication = counts.size === 1 ? [...counts][0] : undefined;
      return [name, { partitions: partitions.length, replication, ...exportedSettings(settings.get(name)!) }] as const;
    }),
  );
}
