/**
 * LOG_ALIGNMENT: compares local logs with the source's before fetching. Records are discarded only during the initial
 * copy.
 */
import { KafkaError } from '#client/errors.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import type { FailureReason } from '#engine/protocol/mirror-report.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import type { FetchEnvironment, SourceConnection } from './clusters.ts';
import { commonEnd, differAt, type EpochEnd } from './divergence.ts';
import type { MirroredPartition } from './partition.ts';

/** A partition with its source metadata. */
export interface LocatedPartition {
  readonly partition: MirroredPartition;
  readonly sourceTopicId: string;
  readonly sourceEpoch: number;
}

export type AlignmentOutcome =
  | { readonly kind: 'aligned' }
  | { readonly kind: 'retry'; readonly error: string | null }
  | { readonly kind: 'failed'; readonly reason: FailureReason; readonly message: string; readonly offset?: number };

/** Later versions name topics by their IDs. */
export const lastFetchWithNames = 12;
const lookUp = { earliest: -2n, latest: -1n } as const;

interface Entry extends LocatedPartition {
  log: MirroredLog;
  /** The offset up to which both logs agree, as far as is known. */
  commonOffset: number;
  /** Null until a problem is found. */
  outcome: AlignmentOutcome | null;
}

export function retryAfter(code: number, about: string, message: string | null = null): AlignmentOutcome {
  return { kind: 'retry', error: new KafkaError(code, about, message).message };
}

/** Returns one outcome for each partition. `connection` goes to their leader. Throws NoResponse or KafkaError. */
export async function align(
  environment: FetchEnvironment,
  connection: SourceConnection,
  located: readonly LocatedPartition[],
  startTimeMs: number | null,
): Promise<readonly AlignmentOutcome[]> {
  const logs = await environment.destination.alter(
    mirrorAction.describe,
    located.map(({ partition }) => changeOf(partition, -1)),
  );
  const entries = located.map((each, index): Entry => {
    const log = logs[index]!;
    if (log.errorCode === 0) each.partition.described(log.logStartOffset, log.endOffset, log.maxTimestampMs);
    const outcome = log.errorCode === 0 ? null : retryAfter(log.errorCode, each.partition.name, log.errorMessage);
    return { ...each, log, commonOffset: log.endOffset, outcome };
  });
  const open = (): Entry[] => entries.filter(({ outcome }) => outcome === null);
  await readSourceOffsets(environment, connection, open());
  if (startTimeMs !== null) await findStartTime(connection, open(), startTimeMs);
  await compareEpochs(connection, open());
  for (const entry of open()) {
    const { wasOutOfRange, endOffset, sourceStartOffset, sourceEndOffset } = entry.partition;
    // A new leader's high watermark may lag, so use it only if the epochs do not explain the out-of-range fetch.
    const isUnexplained = wasOutOfRange && entry.commonOffset === endOffset && endOffset >= sourceStartOffset;
    if (isUnexplained) entry.commonOffset = Math.min(endOffset, sourceEndOffset);
    if (entry.partition.topic.sourceId === null) await compareLastBatch(environment, connection, entry);
    entry.outcome ??= failureOf(entry);
  }
  await skipToSourceStart(environment, open());
  return entries.map(({ outcome }) => outcome ?? { kind: 'aligned' });
}

export function changeOf({ topic, index, endOffset }: MirroredPartition, offset: number) {
  return { topicId: topic.id, partition: index, afterOffset: endOffset, offset, batches: emptyBytes };
}

function byTopic<T>(entries: readonly Entry[], partitionOf: (entry: Entry) => T): [string, T[]][] {
  const groups = Map.groupBy(entries, ({ partition }) => partition.topic.name);
  return Array.from(groups, ([name, some]) => [name, some.map(partitionOf)]);
}

/** Yields each entry with its result. Entries with an error or without a result are to be retried. */
function* withResults<Result extends { readonly errorCode: number }>(
  entries: readonly Entry[],
  results: Iterable<readonly [name: string, Result]>,
): Generator<[Entry, Result]> {
  const byName = new Map(results);
  for (const entry of entries) {
    const result = byName.get(entry.partition.name);
    const code = result?.errorCode ?? errorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (code === 0) yield [entry, result!];
    else entry.outcome = retryAfter(code, `${entry.partition.name} at the source`);
  }
}

async function listOffsets(connection: SourceConnection, entries: readonly Entry[], timestamp: bigint) {
  const topics = byTopic(entries, ({ partition, sourceEpoch }) => ({
    partitionIndex: partition.index,
    currentLeaderEpoch: sourceEpoch,
    timestamp,
  })).map(([name, partitions]) => ({ name, partitions }));
  const response = await connection.call(apiKey.ListOffsets, { replicaId: readerId.consumer, topics });
  const results = response.topics.flatMap(({ name, partitions }) =>
    partitions.map((each) => [`${name}-${each.partitionIndex}`, each] as const),
  );
  return new Map(withResults(entries, results));
}

/** A compacted topic is copied whole, because an old record may be the current value of its key. */
async function findStartTime(connection: SourceConnection, entries: readonly Entry[], timeMs: number): Promise<void> {
  const asked = entries.filter(({ partition: { topic, endOffset, logStartOffset, sourceStartOffset } }) => {
    return topic.tombstoneRetentionMs === null && (endOffset === 0 || logStartOffset > sourceStartOffset);
  });
  if (asked.length === 0) return;
  for (const [{ partition }, { offset }] of await listOffsets(connection, asked, BigInt(timeMs))) {
    partition.startTimeOffset = offset < 0n ? partition.sourceEndOffset : Number(offset);
  }
}

async function readSourceOffsets({ clock }: FetchEnvironment, connection: SourceConnection, entries: readonly Entry[]) {
  if (entries.length === 0) return;
  const nowMs = clock.wallMs();
  const ask = (timestamp: bigint) => listOffsets(connection, entries, timestamp);
  const [starts, ends] = await Promise.all([ask(lookUp.earliest), ask(lookUp.latest)]);
  for (const [entry, start] of starts) {
    const end = ends.get(entry);
    if (end !== undefined) entry.partition.onSourceResponse(Number(start.offset), Number(end.offset), nowMs);
  }
}

async function compareEpochs(connection: SourceConnection, entries: readonly Entry[]): Promise<void> {
  let asked = new Map<Entry, number>();
  for (const entry of entries) {
    // Records that were written here after a cutover have epochs far above the source's, which it cannot look up.
    const isOwn = ({ epoch }: { readonly epoch: number }) =>
      entry.sourceEpoch >= 0 && epoch - entry.sourceEpoch > restoreEpochStep / 2;
    entry.commonOffset = entry.log.epochs.find(isOwn)?.startOffset ?? entry.commonOffset;
    const last = entry.log.epochs.findLast((each) => !isOwn(each));
    if (last !== undefined) asked.set(entry, last.epoch);
  }
  while (asked.size > 0) {
    const ends = await fetchEpochEndOffsets(connection, asked);
    const next = new Map<Entry, number>();
    for (const [entry, end] of ends) {
      const epoch = asked.get(entry)!;
      if (end.leaderEpoch >= 0 && end.leaderEpoch <= epoch && end.endOffset >= 0) {
        const found = commonEnd(entry.log.epochs, entry.log.endOffset, end);
        if ('epoch' in found) next.set(entry, found.epoch);
        else entry.commonOffset = found.offset;
      } else if (entry.sourceEpoch >= 0 && entry.sourceEpoch < epoch) {
        const message = `The source is in leader epoch ${entry.sourceEpoch}, but the records here have epoch ${epoch}, so its topic was recreated.`;
        entry.outcome = { kind: 'failed', reason: 'recreated', message };
      }
    }
    asked = next;
  }
}

async function fetchEpochEndOffsets(
  connection: SourceConnection,
  asked: ReadonlyMap<Entry, number>,
): Promise<[Entry, EpochEnd][]> {
  const entries = [...asked.keys()];
  const topics = byTopic(entries, (entry) => ({
    partition: entry.partition.index,
    currentLeaderEpoch: entry.sourceEpoch,
    leaderEpoch: asked.get(entry)!,
  })).map(([topic, partitions]) => ({ topic, partitions }));
  const response = await connection.call(apiKey.OffsetForLeaderEpoch, { replicaId: readerId.consumer, topics });
  const results = response.topics.flatMap(({ topic, partitions }) =>
    partitions.map((each) => [`${topic}-${each.partition}`, each] as const),
  );
  // Before Kafka 2.3, only brokers may send OffsetForLeaderEpoch. Such sources also lack topic IDs, so their last
  // batches are compared instead.
  if (results.some(([, each]) => each.errorCode === errorCode.CLUSTER_AUTHORIZATION_FAILED)) return [];
  return Array.from(withResults(entries, results), ([entry, { leaderEpoch, endOffset }]) => [
    entry,
    { leaderEpoch, endOffset: Number(endOffset) },
  ]);
}

/** Without topic IDs, only the records reveal that a topic was recreated. */
async function compareLastBatch({ destination }: FetchEnvironment, connection: SourceConnection, entry: Entry) {
  const { topic, index, sourceStartOffset, sourceEndOffset, name } = entry.partition;
  const offset = Math.min(entry.commonOffset, sourceEndOffset) - 1;
  if (offset < Math.max(entry.log.logStartOffset, sourceStartOffset)) return;
  const place = { partition: index, currentLeaderEpoch: entry.sourceEpoch, fetchOffset: BigInt(offset) };
  const topics = [{ topic: topic.name, partitions: [{ ...place, partitionMaxBytes: 1 }] }];
  const [own, response] = await Promise.all([
    destination.read(topic.name, index, offset),
    connection.call(apiKey.Fetch, { maxWaitMs: 0, minBytes: 0, maxBytes: 1, topics }, lastFetchWithNames),
  ]);
  const data = response.responses[0]?.partitions[0];
  // A broker that throttles a client responds without partitions.
  const code = response.errorCode || (data?.errorCode ?? errorCode.THROTTLING_QUOTA_EXCEEDED);
  if (code !== 0) entry.outcome = retryAfter(code, `${name} at the source`);
  else if (differAt(offset, own, data!.records ?? emptyBytes, topic.tombstoneRetentionMs !== null)) {
    const message = `The source has a different record at offset ${offset}, so its topic was probably recreated.`;
    entry.outcome = { kind: 'failed', reason: 'recreated', message };
  }
}

function failureOf({ partition, commonOffset, log }: Entry): AlignmentOutcome | null {
  const { endOffset, sourceStartOffset } = partition;
  if (commonOffset < Math.min(endOffset, log.cleanedOffset)) {
    const message = `The source no longer has the records from offset ${commonOffset} on, and compaction here has already let them replace older ones.`;
    return { kind: 'failed', reason: 'compacted', message };
  }
  if (commonOffset < endOffset) {
    const message = `The source does not have the records at offsets ${commonOffset} to ${endOffset - 1}, as after a failover or an unclean election. They may exist only here.`;
    return { kind: 'failed', reason: 'diverged', message, offset: commonOffset };
  }
  if (partition.isFirstCopy || endOffset === partition.logStartOffset || endOffset >= sourceStartOffset) return null;
  const message = `The source deleted offsets ${endOffset} to ${sourceStartOffset - 1} before they were copied.`;
  return { kind: 'failed', reason: 'overtaken', message, offset: sourceStartOffset };
}

/** Moves an empty log, or an initial copy overtaken by retention, to the source's log start offset. */
async function skipToSourceStart({ destination }: FetchEnvironment, entries: readonly Entry[]): Promise<void> {
  const startOf = (each: MirroredPartition) => (each.endOffset === 0 ? each.wantedStartOffset : each.sourceStartOffset);
  const behind = entries.filter(({ partition }) => partition.endOffset < startOf(partition));
  if (behind.length === 0) return;
  const changes = behind.map(({ partition }) => changeOf(partition, startOf(partition)));
  const logs = await destination.alter(mirrorAction.skip, changes);
  behind.forEach((entry, index) => {
    const { errorCode: code, errorMessage, logStartOffset, endOffset } = logs[index]!;
    if (code !== 0) entry.outcome = retryAfter(code, entry.partition.name, errorMessage);
    else if (endOffset !== changes[index]!.offset) entry.outcome = { kind: 'retry', error: null };
    else {
      const { partition } = entry;
      if (partition.endOffset > 0) partition.skippedOffsets += endOffset - partition.endOffset;
      partition.appended(logStartOffset, endOffset);
    }
  });
}
