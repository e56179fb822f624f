/** Compares the logs of a mirror with those of its source, as they are stored. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { readerId } from '#engine/protocol/fetch-reader.ts';
import type { FailureReason, PartitionFailure } from '#engine/protocol/mirror-report.ts';
import { storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { readMirrorStatus } from '#features/mirror/admin/status.ts';
import { eventually } from '../nodes/until.ts';

/** The batches of one replica in hexadecimal, by last offset; null if the replica cannot be read at present. */
export async function storedBatches(
  client: Client,
  { topic, partition }: TopicPartition,
  node: number,
): Promise<Map<number, string> | null> {
  const replicaId = readerId.comparer;
  const asked = { replicaId, topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp: -2n }] }] };
  const start = (await client.call(apiKey.ListOffsets, asked, { node })).topics[0].partitions[0];
  if (start.errorCode !== 0) return null;
  const batches = new Map<number, string>();
  for (let fetchOffset = start.offset; ; ) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 4 << 20 }] }];
    const response = await client.call(apiKey.Fetch, { replicaId, maxWaitMs: 0, topics }, { node, newestVersion: 12 });
    const { errorCode, records, highWatermark } = response.responses[0].partitions[0];
    const [bytes, from] = [records ?? new Uint8Array(0), fetchOffset];
    for (const walk = walkStored(bytes); walk.next(); ) {
      const lastOffset = storedLastOffset(bytes, walk.at);
      batches.set(lastOffset, Buffer.from(bytes.subarray(walk.at, walk.at + walk.sizeBytes)).toString('hex'));
      fetchOffset = BigInt(lastOffset + 1);
    }
    // Tiered records may not be loaded yet.
    if (errorCode !== 0 || (fetchOffset === from && from < highWatermark)) return null;
    if (fetchOffset === from) return batches;
  }
}

/** Waits until every destination replica has exactly the same batches as the source's leader. */
export async function untilMirrored(source: Client, local: Client, topic: string): Promise<void> {
  const isEqual = async (): Promise<boolean> => {
    const [theirs, ours] = await Promise.all([source, local].map((client) => client.admin.findTopic(topic)));
    if (theirs === null || ours?.partitions.length !== theirs.partitions.length) return false;
    const nodes = await local.admin.nodes();
    for (const { partition, leader } of theirs.partitions) {
      const { replicas } = ours.partitions[partition];
      const wanted = leader < 0 ? null : await storedBatches(source, { topic, partition }, leader);
      if (wanted === null || replicas.some((node) => !nodes.includes(node))) return false;
      for (const node of replicas) {
        const found = await storedBatches(local, { topic, partition }, node);
        if (found?.size !== wanted.size || wanted.entries().some(([offset, batch]) => found.get(offset) !== batch))
          return false;
      }
    }
    return true;
  };
  await eventually(isEqual, `${topic} is mirrored on all replicas`);
}

/** Waits until a partition of the topic has failed for this reason. */
export async function untilFailed(
  local: Client,
  mirror: string,
  topic: string,
  reason: FailureReason,
): Promise<PartitionFailure> {
  const failure = await eventually(async () => {
    const { topics } = await readMirrorStatus(local, mirror);
    return topics.find((each) => each.topic === topic)?.failures.find((each) => each.reason === reason);
  }, `${topic} has failed as ${reason}`);
  assert.match(failure.message, /^[A-Z].*\.$/);
  return failure;
}
