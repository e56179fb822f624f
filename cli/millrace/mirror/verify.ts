/** `millrace mirror verify`. It is a client of both clusters, and changes neither. */

import type { Command } from 'commander';
import { partitionName } from '#client/call-leaders.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { replaysTopic, schemasTopic } from '#engine/base/feature-topics.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { anyOf } from '#engine/base/mirror-selection.ts';
import type { SourceActivity } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { inChunks } from '#features/common/in-chunks.ts';
import { requestsAtOnce } from '#features/common/requests-at-once.ts';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { hasOwnNotes } from '#features/dead-letters/copy-notes.ts';
import { readPositions } from '#features/mirror/admin/group-positions.ts';
import { hiddenText, sourceGaps } from '#features/mirror/admin/source-gaps.ts';
import { type MirrorStatus, readMirrorStatus } from '#features/mirror/admin/status.ts';
import { matchingTopics } from '#features/mirror/admin/stopping.ts';
import { type MirrorVerification, verifyPartition } from '#features/mirror/admin/verify-logs.ts';
import { hasLeftSource, verifyGroup } from '#features/mirror/admin/verify-offsets.ts';
import { untilWatched, unwatchedReason, watchedTopics } from '#features/mirror/admin/watch.ts';
import { connectSource, readSourceProperties, requireSameSource } from '#features/mirror/setup/source.ts';
import { configValue } from '#features/mirror/sync/described-topics.ts';
import { groupSelection, topicSelection } from '#features/mirror/sync/selection.ts';
import type { Context } from '../context.ts';
import { MirrorOutput, timeText } from './report.ts';

interface VerifyFlags {
  readonly sourceConfig?: string;
  readonly topics?: readonly string[];
  readonly groups?: readonly string[];
  readonly records: boolean;
  readonly waiveHidden?: true;
  readonly timeout?: number;
}

interface Difference {
  readonly topic: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly group?: string | undefined;
  readonly message: string;
}

interface Totals {
  partitionCount: number;
  recordCount: number;
  groupCount: number;
  readonly groupsAhead: string[];
}

export async function verify(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const name = command.args[0]!;
  const flags = command.opts<VerifyFlags>();
  const properties = await readSourceProperties(flags.sourceConfig);
  await context.withClient(command, async (local) => {
    const status = await readMirrorStatus(local, name);
    const { definition, topics: mirrored } = status;
    await using source = await connectSource(local, definition.bootstrapServers, properties);
    requireSameSource(source, definition);
    const verification = { source: source.client, local, definition, timeoutMs: flags.timeout ?? 30_000 };
    const theirs = new Map((await source.client.admin.allTopics()).map((topic) => [topic.name, topic]));
    const merged = new Set(definition.schemaRegistryUrl === null ? [] : [schemasTopic]);
    const isSelected = topicSelection(definition);
    const mayCompareNotes = theirs.has(replaysTopic) && isSelected(replaysTopic);
    if (mayCompareNotes && (await hasOwnNotes(local))) merged.add(replaysTopic);
    const listed = theirs.keys().filter((topic) => !merged.has(topic));
    const selected = [...listed, ...mirrored.map(({ topic }) => topic)].filter(isSelected);
    const waived = new Set(flags.topics === undefined ? definition.waivedTopics : []);
    const topics = matchingTopics(name, flags.topics ?? ['.*'], selected).filter((topic) => !waived.has(topic));
    const totals: Totals = { partitionCount: 0, recordCount: 0, groupCount: 0, groupsAhead: [] };
    let difference: Difference | null = null;
    for (const topic of flags.records ? topics : [])
      difference ??= await compareTopic(verification, topic, theirs.get(topic), totals);
    difference ??= await compareGroups(verification, status, flags.groups, new Set(topics), totals);
    difference ??= await findActivity(verification, name, flags, new Set(topics), totals);
    const gaps = await sourceGaps(source.client, (flags.groups ?? definition.groupsInclude).length > 0);
    const hidden = flags.waiveHidden ? null : await hiddenText(source.client, gaps);
    const skipped = [...waived, ...((flags.groups === undefined && definition.waivedGroups) || [])];
    if (skipped.length > 0) gaps.push(`What a promotion has waived is not compared: ${skipped.join(', ')}.`);
    for (const gap of gaps) report.note(`warning: ${gap}`);
    report.result({ name, ...totals, difference, gaps });
    if (difference !== null) {
      report.say(difference.message);
      context.status = 1;
      return;
    }
    if (hidden !== null) throw new CommandError(`No difference was found, but the comparison is incomplete. ${hidden}`);
    const since = definition.startTimeMs ? ` from ${timeText(definition.startTimeMs)} on` : '';
    if (flags.records)
      report.say(
        `Both clusters have the same ${countText(totals.recordCount, 'committed record')}${since} in ${countText(totals.partitionCount, 'partition')}.`,
      );
    report.say(`The offsets of ${countText(totals.groupCount, 'group')} are here.`);
    if (totals.groupsAhead.length > 0)
      report.say(`These groups are further ahead here: ${namesText(totals.groupsAhead)}.`);
  });
}

async function compareTopic(
  verification: MirrorVerification,
  topic: string,
  theirs: KnownTopic | undefined,
  totals: Totals,
): Promise<Difference | null> {
  const ours = await verification.local.admin.findTopic(topic);
  if (theirs === undefined) return { topic, message: `The source does not list topic ${topic}.` };
  if (ours === null) return { topic, message: `Topic ${topic} does not exist here.` };
  const [configs = []] = await describeConfigs(verification.local, [{ type: resourceType.topic, name: topic }]);
  const isReadOnly = configValue(configs, mirrorNameKey) !== null;
  const [here, there] = [ours.partitions.length, theirs.partitions.length];
  if (here < there || (isReadOnly && here > there))
    return { topic, message: `Topic ${topic} has ${countText(here, 'partition')} here, but ${there} at the source.` };
  const common = {
    topic,
    isReadOnly,
    isCompacted: configValue(configs, 'cleanup.policy')?.includes('compact') === true,
    hasSourceId: theirs.id !== zeroUuid,
  };
  for (const some of inChunks(theirs.partitions, requestsAtOnce)) {
    const results = await Promise.all(
      some.map(async ({ partition }) => ({
        partition,
        ...(await verifyPartition(verification, { ...common, partition })),
      })),
    );
    for (const { partition, count, difference } of results) {
      totals.partitionCount++;
      totals.recordCount += count;
      if (difference === null) continue;
      const { offset, what } = difference;
      return {
        topic,
        partition,
        offset,
        message: `Partition ${topic}-${partition} differs at offset ${offset}: ${what}.`,
      };
    }
  }
  return null;
}

/**
 * Only the coordinator knows whether an offset that is lower than the one here has changed since the cutover, and,
 * unless records were compared, whether a topic has newer ones.
 */
async function findActivity(
  { local, timeoutMs }: MirrorVerification,
  name: string,
  flags: VerifyFlags,
  topics: ReadonlySet<string>,
  { groupsAhead }: Totals,
): Promise<Difference | null> {
  const first = await readMirrorStatus(local, name);
  const topic = watchedTopics(first).find((each) => topics.has(each));
  const needsWatch = groupsAhead.length > 0 || (!flags.records && flags.groups === undefined);
  if (topic === undefined || !needsWatch) return activityIn(first, flags, topics);
  const status = await untilWatched(local, name, timeoutMs);
  const reason = unwatchedReason(status);
  const message = `It is unknown whether the source is still used for ${topic}, because ${reason}.`;
  return activityIn(status, flags, topics) ?? (reason === null ? null : { topic, message });
}

function activityIn(
  { sync }: MirrorStatus,
  { groups, records }: VerifyFlags,
  topics: ReadonlySet<string>,
): Difference | null {
  const isWanted = anyOf(groups ?? []);
  const counts = ({ group }: SourceActivity) =>
    group === undefined ? !records && groups === undefined : groups === undefined || isWanted(group);
  const found = sync?.flatMap(({ activity = [] }) => activity).find((each) => topics.has(each.topic) && counts(each));
  return found ?? null;
}

async function compareGroups(
  verification: MirrorVerification,
  { definition, locations }: MirrorStatus,
  patterns: readonly string[] | undefined,
  topics: ReadonlySet<string>,
  totals: Totals,
): Promise<Difference | null> {
  const [isSelected, moved] = [groupSelection(definition), new Set(locations.groups?.here)];
  const isWanted =
    patterns === undefined
      ? (group: string) => isSelected(group) && !definition.waivedGroups?.includes(group)
      : anyOf(patterns);
  const groups = (await verification.source.admin.groups()).filter(({ groupId }) => isWanted(groupId));
  const compared: string[] = [];
  for (const listed of groups.sort((a, b) => a.groupId.localeCompare(b.groupId, 'en'))) {
    const group = listed.groupId;
    const [first] = (await readPositions(verification.source, listed, (topic) => topics.has(topic))).positions;
    if (first === undefined) continue;
    // A member commits when it leaves, so the offsets are compared afterwards.
    if ((patterns !== undefined || moved.has(group)) && !(await hasLeftSource(verification, listed))) {
      const message = `Group ${group} still has members at the source, so its offsets are not final.`;
      return { topic: first.topic, group, message };
    }
    const result = await verifyGroup(verification, listed, topics);
    if (result === null) continue;
    totals.groupCount = compared.push(group);
    if (result.isAhead) totals.groupsAhead.push(group);
    if (result.redelivery !== null) return { topic: first.topic, group, message: result.redelivery };
    if (result.behind === null) continue;
    const { topic, partition, offset, localOffset } = result.behind;
    const message = `Group ${group} has offset ${offset} in ${partitionName(result.behind)} at the source, but ${localOffset ?? 'none'} here.`;
    return { topic, partition, offset, group, message };
  }
  const unused = patterns?.find((pattern) => !compared.some(anyOf([pattern])));
  if (unused !== undefined)
    throw new CommandError(`No group that matches ${unused} has offsets in these topics at the source`);
  return null;
}
