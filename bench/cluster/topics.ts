/** Topics with three replicas and leaders assigned round-robin. */
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { type ClusterClient, NoResponse } from '#test/support/clients/cluster-client.ts';
import { batchOf } from '../load/batches.ts';
import type { Topic } from '../load/topic.ts';
import { deleteTopic } from '../load/topics.ts';
import type { BenchCluster } from './cluster.ts';

const createTopics = { key: 19, version: 7 };
/** This version identifies topics by ID, as the load does. */
const produce = { key: 0, version: 13 };
const giveUpMs = 60_000;

export async function createClusterTopic(
  { client, nodes }: BenchCluster,
  name: string,
  partitions: number,
): Promise<Topic> {
  const replicas = nodes.length;
  const ids = nodes.map(({ nodeId }) => nodeId);
  const assignments = Array.from({ length: partitions }, (_, partitionIndex) => ({
    partitionIndex,
    brokerIds: Array.from({ length: replicas }, (_, place) => ids[(partitionIndex + place) % ids.length]),
  }));
  const settings = { 'min.insync.replicas': String(Math.min(2, replicas)) };
  const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const created = await untilTrue(`creating ${name}`, async () => {
    const message = { topics, timeoutMs: 10_000, validateOnly: false };
    const response = await client
      .call<CreateTopicsResponse>(ids[0], createTopics.key, createTopics.version, message, 15_000)
      .catch(ignoreNoResponse);
    const [topic] = response?.topics ?? [];
    return topic?.errorCode === 0 ? topic : null;
  });
  await untilInSync(client, name, partitions, replicas);
  const topic = { name, id: created.topicId, partitions };
  await untilWritten(client, topic);
  return topic;
}

/** Waits until all replicas are in the ISR of every partition. */
export async function untilInSync(
  client: ClusterClient,
  name: string,
  partitions: number,
  replicas: number,
): Promise<void> {
  await untilTrue(`replicas of ${name} in sync`, async () => {
    const isr = await client.isrOf(name).catch(ignoreNoResponse);
    return isr?.size === partitions && [...isr.values()].every((ids) => ids.length === replicas) ? isr : null;
  });
}

/**
 * Writes a record to all replicas of each partition, because metadata can name a leader before that leader is ready.
 */
async function untilWritten(client: ClusterClient, { name, id, partitions }: Topic): Promise<void> {
  const { bytes } = await batchOf({ recordBytes: 100, records: 1 }, 0);
  for (let index = 0; index < partitions; index++) {
    const topicData = [{ topicId: id, partitionData: [{ index, records: bytes }] }];
    const message = { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData };
    await untilTrue(`writing to ${name}-${index}`, async () => {
      client.forgetLeader(name, index);
      const leader = await client.leaderOf(name, index).catch(ignoreNoResponse);
      if (leader === null) return null;
      const response = await client
        .call<ProduceResponse>(leader, produce.key, produce.version, message, 15_000)
        .catch(ignoreNoResponse);
      const written = response?.responses[0]?.partitionResponses[0];
      return written?.errorCode === 0 ? written : null;
    });
  }
}

/** Deletes the topic and waits until its files are gone, so that there is space for the next one. */
export async function deleteClusterTopic({ nodes }: BenchCluster, topic: Topic): Promise<void> {
  await deleteTopic(nodes[0].port, topic);
  for (let i = 0; i < 200; i++) {
    const left = nodes.flatMap(({ directory }) => readdirSync(directory)).filter((name) => name.startsWith(topic.name));
    if (left.length === 0) return;
    await sleep(50);
  }
}

async function untilTrue<T>(what: string, ask: () => Promise<T | null>): Promise<T> {
  const giveUpAtMs = performance.now() + giveUpMs;
  for (;;) {
    const response = await ask();
    if (response !== null) return response;
    if (performance.now() > giveUpAtMs) throw new Error(`${what} took more than ${giveUpMs / 1000} s`);
    await sleep(20);
  }
}

export function ignoreNoResponse(error: unknown): null {
  if (error instanceof NoResponse) return null;
  throw error;
}
