/** A broker joins a running cluster, takes over half of the partitions, and is then drained and removed. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AlterPartitionReassignmentsResponse } from '#engine/protocol/generated/alter-partition-reassignments-response.js';
import type { ListPartitionReassignmentsResponse } from '#engine/protocol/generated/list-partition-reassignments-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { UnregisterBrokerResponse } from '#engine/protocol/generated/unregister-broker-response.js';
import { NoResponse } from '#test/support/clients/cluster-client.ts';
import { BenchCluster } from '../cluster/cluster.ts';
import { batchOf } from '../load/batches.ts';
import { createTopic, fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Figures } from '../report.ts';

const metadata = { key: 3, version: 12 };
const alterReassignments = { key: 45, version: 0 };
const listReassignments = { key: 46, version: 0 };
const unregisterBroker = { key: 64, version: 0 };

const [first, second] = [1, 2];
const partitions = 100;
const filledBytes = 500e6;
const callTimeoutMs = 30_000;
const timeoutMs = 300_000;

export async function growthRound(name: 'ours' | 'peer', options: Options): Promise<Figures> {
  const cluster = await BenchCluster.start(name, options, { brokers: 2, controllers: 1 }, [second]);
  try {
    const { port } = cluster.targetOf(first);
    const topic = await createTopic(port, 'growing', partitions);
    const batch = await batchOf({ recordBytes: 1000, batchBytes: 1_000_000 }, 0);
    await fillTopic(port, topic, batch, Math.ceil(filledBytes / partitions / batch.bytes.length));
    const half = Array.from({ length: partitions / 2 }, (_, index) => 2 * index);
    const startedAtMs = performance.now();
    await cluster.local.start([second]);
    await move(cluster, topic.name, half, second);
    const movedAtMs = performance.now();
    await move(cluster, topic.name, half, first);
    await cluster.local.stop([second], 'SIGTERM');
    await untilTrue('unregistering', async () => {
      const { key, version } = unregisterBroker;
      const response = await sendRequest<UnregisterBrokerResponse>(cluster, key, version, { brokerId: second });
      return response?.errorCode === 0;
    });
    const goneAtMs = performance.now();
    return { 'half moved s': (movedAtMs - startedAtMs) / 1000, 'emptied and gone s': (goneAtMs - movedAtMs) / 1000 };
  } finally {
    await cluster.stop();
  }
}

/** Waits until the node leads all of these partitions and nothing is being replicated. */
async function move(cluster: BenchCluster, topic: string, indexes: readonly number[], to: number): Promise<void> {
  const wanted = indexes.map((partitionIndex) => ({ partitionIndex, replicas: [to] }));
  // A broker that has just started may not be registered yet.
  await untilTrue('asking for a move', async () => {
    const body = { timeoutMs: callTimeoutMs, topics: [{ name: topic, partitions: wanted }] };
    const { key, version } = alterReassignments;
    const response = await sendRequest<AlterPartitionReassignmentsResponse>(cluster, key, version, body);
    const results = response?.responses.flatMap((each) => each.partitions) ?? [];
    return response?.errorCode === 0 && results.length > 0 && results.every(({ errorCode }) => errorCode === 0);
  });
  await untilTrue('a move', async () => {
    const body = { timeoutMs: callTimeoutMs, topics: null };
    const { key, version } = listReassignments;
    const response = await sendRequest<ListPartitionReassignmentsResponse>(cluster, key, version, body);
    return response?.errorCode === 0 && response.topics.length === 0;
  });
  await untilTrue('new leaders', async () => {
    const body = { topics: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAA', name: topic }], allowAutoTopicCreation: false };
    const response = await sendRequest<MetadataResponse>(cluster, metadata.key, metadata.version, body);
    const leaders = new Map(response?.topics[0]?.partitions.map((each) => [each.partitionIndex, each.leaderId]));
    return indexes.every((index) => leaders.get(index) === to);
  });
}

/** Sends a request to the broker that stays in the cluster. Returns null if it does not respond. */
async function sendRequest<Response>(
  cluster: BenchCluster,
  key: number,
  version: number,
  body: object,
): Promise<Response | null> {
  try {
    return await cluster.client.call<Response>(first, key, version, body, callTimeoutMs);
  } catch (error) {
    if (error instanceof NoResponse) return null;
    throw error;
  }
}

async function untilTrue(what: string, isSo: () => Promise<boolean>): Promise<void> {
  const giveUpAtMs = performance.now() + timeoutMs;
  while (!(await isSo())) {
    if (performance.now() > giveUpAtMs) throw new Error(`${what} took more than ${timeoutMs / 1000} s`);
    await sleep(10);
  }
}
