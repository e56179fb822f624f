/** Instant restore: a backup's segments become tiered segments of the new topic without being copied. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { fetchStored } from '#client/read-stored.ts';
import { readCatalog, writeRemoteEvents } from '#client/remote-metadata.ts';
import { backOff } from '#client/with-retries.ts';
import { isReadOnlyError } from '#engine/base/object-store.ts';
import { borrowedMetadata } from '#engine/buckets/custom-metadata.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { finishedEvents } from '#engine/remote/metadata-records.ts';
import { type RemoteSegment, segmentState } from '#engine/remote/segment-metadata.ts';
import { CommandError } from '../../common/command-error.ts';
import { type BackupDestination, folders } from '../format/destination.ts';
import type { SegmentEntry } from '../format/manifest.ts';
import { pinBackup } from '../locks.ts';
import type { History } from './history.ts';
import type { PlannedTopic, RestorePlan } from './plan.ts';
import type { BackedUpPartition } from './source.ts';

const trialMs = 30_000;
const random = new SystemRandom();

/** Null if a topic's segments can be borrowed. */
export function instantRestoreBlocker(
  configs: ReadonlyMap<string, string>,
  sources: readonly BackedUpPartition[],
  { address, isEncrypted }: { readonly address: string; readonly isEncrypted: boolean },
  tier: string | null,
): string | null {
  if (isEncrypted) return 'the backup is encrypted, and the brokers do not have its key';
  if (tier === null || !address.startsWith(tier))
    return `the backup is not within the cluster's tiered storage (${tier})`;
  if (configs.get('cleanup.policy')?.includes('compact')) return 'it is compacted';
  const hasDelays = sources.some(({ history }) => history.segments.some((each) => each.hasDelayMarks));
  return hasDelays ? 'it has delayed records' : null;
}

/** The leading contiguous segments that lie entirely below `endOffset`. */
export function borrowable({ segments, startOffset, indexedOffset }: History, endOffset: number): SegmentEntry[] {
  const found: SegmentEntry[] = [];
  for (const segment of segments) {
    if (segment.endOffset < startOffset) continue;
    const last = found.at(-1);
    const follows =
      last === undefined ? segment.startOffset <= startOffset : segment.startOffset === last.endOffset + 1;
    // Brokers use leader epochs to decide whether a segment belongs to their log.
    const hasEpochs = (segment.leaderEpochs[0]?.epoch ?? -1) >= 0;
    if (!follows || !hasEpochs || segment.sizeBytes === 0 || segment.endOffset >= Math.min(endOffset, indexedOffset))
      break;
    found.push(segment);
  }
  return found;
}

/** Pins the backups that the cluster will read, to protect them from prune. Returns the pin names. */
export async function pin(place: BackupDestination, { topics, target: { clusterId } }: RestorePlan): Promise<string[]> {
  const uses = topics.flatMap(({ name, isAtOnce, chosen: { manifest, before } }) =>
    isAtOnce ? [manifest.id, ...(before === null ? [] : [before.manifest.id])].map((id) => ({ id, name })) : [],
  );
  if (uses.length === 0) return [];
  const present = [...(await place.pins())];
  const names: string[] = [];
  for (const [backupId, own] of Map.groupBy(uses, ({ id }) => id)) {
    const wanted = { backupId, clusterId, topics: own.map(({ name }) => name), createdAtMs: Date.now() };
    const same = present.find(([, each]) => {
      return each.backupId === backupId && each.clusterId === clusterId && `${each.topics}` === `${wanted.topics}`;
    });
    names.push(same?.[0] ?? (await pinBackup(place, wanted).catch(explainReadOnly)));
  }
  return names;
}

function explainReadOnly(error: unknown): never {
  if (!isReadOnlyError(error)) throw error;
  throw new CommandError(`An instant restore must write a pin to the backup, which --copy avoids: ${error.message}`);
}

/** Registers the borrowed segments missing from `__remote_log_metadata`. `ids` holds the new topics' IDs. */
export async function publish(
  client: Client,
  place: BackupDestination,
  plan: RestorePlan,
  ids: ReadonlyMap<PlannedTopic, string>,
) {
  const topics = plan.topics.filter(({ isAtOnce }) => isAtOnce);
  if (topics.length === 0) return;
  const catalog = topics.some(({ isBegun }) => isBegun) ? await readCatalog(client) : null;
  const prefix = place.objects.address.slice(plan.target.tierAddress!.length) + folders.segments;
  const segments = topics.flatMap((topic) =>
    topic.partitions.flatMap(({ records, borrowed }) => {
      const name = { topic: topic.name, topicId: ids.get(topic)!, partition: records.partition };
      const known = catalog?.of(name)?.segments.filter(({ state }) => state === segmentState.copyFinished);
      const starts = new Set(known?.map(({ startOffset }) => startOffset));
      return borrowed
        .filter(({ startOffset }) => !starts.has(startOffset))
        .map((each) => ({
          ...name,
          ...segmentMetadataOf(each),
          customMetadata: borrowedMetadata(records.stored(each), prefix, 'aiven'),
        }));
    }),
  );
  await writeRemoteEvents(
    client,
    segments.flatMap((segment: RemoteSegment) => finishedEvents(segment)),
  );
}

/**
 * Reads the first borrowed record through a broker, whose credentials may not cover the backup. Returns any problems.
 */
export async function tryReading(client: Client, { topics }: RestorePlan): Promise<string[]> {
  const topic = topics.find(({ isAtOnce }) => isAtOnce);
  const records = topic?.partitions.find(({ borrowed }) => borrowed.length > 0)?.records;
  if (topic === undefined || records === undefined) return [];
  const from = { topic: topic.name, partition: records.partition };
  const { startOffset } = records.history;
  const untilMs = performance.now() + trialMs;
  let cause = 'no record arrived in time';
  for (let round = 0; performance.now() < untilMs; round++) {
    try {
      const read = await fetchStored(client, from, startOffset);
      // Retention may already have advanced the log start offset.
      if (read === null || read.nextOffset > startOffset) return [];
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === errorCode.TOPIC_AUTHORIZATION_FAILED) return [];
      cause = error.message;
    }
    await backOff(round);
  }
  const advice = '`millrace status` says why; to copy the records instead, delete the topics and add --copy';
  return [`The cluster does not serve ${partitionName(from)} from the backup (${cause}). ${advice}.`];
}

function segmentMetadataOf({
  startOffset,
  endOffset,
  maxTimestampMs,
  sizeBytes,
  leaderEpochs,
  hasAborts,
}: SegmentEntry) {
  return {
    startOffset,
    endOffset,
    maxTimestampMs,
    sizeBytes,
    epochs: leaderEpochs,
    segmentId: randomUuid(random),
    isTransactionIndexEmpty: !hasAborts,
    state: segmentState.copyFinished,
    brokerId: -1,
    eventTimestampMs: Date.now(),
  };
}
