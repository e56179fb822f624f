/** Determines how a restored topic may differ from its state at the restore time. Pure. */

import { abbreviateList } from '../../common/text/names-text.ts';
import { timeText } from '../../common/text/time.ts';
import type { ChosenTopic } from './choose.ts';
import { type DifferenceKind, type RestoreDifference, rangeText } from './differences.ts';
import { hasDiverged } from './history.ts';
import { hasOldTimestamps, type PartitionRecords, type PlannedRecords } from './records.ts';

/** `atMs` is null for the newest state. */
export function topicDifferences(topics: PlannedRecords['topics'], atMs: number | null): RestoreDifference[] {
  const areAllEmpty = topics.values().every(isEmpty);
  return [...topics].flatMap(([topic, partitions]) => differencesOf(topic, partitions, atMs, areAllEmpty));
}

function isEmpty(partitions: readonly PartitionRecords[]): boolean {
  return partitions.every(({ restorePoint, records }) => restorePoint.endOffset <= records.history.startOffset);
}

function differencesOf(
  topic: ChosenTopic,
  partitions: readonly PartitionRecords[],
  atMs: number | null,
  areAllEmpty: boolean,
) {
  const isBetween = atMs !== null && atMs < topic.manifest.takenAtMs;
  const rules = isBetween ? [...recordRules(topic), damageRule] : [damageRule];
  const found = rules.flatMap(({ kind, needsFlag, detail, text }): RestoreDifference[] => {
    const details = partitions.map((each) => [each.entry.partition, detail(each)] as const).filter(([, own]) => own);
    if (details.length === 0) return [];
    const where = { topic: topic.entry.name, partitions: details.map(([partition]) => partition) };
    return [{ kind, ...where, needsFlag, text: text(abbreviateList(details.map(([, own]) => String(own)))) }];
  });
  if (!isBetween) return found;
  return [
    ...found,
    ...emptyTopicDifferences(topic, partitions, areAllEmpty),
    ...settingChanges(topic, partitions.length),
  ];
}

interface Rule {
  readonly kind: DifferenceKind;
  readonly needsFlag: boolean;
  /** What the rule finds in a partition; false if it finds nothing. */
  detail(partition: PartitionRecords): string | false;
  text(details: string): string;
}

const damageRule: Rule = {
  kind: 'damaged',
  needsFlag: true,
  detail({ entry, restorePoint, damaged }) {
    // A segment after the restore point matters only for the markers of transactions that are open there.
    const needed = damaged.filter(
      ([{ startOffset }]) => startOffset <= restorePoint.endOffset || restorePoint.closings.length > 0,
    );
    const texts = needed.map(([{ startOffset, endOffset }, cause]) => {
      return `${rangeText(entry.partition, { startOffset, endOffset: endOffset + 1 })} (${cause})`;
    });
    return texts.length > 0 && abbreviateList(texts);
  },
  text: (details) =>
    `the backup is damaged at offsets ${details}. These records are left out, and transactions that reach into them are incomplete`,
};

function recordRules(topic: ChosenTopic): Rule[] {
  const { before: earlier, manifest } = topic;
  const exact = `--backup ${(earlier?.manifest ?? manifest).id}${earlier === null ? ' without --at' : ''}`;
  const advice = `\`${exact}\` restores the exact state of ${timeText((earlier?.manifest ?? manifest).takenAtMs)}`;
  return [
    {
      kind: 'missing-records',
      needsFlag: true,
      detail({ entry: { partition, startOffset }, before, restorePoint }) {
        const savedEnd = before?.endOffset ?? 0;
        const isLost = startOffset > savedEnd && (earlier !== null || restorePoint.endOffset <= startOffset);
        return isLost && rangeText(partition, { startOffset: savedEnd, endOffset: startOffset });
      },
      text: (details) => `offsets ${details} were deleted before a backup had copied them. ${advice}`,
    },
    {
      kind: 'missing-records',
      needsFlag: false,
      detail: ({ entry, restorePoint }) =>
        earlier === null && entry.startOffset > 0 && restorePoint.endOffset > entry.startOffset && '-',
      text: () => 'no backup is from before that time, so records that were deleted after it do not come back',
    },
    {
      kind: 'deleted-records',
      needsFlag: false,
      detail: ({ entry, before }) => before !== undefined && entry.startOffset > before.startOffset && '-',
      text: () =>
        'the records that were deleted between the two backups are restored, including those deleted before that time',
    },
    {
      kind: 'timestamps',
      needsFlag: false,
      detail: (partition) => hasOldTimestamps(topic, partition) && '-',
      text: () => 'its producers set old timestamps, so it may also get records that were written after that time',
    },
    {
      kind: 'replaced-records',
      needsFlag: true,
      detail: ({ entry, before }) => before !== undefined && hasDiverged(before, entry) && String(entry.partition),
      text: (details) =>
        `an unclean election has replaced records of partitions ${details} between the two backups, and the new ones are restored. ${advice}`,
    },
    {
      kind: 'compacted',
      needsFlag: true,
      detail({ entry, before, restorePoint, firstGapOffset }) {
        // Compaction is harmless if the whole log is restored, because it includes the newer value of each key.
        const isWhole =
          before === undefined && restorePoint.endOffset === entry.endOffset && restorePoint.closings.length === 0;
        return (
          firstGapOffset <= restorePoint.endOffset && !isWhole && `${firstGapOffset} of partition ${entry.partition}`
        );
      },
      text: (details) =>
        `compaction has removed records that no backup has, from offset ${details} on. Keys that were written again after that time may have an older value or none, and deleted keys may come back. ${advice}`,
    },
    {
      kind: 'transaction',
      needsFlag: true,
      detail: ({ entry, doubtful }) => doubtful.length > 0 && `${doubtful.join(', ')} in partition ${entry.partition}`,
      text: (details) =>
        `the markers do not show which transaction of producer ${details} was the last one committed by then, so it may be restored in part. A slightly different time may be exact, and ${advice}`,
    },
  ];
}

/**
 * A mistyped year must not silently restore an empty topic. The time is plausible if another topic has records by then.
 */
function emptyTopicDifferences(
  { entry, before }: ChosenTopic,
  partitions: readonly PartitionRecords[],
  needsFlag: boolean,
): RestoreDifference[] {
  if (before !== null || !isEmpty(partitions) || entry.sizeBytes === 0) return [];
  const text = 'the backup has records, but none from that time or before, so the topic will be empty';
  return [{ kind: 'empty', topic: entry.name, needsFlag, text }];
}

/** Configs and partition counts are known only as of each backup. */
function settingChanges({ entry, manifest, before }: ChosenTopic, partitionCount: number): RestoreDifference[] {
  const note = (kind: DifferenceKind, text: string) => ({ kind, topic: entry.name, needsFlag: false, text });
  if (before === null) {
    const text = `no backup has it from before that time, so it gets the configuration and partitions of backup ${manifest.id}, and the records whose timestamps are early enough`;
    return [note('configuration', text)];
  }
  const found: RestoreDifference[] = [];
  const [then, later] = [before.entry.configs, entry.configs];
  const changes = Object.keys({ ...then, ...later })
    .filter((key) => then[key] !== later[key])
    .map((key) => `${key} is ${then[key] ?? 'the default'} and later became ${later[key] ?? 'the default'}`);
  if (changes.length > 0) {
    found.push(
      note('configuration', `it gets the configuration of backup ${before.manifest.id}: ${changes.join('; ')}`),
    );
  }
  if (entry.partitionCount !== before.entry.partitionCount) {
    const counts = `from ${before.entry.partitionCount} to ${entry.partitionCount} partitions`;
    found.push(note('partitions', `it grew ${counts} between the two backups, and gets ${partitionCount}`));
  }
  return found;
}
