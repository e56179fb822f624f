import type { NodeId, PartitionRow, ThreadIndex } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { repeat } from '../../base/repeat.ts';
import { type PartitionRuntime, unknownSize } from '../../metadata/columns/partition-runtime.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../protocol/errors.ts';
import { type ReadPosition, type UnreadInfo, unreadTime } from '../../protocol/unread-times.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { isEndUncertain } from '../../replica/reading/evaluate-entry.ts';

/** The end offset and the timestamp of the first unread record, or an error code. */
export type UnreadResponse = UnreadInfo | number;
type ResponseCallback = (responses: readonly UnreadResponse[]) => void;

interface Owner {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly replicas: ShardReplicas;
}

/** The maximum number of concurrent disk reads for one request. */
const readsAtOnce = 8;

/** Sends each position to the shard that owns its partition. The responses have the order of the positions. */
export function askOwnersOf(
  positions: readonly ReadPosition[],
  { topics, placement }: SharedMetadata,
  ask: (
    owner: ThreadIndex,
    positions: ReadPosition[],
    onResponse: (responses: readonly UnreadResponse[] | undefined) => void,
  ) => void,
  onResponse: ResponseCallback,
): void {
  const responses: UnreadResponse[] = positions.map(() => errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const byOwner = Map.groupBy(positions.keys(), (index) => {
    const { topic, partition } = positions[index]!;
    const topicRow = topics.findByNameString(topic);
    const isKnown = topicRow >= 0 && topics.partitionRow(topicRow, partition) >= 0;
    return isKnown ? placement.shardOf(topics.nameHashOf(topicRow), partition) : -1;
  });
  byOwner.delete(-1);
  const oneDone = countdown(byOwner.size, () => onResponse(responses));
  for (const [owner, indexes] of byOwner) {
    const own = indexes.map((index) => positions[index]!);
    ask(owner, own, (given) => {
      for (const [at, index] of indexes.entries()) {
        responses[index] = given?.[at] ?? errorCode.NOT_LEADER_OR_FOLLOWER;
      }
      oneDone();
    });
  }
}

/**
 * Computes the results on the shard that owns the partitions. `yieldThen` lets other work run between two positions.
 */
export function findUnread(
  positions: readonly ReadPosition[],
  owner: Owner,
  yieldThen: (next: () => void) => void,
  onResponse: ResponseCallback,
): void {
  const responses: UnreadResponse[] = [];
  let next = 0;
  let lanes = readsAtOnce;
  for (let lane = 0; lane < readsAtOnce; lane++) {
    repeat((again) => {
      const index = next++;
      const position = positions[index];
      if (position === undefined) {
        if (--lanes === 0) onResponse(responses);
        return;
      }
      unreadAt(position, owner, (response) => {
        responses[index] = response;
        yieldThen(again);
      });
    });
  }
}

function unreadAt(
  { topic, partition: index, offset }: ReadPosition,
  { nodeId, metadata, replicas }: Owner,
  done: (response: UnreadResponse) => void,
): void {
  const { topics, partitions, runtime } = metadata;
  const topicRow = topics.findByNameString(topic);
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, index);
  if (row < 0) done(errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  else if (partitions.leader(row) === nodeId && isAtEnd(runtime, row, offset)) {
    done({ endOffset: offset, timestampMs: unreadTime.none });
  } else {
    const partition = replicas.find(row, topics.generationOf(topicRow));
    if (typeof partition === 'number') done(partition);
    else partition.whenOpen(() => unreadIn(partition, offset, done));
  }
}

/** Avoids opening the log, so that scrapes do not keep idle partitions open. */
function isAtEnd(runtime: PartitionRuntime, row: PartitionRow, offset: number): boolean {
  const isKnown = runtime.logDirectory(row) >= 0 && runtime.sizeBytes(row) !== unknownSize;
  return isKnown && runtime.highWatermark(row) === offset && runtime.logEndOffset(row) === offset;
}

function unreadIn(partition: Partition, offset: number, done: (response: UnreadResponse) => void): void {
  const refused = partition.readError(-1);
  if (refused !== 0 || isEndUncertain(partition)) {
    done(refused || errorCode.OFFSET_NOT_AVAILABLE);
    return;
  }
  const { log } = partition;
  const endOffset = log.highWatermark;
  const first = Math.max(offset, log.logStartOffset);
  if (first < log.localLogStartOffset) {
    // A scrape does not read remote storage, so the segment's newest timestamp gives a lower bound on the lag.
    const { tier } = partition.host;
    if (tier === undefined) done({ endOffset, timestampMs: unreadTime.unknown });
    else tier.timeAround(partition, first, (timestampMs) => done({ endOffset, timestampMs }));
    return;
  }
  log.lookup.timeAtOffset(offset, endOffset, (error, timestampMs) => {
    if (error === null) done({ endOffset, timestampMs });
    else if (partition.hasLeft(log, error)) unreadIn(partition, offset, done);
    else done(partition.readFailed(error));
  });
}
