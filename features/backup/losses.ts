/** Detects when a backup holds less of a topic than its retention settings and the previous backup imply. Pure. */

import { abbreviateList } from '../common/text/names-text.ts';
import type { PartitionEntry } from './format/manifest.ts';
import type { SavedSettings } from './settings.ts';

export interface ComparedTopic {
  readonly name: string;
  readonly settings: Pick<SavedSettings, 'retentionMs' | 'retentionBytes' | 'isTiered'>;
  /** The log start offsets when the backup began. */
  readonly starts: readonly number[];
  readonly partitions: readonly PartitionEntry[];
  /** Empty if no earlier backup has the topic. */
  readonly earlier: readonly PartitionEntry[];
}

/** Warnings for the manifest. */
export function lossesOf({ name, settings, starts, partitions, earlier }: ComparedTopic, nowMs: number): string[] {
  // Kafka Streams deletes the records of these topics as soon as it has processed them.
  if (name.endsWith('-repartition')) return [];
  const unsaved: string[] = [];
  const unexpired: string[] = [];
  for (const { partition, startOffset } of partitions) {
    const range = (from: number, to = startOffset) => `${from} to ${to - 1} of partition ${partition}`;
    const before = earlier[partition];
    const savedEnd = before?.endOffset ?? (earlier.length > 0 ? 0 : starts[partition]!);
    if (startOffset > savedEnd) unsaved.push(range(savedEnd));
    if (before !== undefined) {
      const end = Math.min(startOffset, before.endOffset);
      if (end > before.startOffset && !mayHaveExpired(before, end, settings, nowMs)) {
        unexpired.push(range(before.startOffset, end));
      }
    } else if (settings.isTiered && settings.retentionMs < 0 && settings.retentionBytes < 0 && savedEnd > 0) {
      unexpired.push(range(0, savedEnd));
    }
  }
  const warnings: string[] = [];
  if (unsaved.length > 0) {
    warnings.push(`topic ${name}: offsets ${abbreviateList(unsaved)} were deleted before any backup had copied them`);
  }
  if (unexpired.length > 0) {
    const check = settings.isTiered ? ' and run `millrace remote check`' : '';
    warnings.push(
      `topic ${name}: the log start has moved past offsets ${abbreviateList(unexpired)}, which retention had not expired. ` +
        `Unless they were deleted on purpose, keep the earlier backups${check}`,
    );
  }
  return warnings;
}

function mayHaveExpired(before: PartitionEntry, end: number, settings: ComparedTopic['settings'], nowMs: number) {
  if (settings.retentionBytes >= 0) return true;
  // A segment that reaches beyond the new log start also has the timestamps of newer records.
  const removed = before.segments.filter(({ endOffset }) => endOffset < end);
  const oldestMs = nowMs - settings.retentionMs;
  return settings.retentionMs >= 0 && removed.every(({ maxTimestampMs }) => maxTimestampMs <= oldestMs);
}
