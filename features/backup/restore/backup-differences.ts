/** Differences caused by the choice of backups. */
import pMap from 'p-map';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { abbreviateList } from '../../common/text/names-text.ts';
import { timeText } from '../../common/text/time.ts';
import type { Manifest } from '../format/manifest.ts';
import { isComplete, type OmissionKind, omissionKind } from '../omissions.ts';
import type { Backups, Choice, ChosenTopic } from './choose.ts';
import type { RestoreDifference } from './differences.ts';
import type { PlannedRecords } from './records.ts';

/** Matches the backup warning that a compacted partition may be missing keys. */
const overtaken = /^(\S+)-(\d+) was compacted faster/;

/** Matches the backup warnings about records missing from a topic. */
const ofTopic = /^topic (\S+): /;

export async function hasTransactions(topics: PlannedRecords['topics'], among: readonly ChosenTopic[]) {
  let found = false;
  const partitions = among.flatMap((topic) => topics.get(topic)!);
  await pMap(
    partitions,
    async ({ records }) => {
      if (!found && (await records.hasTransactions())) found = true;
    },
    { concurrency: requestsAtOnce },
  );
  return found;
}

/** Reports state that is known only from a backup older than the restore time. */
export async function earlierStates(
  topics: PlannedRecords['topics'],
  atMs: number | null,
): Promise<RestoreDifference[]> {
  const all = [...topics.keys()];
  const timeOf = ({ manifest }: ChosenTopic): number => Math.min(manifest.takenAtMs, atMs ?? manifest.takenAtMs);
  const newestMs = all.reduce((max, topic) => Math.max(max, timeOf(topic)), 0);
  const older = all.filter((topic) => timeOf(topic) < (atMs ?? newestMs));
  const found: RestoreDifference[] = [];
  if (all.some(({ before }) => before !== null)) {
    const text = 'A topic or a configuration that was created and deleted between two backups is in neither of them';
    found.push({ kind: 'configuration', topic: null, needsFlag: false, text });
  }
  for (const [{ id, takenAtMs }, own] of Map.groupBy(older, ({ manifest }) => manifest)) {
    const newer = all.filter((topic) => timeOf(topic) > takenAtMs);
    const needsFlag = (await hasTransactions(topics, own)) && (await hasTransactions(topics, newer));
    const state = `backup ${id} ends at ${timeText(takenAtMs)}, ${atMs === null ? 'before the others' : 'before --at'}, and the topic comes back as it was then`;
    const split = `. Later transactions are restored only in ${abbreviateList(newer.map(({ entry }) => entry.name))}`;
    const text = needsFlag ? state + split : state;
    for (const { entry } of own) found.push({ kind: 'earlier-state', topic: entry.name, needsFlag, text });
  }
  return found;
}

/**
 * Splits the warnings of the backups into differences and notes. `wanted` holds the names in `--topics`. Throws
 * DamagedBackup.
 */
export async function backupWarnings(
  backups: Pick<Backups, 'ids' | 'manifest'>,
  { topics, whole }: Pick<Choice, 'topics' | 'whole'>,
  wanted: readonly string[] | null,
): Promise<{ readonly differences: RestoreDifference[]; readonly notes: string[] }> {
  const [differences, notes]: [RestoreDifference[], string[]] = [[], []];
  const used = topics.flatMap((topic) => (topic.before === null ? [topic] : [topic.before, topic]));
  const byBackup = Map.groupBy(used, ({ manifest }) => manifest);
  if (whole !== null && !byBackup.has(whole)) byBackup.set(whole, []);
  const affectsRestore: Record<OmissionKind, boolean> = {
    // A topic that is named comes from the latest backup that has it.
    topics: wanted?.some((name) => name.includes('*')) ?? true,
    users: wanted === null,
    groups: true,
    transactions: true,
    // This is reported for its partition, if that is restored.
    keys: false,
  };
  for (const [manifest, own] of byBackup) {
    const names = new Set(own.map(({ entry }) => entry.name));
    const omissions: string[] = [];
    for (const warning of manifest.warnings) {
      const about = ofTopic.exec(warning)?.[1];
      if (about !== undefined && !names.has(about)) continue;
      const [, topic, partition] = overtaken.exec(warning) ?? [];
      const [text, kind] = [`Backup ${manifest.id}: ${warning}`, omissionKind(warning)];
      if (names.has(topic!))
        differences.push({ kind: 'compacted', topic: topic!, partitions: [Number(partition)], needsFlag: true, text });
      else if (kind !== null && affectsRestore[kind]) omissions.push(warning);
      else notes.push(text);
    }
    if (omissions.length === 0) continue;
    const text = `Backup ${manifest.id} is incomplete: ${omissions.join('; ')}${await completeAlternative(backups, manifest)}`;
    differences.push({ kind: 'incomplete', topic: null, needsFlag: true, text });
  }
  return { differences, notes };
}

async function completeAlternative(backups: Pick<Backups, 'ids' | 'manifest'>, incomplete: Manifest): Promise<string> {
  for (const id of backups.ids.filter((each) => each < incomplete.id).reverse()) {
    const other = await backups.manifest(id);
    const isOfSeries =
      other.clusterId === incomplete.clusterId && other.selection?.join() === incomplete.selection?.join();
    if (isOfSeries && isComplete(other)) return `. \`--backup ${id}\` restores the last complete one`;
  }
  return '';
}
