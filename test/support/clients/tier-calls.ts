/** Requests about tiered partitions. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import { storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { until } from '../nodes/until.ts';
import { fetch } from './calls.ts';
import type { FetchOptions } from './messages.ts';
import type { TestConnection } from './test-connection.ts';

/** Broker properties for uploading segments and deleting their local copies without delay. */
export const eagerTier = {
  'remote.log.storage.system.enable': 'true',
  'remote.log.manager.task.interval.ms': '200',
  'log.retention.check.interval.ms': '300',
  'log.initial.task.delay.ms': '100',
  'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
  'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
  'rlmm.config.remote.log.metadata.topic.min.isr': '1',
};

/** Sends ListOffsets in a version that supports all the special offsets of a tiered log. */
export async function lookUp(wire: TestConnection, topic: string, partitionIndex: number, at: number) {
  const topics = [{ name: topic, partitions: [{ partitionIndex, currentLeaderEpoch: -1, timestamp: BigInt(at) }] }];
  const request = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 100_000 };
  const response = await wire.call<ListOffsetsResponse>(apiKey.ListOffsets, 11, request);
  const { errorCode, offset, timestamp, leaderEpoch } = response.topics[0].partitions[0];
  return { errorCode, offset: Number(offset), timestampMs: Number(timestamp), leaderEpoch };
}

/** Waits until the leader has nothing below `offset` on disk. */
export function untilOnlyTiered(wire: TestConnection, topic: string, partition: number, offset: number): Promise<void> {
  const isSo = async () => (await lookUp(wire, topic, partition, -4)).offset >= offset;
  return until(isSo, `${topic}-${partition} has left the disk up to ${offset}`);
}

/** The batches between two offsets. A response may be empty while the tier is read. */
export async function* batchesBetween(
  wire: TestConnection,
  topic: string,
  [from, upTo]: readonly [number, number],
  options: FetchOptions = {},
): AsyncGenerator<Uint8Array> {
  for (let offset = from; offset < upTo; ) {
    const { errorCode, records } = (await fetch(wire, topic, new Map([[0, offset]]), options)).responses[0]
      .partitions[0];
    if (errorCode !== 0) throw new Error(`${topic}-0 at ${offset}: ${errorName(errorCode)}`);
    for (const batch of splitBatches(records ?? new Uint8Array(0))) {
      offset = storedLastOffset(batch, 0) + 1;
      yield batch;
    }
  }
}
