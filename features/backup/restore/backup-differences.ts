/** Differences caused by the choice of backups. */
import pMap from 'p-map';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { abbreviateList } from '../../common/text/names-text.ts';
import { timeText } from '../../common/text/time.ts';
import type { ChosenTopic } from './choose.ts';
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

/** Splits the warnings of the backups into differences and notes. */
export function backupWarnings(
  topics: readonly ChosenTopic[],
  differences: RestoreDifference[],
  notes: string[],
): void {
  const used = topics.flatMap((topic) => (topic.before === null ? [topic] : [topic.before, topic]));
  for (const [{ id, warnings }, own] of Map.groupBy(used, ({ manifest }) => manifest)) {
    const names = new Set(own.map(({ entry }) => entry.name));
    for (const warning of warnings) {
      const about = ofTopic.exec(warning)?.[1];
      if (about !== undefined && !names.has(about)) continue;
      const [, topic, partition] = overtaken.exec(warning) ?? [];
      const text = `Backup ${id}: ${warning}`;
      if (!names.has(topic!)) notes.push(text);
      else
        differences.push({ kind: 'compacted', topic: topic!, partitions: [Number(partition)], needsFlag: true, text });
    }
  }
}
