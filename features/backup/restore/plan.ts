/** Plans a restore without writing anything. */

import type { Client } from '#client/client.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import type { RestoredTopic } from '#engine/protocol/generated/create-topics-request.js';
import { CommandError } from '../../common/command-error.ts';
import { firstProducerId } from '../../common/producer-ids.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { abbreviateList } from '../../common/text/names-text.ts';
import { deadLetterNotes } from '../../dead-letters/restores.ts';
import type { BackupDestination } from '../format/destination.ts';
import type { SegmentEntry } from '../format/manifest.ts';
import { topicPattern } from '../topic-patterns.ts';
import { noAccess, type PlannedAccess, planAccess } from './access.ts';
import { backupWarnings, earlierStates, hasTransactions } from './backup-differences.ts';
import { backupsOf } from './backups.ts';
import { type ChosenTopic, choose } from './choose.ts';
import { backupIdsOf, displacedBackup } from './clusters.ts';
import { adaptToCluster, type Contents, checkedSubjects, differingDefaults, retentionRisks } from './configs.ts';
import { differenceText, type RestoreDifference } from './differences.ts';
import { planGroups } from './group-plan.ts';
import { activeGroups, type PlannedGroup } from './groups.ts';
import { epochsOf } from './history.ts';
import { borrowable, instantRestoreBlocker } from './instant-restore.ts';
import { groupNotes } from './notes.ts';
import { markText, readMark } from './progress-mark.ts';
import { type PartitionRecords, planRecords } from './records.ts';
import type { RestorePoint } from './restore-point.ts';
import type { BackedUpPartition } from './source.ts';
import { describeTarget, effectiveConfigs, type TargetCluster } from './target.ts';
import { topicDifferences } from './topic-differences.ts';

export interface RestoreOptions {
  /** Null: the whole cluster. */
  readonly topics: readonly string[] | null;
  readonly as: string | null;
  /** Restricts the restore to this cluster's backups; null for any. */
  readonly clusterId: string | null;
  /** Restricts the restore to one backup; null for all. */
  readonly backupId: string | null;
  readonly atMs: number | null;
  readonly replicationFactor: number | undefined;
  readonly verify: boolean;
  readonly copy: boolean;
  readonly skipExisting: boolean;
  readonly skipActiveGroups: boolean;
  readonly keepRetention: boolean;
}

export interface PlannedPartition {
  readonly records: BackedUpPartition;
  readonly restorePoint: RestorePoint;
  /** The first segments, which stay in the backup; the rest is copied. */
  readonly borrowed: readonly SegmentEntry[];
}

export interface PlannedTopic {
  readonly name: string;
  readonly chosen: ChosenTopic;
  /** The value of the topic's `restoreKey` config. */
  readonly source: string;
  /** Whether an interrupted restore already created the topic. */
  readonly isBegun: boolean;
  readonly isAtOnce: boolean;
  /** The point in time that the topic is restored to. */
  readonly timeMs: number;
  readonly replicationFactor: number;
  /** The final configs. */
  readonly configs: Map<string, string>;
  readonly inherited: RestoredTopic;
  readonly partitions: readonly PlannedPartition[];
}

export interface RestorePlan {
  readonly target: TargetCluster;
  readonly topics: readonly PlannedTopic[];
  readonly groups: readonly PlannedGroup[];
  readonly access: PlannedAccess;
  /** The next producer ID, if the whole cluster is restored and no created topic carries it; otherwise null. */
  readonly nextProducerId: bigint | null;
  /** Messages for the user. */
  readonly notes: readonly string[];
  /** Differences that need no flag also appear in `notes`. */
  readonly differences: readonly RestoreDifference[];
  /** Why the restore cannot begin; null if it can. */
  readonly obstacle: string | null;
}

/** Throws CommandError, DamagedBackup, StoreError and the client's errors. */
export async function makePlan(
  client: Client,
  place: BackupDestination,
  options: RestoreOptions,
): Promise<RestorePlan> {
  const target = await describeTarget(client);
  const ids = await idsToUse(place, target, options);
  const { atMs } = options;
  const backups = backupsOf(place, ids);
  const choice = await choose(backups, options.topics, atMs);
  const notes: string[] = [];
  if (choice.topics.length === 0 && ids.length > 1) notes.push('The backup has no topics; --at chooses an earlier one');
  const chosen = withoutExisting(choice.topics, target, options, notes);
  const { address } = place.objects;
  const isEncrypted = place.keyId !== null;
  const mayBorrow =
    !options.copy && !isEncrypted && target.tierAddress !== null && address.startsWith(target.tierAddress);
  const records = await planRecords(place, chosen, { ...options, mayBorrow, groups: backups.groups });
  const facts = { target, options, notes, chosen, newestId: ids.at(-1)!, address, isEncrypted, nowMs: Date.now() };
  const topics = chosen.map((each) => planTopic(each, records.topics.get(each)!, facts));
  await inParallel(topics, requestsAtOnce, (topic) => guardRetention(client, topic, options, notes));
  if (!records.isVerified && topics.some(({ isAtOnce }) => isAtOnce)) {
    notes.push(
      'The segments that stay in the backup are all there, but were not read; --verify compares their checksums',
    );
  }
  const skipped = new Set([...new Set(choice.topics).difference(new Set(chosen))].map(({ entry }) => entry.name));
  const differences = [
    ...(await displacedBackup(place, ids, choice, options.topics)),
    ...choice.differences.filter(({ topic }) => !skipped.has(topic!)),
    ...(await earlierStates(records.topics, atMs)),
    ...topicDifferences(records.topics, atMs),
  ];
  const ofBackups = await backupWarnings(backups, { topics: chosen, whole: choice.whole }, options.topics);
  differences.push(...ofBackups.differences);
  notes.push(...ofBackups.notes);
  const usesTransactions = () => hasTransactions(records.topics, chosen);
  const ofGroups = { atMs, outcomes: records.outcomes, usesTransactions, differences, groups: backups.groups };
  const all = await planGroups(topics, choice.whole, ofGroups);
  notes.push(...(await deadLetterNotes(topics, all, target, backups.groups)));
  const active = new Set(await activeGroups(client, all));
  // Members of these groups read the topic under its old name.
  const maySkip = options.skipActiveGroups || options.as !== null;
  const names = abbreviateList([...active]);
  if (active.size > 0 && maySkip) notes.push(`Groups with members get no offsets: ${names}`);
  const advice = 'Stop the members and run this again, or add --skip-active-groups';
  const obstacle =
    active.size > 0 && !maySkip ? `Groups with members cannot get their offsets: ${names}. ${advice}` : null;
  const access =
    choice.whole === null ? noAccess : await planAccess(client, await place.access(choice.whole), notes, differences);
  return {
    target,
    topics,
    groups: all.filter(({ name }) => !active.has(name)),
    access,
    nextProducerId:
      choice.whole === null || topics.length > 0
        ? null
        : firstProducerId(BigInt(choice.whole.highestProducerId), facts.nowMs),
    notes: groupNotes([...notes, ...differences.filter(({ needsFlag }) => !needsFlag).map(differenceText)]),
    differences,
    obstacle,
  };
}

/** A resumed restore must choose the same backups as before, ignoring any taken since. */
async function idsToUse(
  place: BackupDestination,
  { topics }: TargetCluster,
  options: RestoreOptions,
): Promise<string[]> {
  const ids = await backupIdsOf(place, options.clusterId);
  if (options.backupId !== null) {
    if (ids.includes(options.backupId)) return [options.backupId];
    throw new CommandError(`There is no backup ${options.backupId}; \`millrace backup list\` shows what is available`);
  }
  const patterns = (options.as === null ? (options.topics ?? ['*']) : [options.as]).map(topicPattern);
  const own = [...topics].filter(([name, text]) => text !== '' && patterns.some((pattern) => pattern.test(name)));
  const marks = own.flatMap(([, text]) => readMark(text) ?? []);
  const begun = marks.find(({ backupId, atMs }) => atMs === options.atMs && ids.includes(backupId));
  return begun === undefined ? ids : ids.filter((id) => id <= begun.newestId);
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
  const names = abbreviateList(existing.map(nameOf));
  if (!options.skipExisting) {
    const advice = `Restore it under another name (--topics ${existing[0]!.entry.name} --as NAME), delete it first, or add --skip-existing`;
    throw new CommandError(`A restore never overwrites a topic, and the cluster has ${names}. ${advice}`);
  }
  notes.push(`Topics that exist are left as they are, with their groups: ${names}`);
  const skipped = new Set(existing);
  return topics.filter((topic) => !skipped.has(topic));
}

interface TopicPlanContext {
  readonly target: TargetCluster;
  readonly options: RestoreOptions;
  readonly notes: string[];
  readonly chosen: readonly ChosenTopic[];
  readonly nowMs: number;
  readonly newestId: string;
  /** The address of the backup destination. */
  readonly address: string;
  readonly isEncrypted: boolean;
}

function planTopic(chosen: ChosenTopic, planned: readonly PartitionRecords[], facts: TopicPlanContext): PlannedTopic {
  const { target, options } = facts;
  const { entry, manifest } = chosen;
  const sources = planned.map(({ records }) => records);
  const name = options.as ?? entry.name;
  // Prefer the earlier backup's settings, because the later one may contain the mistake that is being undone.
  const then = (chosen.before ?? chosen).entry;
  const hasTier = target.tierAddress !== null;
  const { replicationFactor, configs, notes } = adaptToCluster(
    then,
    target.brokerCount,
    hasTier,
    options.replicationFactor,
  );
  const differing = differingDefaults(then, target.topicDefaults);
  for (const [key, value] of differing) configs.set(key, value);
  const settings = differing.map(([key, value]) => `${key}=${value}`).join(', ');
  if (differing.length > 0) notes.push(`it gets ${settings}, which it had from its brokers`);
  if (then.inheritedConfigs === undefined)
    notes.push(
      "it gets this cluster's defaults for retention and compaction, because the backup is too old to have its brokers'",
    );
  notes.push(...targetNotes(chosen, replicationFactor, configs, facts));
  const begun = readMark(target.topics.get(name) ?? '');
  const mayBorrow = begun?.isAtOnce ?? (!options.copy && target.tierAddress !== null);
  const hindrance = mayBorrow
    ? instantRestoreBlocker(new Map([...target.topicDefaults, ...configs]), sources, facts, target.tierAddress)
    : null;
  if (hindrance !== null && begun !== null)
    throw new CommandError(`The restore of ${name} cannot continue: ${hindrance}`);
  if (hindrance !== null) notes.push(`its records are copied, because ${hindrance}`);
  const partitions = planned.map(({ records, restorePoint }) => {
    return {
      records,
      restorePoint,
      borrowed: mayBorrow && hindrance === null ? borrowable(records.history, restorePoint.endOffset) : [],
    };
  });
  const isAtOnce = partitions.some(({ borrowed }) => borrowed.length > 0);
  if (isAtOnce) {
    configs.set('remote.storage.enable', 'true');
    notes.push('its records stay in the backup and are served as tiered storage; a pin protects them from pruning');
  }
  const newIdReason = reasonForNewId(chosen, name, configs, target);
  if (newIdReason !== null) notes.push(`it gets a new id, because ${newIdReason}`);
  for (const note of notes) facts.notes.push(`Topic ${name}: ${note}`);
  const highestEpoch = sources.reduce(
    (highest, { history }) => Math.max(highest, history.leaderEpoch, epochsOf(history.segments).at(-1)?.epoch ?? 0),
    0,
  );
  const inherited = {
    topicId: newIdReason === null ? entry.id : zeroUuid,
    leaderEpoch: highestEpoch + restoreEpochStep,
    nextProducerId: firstProducerId(BigInt(manifest.highestProducerId), facts.nowMs),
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

/** Notes on settings that are restored faithfully but do not suit the topic's new name or cluster. */
function targetNotes(
  topic: ChosenTopic,
  replicationFactor: number,
  configs: Map<string, string>,
  facts: TopicPlanContext,
) {
  const { target, options } = facts;
  const notes: string[] = [];
  const usual = target.defaultReplicationFactor;
  if (options.replicationFactor === undefined && replicationFactor < usual) {
    const factors = `it keeps its replication factor of ${replicationFactor}, and this cluster's default is ${usual}`;
    notes.push(`${factors}; --replication-factor sets another one`);
  }
  const name = options.as ?? topic.entry.name;
  const subjects = checkedSubjects(name, configs);
  const getsSchemas = () => facts.chosen.some(({ entry }) => entry.name === schemasTopic);
  const isElsewhere = topic.manifest.clusterId !== target.clusterId || !target.topics.has(schemasTopic);
  if (subjects.length > 0 && (name !== topic.entry.name || (isElsewhere && !getsSchemas()))) {
    notes.push(
      `it accepts new records only with a schema of ${subjects.join(' and ')}, which this restore does not register`,
    );
  }
  return notes;
}

function reasonForNewId(
  { entry, manifest }: ChosenTopic,
  name: string,
  configs: Map<string, string>,
  target: TargetCluster,
) {
  if (name !== entry.name) return 'the old one belongs to the old name';
  if (manifest.clusterId === target.clusterId || [...target.topics.values()].includes('')) {
    return 'the cluster is not new, and may still have replicas or state of a topic with the old one';
  }
  const isTiered = isTrue(configs.get('remote.storage.enable'));
  return isTiered ? 'the bucket may still have segments of the old topic under the old one' : null;
}

export function contentsOf({ partitions, timeMs }: PlannedTopic): Contents & { readonly totalBytes: number } {
  let [oldestMs, sizeBytes, totalBytes] = [Number.POSITIVE_INFINITY, 0, 0];
  for (const { records, restorePoint } of partitions) {
    const { segments, startOffset } = records.history;
    const kept = segments.filter(
      (each) => each.endOffset >= startOffset && Math.max(each.startOffset, startOffset) < restorePoint.endOffset,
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
  for (const { key, value, text } of retentionRisks(effective, contentsOf(topic), Date.now())) {
    if (options.keepRetention) notes.push(`Topic ${topic.name}: ${text}, so retention will soon delete records`);
    else {
      topic.configs.set(key, value);
      const back = `millrace config topic ${topic.name} --set ${key}=${effective.get(key)}`;
      notes.push(`Topic ${topic.name}: ${text}, so that key is raised to ${value}. \`${back}\` sets it back`);
    }
  }
}
