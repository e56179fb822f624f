/** Finds out everything that a restore will do. It writes nothing. */
import type { Client } from '../../client/client.ts';
import { zeroUuid } from '../../engine/base/brands.ts';
import { restoreEpochStep } from '../../engine/base/restore.ts';
import { isTrue } from '../../engine/metadata/config/types.ts';
import type { RestoredTopic } from '../../engine/protocol/restore-fields.ts';
import { inParallel, requestsAtOnce } from '../backup/in-parallel.ts';
import type { Manifest, SegmentEntry } from '../backup/manifest.ts';
import type { BackupPlace } from '../backup/place.ts';
import { CommandError } from '../kit/command-error.ts';
import { noAccess, type PlannedAccess, planAccess } from './access.ts';
import { borrowable, whyNotAtOnce } from './borrow.ts';
import { type Backups, type ChosenTopic, choose } from './choose.ts';
import { backupIdsOf } from './clusters.ts';
import { type Contents, fitted, threats } from './configs.ts';
import { type Cutter, cutAll, type PartitionCut } from './cut.ts';
import { activeGroups, addOffsets, groupIn, type PlannedGroup } from './groups.ts';
import { epochsOf, historyOf, joined } from './history.ts';
import { grouped, some } from './notes.ts';
import { markText, readMark } from './progress-mark.ts';
import { BackedPartition } from './source.ts';
import { effectiveConfigs, survey, type TargetCluster } from './target.ts';
import { timeText } from './time.ts';

export interface RestoreOptions {
  /** Null: the whole cluster. */
  readonly topics: readonly string[] | null;
  readonly as: string | null;
  /** The cluster whose backups count; null for any. */
  readonly clusterId: string | null;
  readonly atMs: number | null;
  readonly copy: boolean;
  readonly skipExisting: boolean;
  readonly skipActiveGroups: boolean;
  readonly keepRetention: boolean;
}

export interface PlannedPartition {
  readonly records: BackedPartition;
  readonly cut: PartitionCut;
  /** The first segments, which stay in the backup; the rest is copied. */
  readonly borrowed: readonly SegmentEntry[];
}

export interface PlannedTopic {
  readonly name: string;
  readonly chosen: ChosenTopic;
  /** The value of its `restoreKey`. */
  readonly source: string;
  /** An interrupted restore has created it. */
  readonly isBegun: boolean;
  readonly isAtOnce: boolean;
  /** The time whose state it gets. */
  readonly timeMs: number;
  readonly replicationFactor: number;
  /** As they are in the end. */
  readonly configs: Map<string, string>;
  readonly inherited: RestoredTopic;
  readonly partitions: readonly PlannedPartition[];
}

export interface RestorePlan {
  readonly target: TargetCluster;
  readonly topics: readonly PlannedTopic[];
  readonly groups: readonly PlannedGroup[];
  readonly access: PlannedAccess;
  /** What the user should know, in sentences. */
  readonly notes: readonly string[];
  /** Why the restore cannot begin; null if it can. */
  readonly obstacle: string | null;
}

/** Throws CommandError, DamagedBackup, StoreError and the client's errors. */
export async function makePlan(client: Client, place: BackupPlace, options: RestoreOptions): Promise<RestorePlan> {
  const target = await survey(client);
  const ids = await idsToUse(place, target, options);
  const choice = await choose(backupsOf(place, ids), options.topics, options.atMs);
  const notes: string[] = [];
  if (choice.topics.length === 0 && ids.length > 1) notes.push('The backup has no topics; --at chooses an earlier one');
  const chosen = withoutExisting(choice.topics, target, options, notes);
  const sources = await sourcesOf(place, chosen, options.atMs);
  const cuts = await cutsOf([...sources.values()].flat(), options.atMs);
  const facts = { target, options, notes, cuts, newestId: ids.at(-1)!, address: place.objects.address };
  const topics = chosen.map((each) => planTopic(each, sources.get(each)!, facts));
  await inParallel(topics, requestsAtOnce, (topic) => guardRetention(client, topic, options, notes));
  for (const { id, warnings, takenAtMs } of new Set(chosen.map(({ manifest }) => manifest))) {
    for (const warning of warnings) notes.push(`Backup ${id}: ${warning}`);
    if (options.atMs !== null && takenAtMs < options.atMs) {
      notes.push(`Backup ${id} ends at ${timeText(takenAtMs)}, before --at; its topics come back as they were then`);
    }
  }
  const all = await planGroups(place, topics, choice.whole, options.atMs);
  const active = new Set(await activeGroups(client, all));
  // Members of these groups read the topic under its old name.
  const maySkip = options.skipActiveGroups || options.as !== null;
  const names = some([...active]);
  if (active.size > 0 && maySkip) notes.push(`Groups with members get no offsets: ${names}`);
  const advice = 'Stop the members and run this again, or add --skip-active-groups';
  const obstacle =
    active.size > 0 && !maySkip ? `Groups with members cannot get their offsets: ${names}. ${advice}` : null;
  const access = choice.whole === null ? noAccess : await planAccess(client, await place.access(choice.whole), notes);
  return {
    target,
    topics,
    groups: all.filter(({ name }) => !active.has(name)),
    access,
    notes: grouped(notes),
    obstacle,
  };
}

/** A restore that goes on must choose as it did at its beginning, whatever backups were taken since. */
async function idsToUse(place: BackupPlace, { topics }: TargetCluster, options: RestoreOptions): Promise<string[]> {
  const ids = await backupIdsOf(place, options.clusterId);
  const names = options.as === null ? (options.topics ?? [...topics.keys()]) : [options.as];
  const marks = names.flatMap((name) => readMark(topics.get(name) ?? '') ?? []);
  const begun = marks.find(({ backupId, atMs }) => atMs === options.atMs && ids.includes(backupId));
  return begun === undefined ? ids : ids.filter((id) => id <= begun.newestId);
}

function backupsOf(place: BackupPlace, ids: readonly string[]): Backups {
  const manifests = new Map<string, Promise<Manifest>>();
  return {
    ids,
    manifest(id) {
      if (!manifests.has(id)) manifests.set(id, place.manifest(id));
      return manifests.get(id)!;
    },
    async hadRecords({ entry }, timeMs) {
      for (const each of await place.partitions(entry)) {
        const source = new BackedPartition(place.segments, entry, each.partition, historyOf(each, false));
        if (await source.beginsBy(timeMs)) return true;
      }
      return false;
    },
  };
}

function withoutExisting(
  topics: readonly ChosenTopic[],
  target: TargetCluster,
  options: RestoreOptions,
  notes: string[],
) {
  const nameOf = ({ entry }: ChosenTopic): string => options.as ?? entry.name;
  const existing = topics.filter((topic) => {
    const text = target.topics.get(nameOf(topic));
    if (text === undefined || text === '') return text === '';
    const mark = readMark(text);
    if (mark?.backupId === topic.manifest.id && mark.topic === topic.entry.name && mark.atMs === options.atMs)
      return false;
    throw new CommandError(
      `Another restore of ${nameOf(topic)} has begun (${text}). Run that command again, or delete the topic`,
    );
  });
  if (existing.length === 0) return topics;
  const names = some(existing.map(nameOf));
  if (!options.skipExisting) {
    const advice = `Restore it under another name (--topics ${existing[0]!.entry.name} --as NAME), delete it first, or add --skip-existing`;
    throw new CommandError(`A restore never overwrites a topic, and the cluster has ${names}. ${advice}`);
  }
  notes.push(`Topics that exist are left as they are, with their groups: ${names}`);
  const skipped = new Set(existing);
  return topics.filter((topic) => !skipped.has(topic));
}

async function sourcesOf(place: BackupPlace, topics: readonly ChosenTopic[], atMs: number | null) {
  const sources = new Map<ChosenTopic, BackedPartition[]>(topics.map((topic) => [topic, []]));
  await inParallel(topics, requestsAtOnce, async (topic) => {
    const earlier = topic.before === null ? [] : await place.partitions(topic.before.entry);
    const isCertain = atMs === null || topic.manifest.takenAtMs <= atMs;
    for (const entry of await place.partitions(topic.entry)) {
      const before = earlier[entry.partition];
      const history = before === undefined ? historyOf(entry, isCertain) : joined(before, entry, atMs!);
      sources.get(topic)!.push(new BackedPartition(place.segments, topic.entry, entry.partition, history));
    }
  });
  return sources;
}

async function cutsOf(
  sources: readonly BackedPartition[],
  atMs: number | null,
): Promise<Map<BackedPartition, PartitionCut>> {
  if (atMs === null) return new Map(sources.map((source) => [source, wholeOf(source)]));
  const cutters = new Map<BackedPartition, Cutter>();
  await inParallel(sources, requestsAtOnce, async (source) => void cutters.set(source, await source.cutter(atMs)));
  const cuts = cutAll(sources.map((source) => cutters.get(source)!));
  return new Map(sources.map((source, index) => [source, cuts[index]!]));
}

function wholeOf({ history: { endOffset, openTransactions } }: BackedPartition): PartitionCut {
  const closings = openTransactions.map(({ producerId, producerEpoch }) => {
    return { producerId: BigInt(producerId), producerEpoch, isCommit: false };
  });
  return { endOffset, closings };
}

interface Facts {
  readonly target: TargetCluster;
  readonly options: RestoreOptions;
  readonly notes: string[];
  readonly cuts: ReadonlyMap<BackedPartition, PartitionCut>;
  readonly newestId: string;
  /** Of the backups. */
  readonly address: string;
}

function planTopic(chosen: ChosenTopic, sources: readonly BackedPartition[], facts: Facts): PlannedTopic {
  const { target, options, cuts } = facts;
  const { entry, manifest } = chosen;
  const name = options.as ?? entry.name;
  const { replicationFactor, configs, notes } = fitted(entry, target.brokerCount, target.tierAddress !== null);
  const begun = readMark(target.topics.get(name) ?? '');
  const mayBorrow = begun?.isAtOnce ?? (!options.copy && target.tierAddress !== null);
  const hindrance = mayBorrow ? whyNotAtOnce(configs, sources, facts.address, target.tierAddress) : null;
  if (hindrance !== null && begun !== null) throw new CommandError(`The restore of ${name} cannot go on: ${hindrance}`);
  if (hindrance !== null) notes.push(`its records are copied, because ${hindrance}`);
  const partitions = sources.map((records) => {
    const cut = cuts.get(records)!;
    return {
      records,
      cut,
      borrowed: mayBorrow && hindrance === null ? borrowable(records.history, cut.endOffset) : [],
    };
  });
  const isAtOnce = partitions.some(({ borrowed }) => borrowed.length > 0);
  if (isAtOnce) {
    configs.set('remote.storage.enable', 'true');
    notes.push('its records stay in the backup and are served as tiered storage; a pin keeps prune away from them');
  }
  const newIdReason = whyNewId(chosen, name, configs, target);
  if (newIdReason !== null) notes.push(`it gets a new id, because ${newIdReason}`);
  for (const note of notes) facts.notes.push(`Topic ${name}: ${note}`);
  const highestEpoch = sources.reduce(
    (highest, { history }) => Math.max(highest, history.leaderEpoch, epochsOf(history.segments).at(-1)?.epoch ?? 0),
    0,
  );
  const inherited = {
    topicId: newIdReason === null ? entry.id : zeroUuid,
    leaderEpoch: highestEpoch + restoreEpochStep,
    nextProducerId: BigInt(manifest.highestProducerId) + 1n,
  };
  const { atMs } = options;
  const source = markText(
    begun ?? { backupId: manifest.id, topic: entry.name, atMs, newestId: facts.newestId, isAtOnce },
  );
  const timeMs = Math.min(manifest.takenAtMs, atMs ?? Number.POSITIVE_INFINITY);
  return {
    name,
    chosen,
    source,
    isBegun: begun !== null,
    isAtOnce,
    timeMs,
    replicationFactor,
    configs,
    inherited,
    partitions,
  };
}

function whyNewId({ entry, manifest }: ChosenTopic, name: string, configs: Map<string, string>, target: TargetCluster) {
  if (name !== entry.name) return 'the old one belongs to the old name';
  if (manifest.clusterId === target.clusterId || [...target.topics.values()].includes('')) {
    return 'the cluster is not new, and may still have replicas or state of a topic with the old one';
  }
  const isTiered = isTrue(configs.get('remote.storage.enable'));
  return isTiered ? 'the bucket may still have segments of the old topic under the old one' : null;
}

export function contentsOf({ partitions, timeMs }: PlannedTopic): Contents & { readonly totalBytes: number } {
  let [oldestMs, sizeBytes, totalBytes] = [Number.POSITIVE_INFINITY, 0, 0];
  for (const { records, cut } of partitions) {
    const { segments, startOffset } = records.history;
    const kept = segments.filter(
      (each) => each.endOffset >= startOffset && Math.max(each.startOffset, startOffset) < cut.endOffset,
    );
    const oldest = kept.find(({ maxTimestampMs }) => maxTimestampMs >= 0);
    if (oldest !== undefined) oldestMs = Math.min(oldestMs, oldest.maxTimestampMs, timeMs);
    const bytes = kept.reduce((sum, each) => sum + each.sizeBytes, 0);
    sizeBytes = Math.max(sizeBytes, bytes);
    totalBytes += bytes;
  }
  return { oldestMs, sizeBytes, totalBytes };
}

async function guardRetention(client: Client, topic: PlannedTopic, options: RestoreOptions, notes: string[]) {
  const effective = await effectiveConfigs(client, topic);
  for (const { key, value, text } of threats(effective, contentsOf(topic), Date.now())) {
    if (options.keepRetention) notes.push(`Topic ${topic.name}: ${text}, so retention will soon delete records`);
    else {
      topic.configs.set(key, value);
      const back = `millrace config topic ${topic.name} --set ${key}=${effective.get(key)}`;
      notes.push(`Topic ${topic.name}: ${text}, so that key is raised to ${value}. \`${back}\` sets it back`);
    }
  }
}

async function planGroups(
  place: BackupPlace,
  topics: readonly PlannedTopic[],
  whole: Manifest | null,
  atMs: number | null,
) {
  const planned = new Map<string, PlannedGroup>();
  for (const [manifest, own] of Map.groupBy(topics, ({ chosen }) => chosen.manifest)) {
    const ends = own.map(({ name, chosen, partitions }) => {
      return [chosen.entry.name, { name, ends: partitions.map(({ cut }) => cut.endOffset) }] as const;
    });
    addOffsets(planned, (await place.groups(manifest)).groups, new Map(ends), atMs);
  }
  for (const { name, configs } of whole === null ? [] : (await place.groups(whole)).groups) {
    if (Object.keys(configs).length > 0) groupIn(planned, name).configs = configs;
  }
  return [...planned.values()];
}
