/**
 * Creates topics with very many partitions, and writes records to a sample. Partitions are numbered over all topics.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { CreateTopicsResponse } from '../../engine/protocol/generated/create-topics-response.js';
import type { ProduceResponse } from '../../engine/protocol/generated/produce-response.js';
import { batchOf } from '../load/batches.ts';
import type { WireClient } from '../load/wire-client.ts';

export const partitionsPerTopic = 1000;
/** The sample has one of this many partitions. */
const sampled = 100;
const createTopics = { key: 19, version: 7 };
const produce = { key: 0, version: 11 };
const createTimeoutMs = 600_000;
/** Error codes while the controller changes or is late. The topic may exist all the same. */
const controllerAway = new Set([7, 41]);
const alreadyExists = 36;
/** Error codes while a partition has no leader yet. */
const notYet = new Set([3, 5, 6]);

export interface TopicShape {
  readonly partitions: number;
  /** For each partition the nodes with its replicas, the leader first. Without it, the controller chooses them. */
  readonly replicasOf?: (partition: number) => readonly number[];
}

export async function createTopic(
  client: WireClient,
  name: string,
  { partitions, replicasOf }: TopicShape,
): Promise<void> {
  const assignments =
    replicasOf === undefined
      ? []
      : Array.from({ length: partitions }, (_, partitionIndex) => ({
          partitionIndex,
          brokerIds: replicasOf(partitionIndex),
        }));
  const counts =
    replicasOf === undefined
      ? { numPartitions: partitions, replicationFactor: 1 }
      : { numPartitions: -1, replicationFactor: -1 };
  const body = {
    topics: [{ name, ...counts, assignments, configs: [] }],
    timeoutMs: createTimeoutMs,
    validateOnly: false,
  };
  const giveUpAtMs = performance.now() + createTimeoutMs;
  for (let isAgain = false; ; isAgain = true) {
    const response = await client.call<CreateTopicsResponse>(createTopics.key, createTopics.version, body);
    const { errorCode, errorMessage } = response.topics[0]!;
    if (errorCode === 0 || (isAgain && errorCode === alreadyExists)) return;
    if (!controllerAway.has(errorCode) || performance.now() > giveUpAtMs) {
      throw new Error(`topic ${name} was refused: ${errorCode} ${errorMessage ?? ''}`);
    }
    await sleep(100);
  }
}

/** Spreads the sample over topics and partitions. Steps of a prime larger than any count visit each number once. */
export function sampleOf(partitions: number): number[] {
  return Array.from({ length: Math.ceil(partitions / sampled) }, (_, turn) => (turn * 15_485_863) % partitions);
}

/** Returns 0, or the error code if the leader may be ready a moment later. */
export async function produceOne(client: WireClient, partition: number): Promise<number> {
  const { bytes } = await batchOf({ recordBytes: 100, records: 1 }, 0);
  const partitionData = [{ index: partition % partitionsPerTopic, records: bytes }];
  const topicData = [{ name: `t${Math.floor(partition / partitionsPerTopic)}`, partitionData }];
  const body = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
  const response = await client.call<ProduceResponse>(produce.key, produce.version, body);
  const code = response.responses[0]!.partitionResponses[0]!.errorCode;
  if (code !== 0 && !notYet.has(code)) throw new Error(`partition ${partition} refuses a record: error ${code}`);
  return code;
}
