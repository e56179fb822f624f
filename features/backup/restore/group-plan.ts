/** Plans the groups' offsets and configs, and flags offsets that may differ from those at the restore time. */

import { abbreviateList } from '../../common/text/names-text.ts';
import { timeText } from '../../common/text/time.ts';
import type { GroupsPart, Manifest } from '../format/manifest.ts';
import type { ChosenTopic } from './choose.ts';
import { type Position, positionsAt } from './commits.ts';
import type { RestoreDifference } from './differences.ts';
import { addOffset, groupIn, type PlannedGroup } from './groups.ts';
import type { PlannedTopic } from './plan.ts';
import type { TransactionOutcomes } from './transactions.ts';

/** Older backups do not record a commit's transaction, which may be split if it is this close to the restore time. */
const markerSpreadMs = 100;

export interface GroupPlanContext {
  readonly atMs: number | null;
  readonly outcomes: TransactionOutcomes;
  usesTransactions(): Promise<boolean>;
  readonly differences: RestoreDifference[];
  groups(manifest: Manifest): Promise<GroupsPart>;
}

export async function planGroups(topics: readonly PlannedTopic[], whole: Manifest | null, facts: GroupPlanContext) {
  const planned = new Map<string, PlannedGroup>();
  const backupsOf = ({ manifest, before }: ChosenTopic): string => `${before?.manifest.id} ${manifest.id}`;
  for (const own of Map.groupBy(topics, ({ chosen }) => backupsOf(chosen)).values()) {
    const { manifest, before } = own[0]!.chosen;
    const part = await facts.groups(manifest);
    const earlier = before === null ? null : await facts.groups(before.manifest);
    const atMs = facts.atMs !== null && facts.atMs < manifest.takenAtMs ? facts.atMs : Number.POSITIVE_INFINITY;
    const byTopic = Map.groupBy(positionsAt(part, earlier, atMs, facts.outcomes), ({ topic }) => topic);
    for (const { name, chosen, partitions } of own) {
      const positions = (byTopic.get(chosen.entry.name) ?? []).filter(({ partition }) => partition < partitions.length);
      for (const each of positions) addOffset(planned, each, name, partitions[each.partition]!.restorePoint.endOffset);
      facts.differences.push(...inexactOffsets(chosen.entry.name, positions));
    }
    const names = new Set(own.map(({ chosen }) => chosen.entry.name));
    facts.differences.push(...(await unknownCommits(part, names, atMs, facts)));
  }
  for (const { name, configs } of whole === null ? [] : (await facts.groups(whole)).groups) {
    if (Object.keys(configs).length > 0) groupIn(planned, name).configs = configs;
  }
  return [...planned.values()];
}

function inexactOffsets(topic: string, positions: readonly Position[]): RestoreDifference[] {
  const doubtful = positions.filter(({ isExact }) => !isExact);
  return [...Map.groupBy(doubtful, ({ isTransactional }) => isTransactional)].map(([needsFlag, own]) => {
    const groups = [...new Set(own.map(({ group }) => group))].sort();
    const cause = `the backups may lack the last commits of ${abbreviateList(groups)} before that time`;
    const effect = needsFlag ? 'repeat transactions that are already committed' : 'read records again';
    const text = `${cause}. These groups get the last offsets that are known, if any, and may ${effect}`;
    return { kind: 'offsets', topic, groups, needsFlag, text };
  });
}

/** Reports uncertainties that cannot be attributed to individual groups. */
async function unknownCommits(part: GroupsPart, topics: ReadonlySet<string>, atMs: number, facts: GroupPlanContext) {
  const found: RestoreDifference[] = [];
  const fromMs = Math.max(part.historyFromMs, part.incompleteUntilMs ?? 0);
  if (fromMs > atMs) {
    const text = `The backups contain every commit only from ${timeText(fromMs)} on. A group that was deleted before then may get no offsets`;
    found.push({ kind: 'offsets', topic: null, needsFlag: false, text });
  }
  if (part.deleted !== undefined) return found;
  const isNear = ({ timeMs }: { readonly timeMs: number }): boolean => Math.abs(timeMs - atMs) <= markerSpreadMs;
  const groups = part.groups
    .filter(({ offsets }) => offsets.some((each) => topics.has(each.topic) && [...each.history, each].some(isNear)))
    .map(({ name }) => name);
  if (groups.length === 0 || !(await facts.usesTransactions())) return found;
  const text = `The backup is from an older release and does not record which transactions the commits of ${abbreviateList(groups)} at that time belong to. These groups may skip or repeat one transaction`;
  return [...found, { kind: 'offsets', topic: null, groups, needsFlag: true, text } as const];
}
