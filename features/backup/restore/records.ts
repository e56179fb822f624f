/** Determines the records to restore for each partition, without writing anything. */

import { inParallel } from '#engine/base/in-parallel.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import type { BackupDestination } from '../format/destination.ts';
import { DamagedBackup } from '../format/documents.ts';
import type { GroupsPart, Manifest, PartitionEntry, SegmentEntry } from '../format/manifest.ts';
import type { ChosenTopic } from './choose.ts';
import { evidenceIn } from './commits.ts';
import { type Damage, findDamage } from './damage.ts';
import { historyOf, mergeHistories } from './history.ts';
import type { RestorePoint } from './restore-point.ts';
import { BackedUpPartition, type Scan } from './source.ts';
import { type Evidence, TransactionOutcomes } from './transactions.ts';

/**
 * An instant restore verifies up to this many bytes, which takes about a second. Beyond that, it only lists the
 * objects.
 */
const maxVerifiedBytes = 64 * 1024 * 1024;
/** A producer may hold a record this long before it is written. */
const usualDelayMs = 1000;

export interface PartitionRecords {
  /** Without the damaged segments. */
  readonly records: BackedUpPartition;
  readonly restorePoint: RestorePoint;
  /** The partition in the chosen backup, and in the backup before the restore time. */
  readonly entry: PartitionEntry;
  readonly before: PartitionEntry | undefined;
  readonly damaged: readonly (readonly [SegmentEntry, string])[];
  /** The first offset after the earlier backup that compaction has removed; infinite if none was seen. */
  readonly firstGapOffset: number;
  /** See `Scan.oldestMs`. */
  readonly oldestMs: number;
  /** The producers whose transaction outcome in this partition had to be guessed. */
  readonly doubtful: readonly bigint[];
}

export interface PlannedRecords {
  readonly topics: ReadonlyMap<ChosenTopic, readonly PartitionRecords[]>;
  readonly outcomes: TransactionOutcomes;
  /** Every segment was read and compared with its checksums. */
  readonly isVerified: boolean;
}

export interface RecordPlanOptions {
  readonly atMs: number | null;
  readonly verify: boolean;
  readonly mayBorrow: boolean;
  groups(manifest: Manifest): Promise<GroupsPart>;
}

interface Source extends Pick<PartitionRecords, 'records' | 'entry' | 'before'> {
  readonly topic: ChosenTopic;
}

export async function planRecords(
  place: BackupDestination,
  chosen: readonly ChosenTopic[],
  options: RecordPlanOptions,
) {
  const { atMs, mayBorrow } = options;
  const listed = await sourcesOf(place, chosen, atMs);
  const segments = listed.flatMap(({ records }) => records.history.segments);
  const isSmall = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) <= maxVerifiedBytes;
  const checks = { needsIndexes: mayBorrow || atMs !== null, reads: options.verify || (mayBorrow && isSmall) };
  const damage = await findDamage(
    place,
    listed.map(({ records }) => records),
    checks,
  );
  const sources = listed.map((source) => withoutDamaged(source, damage));
  const scans = new Map<Source, Scan>();
  const evidence: Evidence[][] = [];
  if (atMs !== null) {
    await inParallel(sources, requestsAtOnce, async (source) => {
      scans.set(source, await source.records.scan(atMs, isCompacted(source.topic)).catch(adviseVerify));
    });
    for (const { finder } of scans.values()) evidence.push(finder.evidence());
    for (const manifest of new Set(chosen.map((each) => each.manifest))) {
      if (manifest.takenAtMs > atMs) evidence.push([...evidenceIn(await options.groups(manifest), atMs)]);
    }
  }
  const outcomes = new TransactionOutcomes(evidence.flat());
  const topics = new Map<ChosenTopic, PartitionRecords[]>(chosen.map((topic) => [topic, []]));
  for (const source of sources) {
    const {
      finder,
      firstGapOffset = Number.POSITIVE_INFINITY,
      oldestMs = Number.POSITIVE_INFINITY,
    } = scans.get(source) ?? {};
    const doubtful = (finder?.evidence() ?? []).flatMap(({ producerId, pending }) =>
      pending !== null && !outcomes.isCertain(producerId) ? producerId : [],
    );
    const restorePoint = finder?.finish(outcomes) ?? restorePointAtEnd(source.records);
    const planned = { ...source, restorePoint, firstGapOffset, oldestMs, doubtful };
    const exact = needsLaterBackup(planned) ? await fromLaterBackup(place, planned, checks) : null;
    topics.get(source.topic)!.push(exact ?? planned);
  }
  for (const [topic, partitions] of topics) topics.set(topic, withoutLaterPartitions(topic, partitions));
  return { topics, outcomes, isVerified: checks.reads } satisfies PlannedRecords;
}

async function sourcesOf(
  place: BackupDestination,
  topics: readonly ChosenTopic[],
  atMs: number | null,
): Promise<Source[]> {
  const sources: Source[] = [];
  await inParallel(topics, requestsAtOnce, async (topic) => {
    const earlier = topic.before === null ? [] : await place.partitions(topic.before.entry);
    const isCertain = atMs === null || topic.manifest.takenAtMs <= atMs;
    for (const entry of await place.partitions(topic.entry)) {
      const before = earlier[entry.partition];
      const history = before === undefined ? historyOf(entry, isCertain) : mergeHistories(before, entry, atMs!);
      const records = new BackedUpPartition(place.segments, topic.entry, entry.partition, history);
      sources.push({ topic, entry, before, records });
    }
  });
  return sources;
}

/** Whether records that were written after the earlier backup have timestamps from before it. */
export function hasOldTimestamps({ before }: ChosenTopic, { oldestMs }: PartitionRecords): boolean {
  return before !== null && oldestMs < before.manifest.takenAtMs - usualDelayMs;
}

/**
 * Joining two backups of a compacted log can bring back a key whose tombstone is in neither. If nothing was written
 * after the restore point, the later backup alone has the exact value of every key.
 */
function needsLaterBackup(planned: Source & PartitionRecords): boolean {
  const { topic, entry, before, restorePoint, firstGapOffset } = planned;
  const isAtEnd = restorePoint.endOffset === entry.endOffset && restorePoint.closings.length === 0;
  const isUnchanged = isAtEnd && before?.startOffset === entry.startOffset && !hasOldTimestamps(topic, planned);
  return isUnchanged && firstGapOffset <= entry.endOffset;
}

/** Returns null if the later backup is damaged. */
async function fromLaterBackup(
  place: BackupDestination,
  planned: Source & PartitionRecords,
  checks: Parameters<typeof findDamage>[2],
): Promise<PartitionRecords | null> {
  const { topic, entry } = planned;
  const records = new BackedUpPartition(place.segments, topic.entry, entry.partition, historyOf(entry, true));
  const damage = await findDamage(place, [records], checks);
  return damage.size > 0 ? null : { ...planned, records, firstGapOffset: Number.POSITIVE_INFINITY };
}

function withoutDamaged(source: Source, damage: Damage): Source & Pick<PartitionRecords, 'damaged'> {
  const { segments } = source.records.history;
  const damaged = segments.flatMap((each) => (damage.has(each) ? [[each, damage.get(each)!] as const] : []));
  return { ...source, damaged, records: source.records.withSegments(segments.filter((each) => !damage.has(each))) };
}

function adviseVerify(error: unknown): never {
  if (!(error instanceof DamagedBackup)) throw error;
  throw new DamagedBackup(`${error.message}. With --verify, the restore can leave out the damaged segments`);
}

function isCompacted({ entry, before }: ChosenTopic): boolean {
  return [entry, before?.entry].some((each) => each?.configs['cleanup.policy']?.includes('compact'));
}

function restorePointAtEnd({ history: { endOffset, openTransactions } }: BackedUpPartition): RestorePoint {
  const closings = openTransactions.map(({ producerId, producerEpoch }) => {
    return { producerId: BigInt(producerId), producerEpoch, isCommit: false };
  });
  return { endOffset, closings };
}

/**
 * Partitions added between the two backups are assumed to postdate the restore time, unless one may have had records.
 */
function withoutLaterPartitions({ before }: ChosenTopic, partitions: PartitionRecords[]): PartitionRecords[] {
  const count = before?.entry.partitionCount ?? partitions.length;
  const isUnused = ({ restorePoint, firstGapOffset, damaged }: PartitionRecords): boolean =>
    restorePoint.endOffset === 0 && firstGapOffset > 0 && damaged.length === 0;
  return partitions.slice(count).every(isUnused) ? partitions.slice(0, count) : partitions;
}
