/** Measures controller and leader failover after a node is killed, and how fast a follower catches up. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { batchOf } from '../load/batches.ts';
import { produceFrames } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import type { Options } from '../options.ts';
import type { Figures } from '../report.ts';
import type { BenchCluster } from './cluster.ts';
import { createClusterTopic, deleteClusterTopic, ignoreNoResponse, untilInSync } from './topics.ts';

/** The timeout of one attempt, after which the request is retried at another node. */
const tryMs = 500;
const giveUpMs = 120_000;
/** Amounts to 5 GB with the default options. */
const missedBytesPerMaxGb = 1.25e9;

/** Measures the time from SIGKILL of the active controller until a topic is created. */
export async function controllerFailover(cluster: BenchCluster, name: string): Promise<Figures> {
  const { client, nodes } = cluster;
  const kept = await createClusterTopic(cluster, `${name}-kept`, 1);
  const controller = await client.activeController();
  if (controller === null) throw new Error('there is no active controller');
  const others = nodes.map(({ nodeId }) => nodeId).filter((nodeId) => nodeId !== controller);
  const killed = cluster.local.stop([controller], 'SIGKILL');
  const killedAtMs = performance.now();
  const made = await retryUntilTrue(async (turn) => {
    const nodeId = others[turn % others.length];
    const assignments = [{ partitionIndex: 0, brokerIds: [nodeId] }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    const message = { topics, timeoutMs: tryMs, validateOnly: false };
    const response = await client.call<CreateTopicsResponse>(nodeId, 19, 7, message, tryMs).catch(ignoreNoResponse);
    const code = response?.topics[0].errorCode;
    // An earlier attempt that timed out may have created the topic.
    return code === 0 || code === 36;
  });
  const ms = made - killedAtMs;
  await killed;
  await restartAndCatchUp(cluster, controller, kept.name);
  await deleteClusterTopic(cluster, kept);
  return { 'controller killed, topic made ms': ms };
}

/** Measures the time from SIGKILL of a partition leader (not the active controller) until acks=all succeeds again. */
export async function leaderFailover(cluster: BenchCluster, name: string): Promise<Figures> {
  const { client } = cluster;
  const topic = await createClusterTopic(cluster, name, 3);
  const controller = await client.activeController();
  let partition = 0;
  let leader = await client.leaderOf(name, partition);
  while (leader === controller) leader = await client.leaderOf(name, ++partition);
  if (leader === null) throw new Error('a partition has no leader');
  const { bytes } = await batchOf({ recordBytes: 100, records: 1 }, 0);
  const killed = cluster.local.stop([leader], 'SIGKILL');
  const killedAtMs = performance.now();
  const produced = await retryUntilTrue(async () => {
    client.forgetLeader(name, partition);
    const now = await client.leaderOf(name, partition).catch(ignoreNoResponse);
    if (now === null || now === leader) return false;
    const topicData = [{ name, partitionData: [{ index: partition, records: bytes }] }];
    const message = { transactionalId: null, acks: -1, timeoutMs: tryMs, topicData };
    const response = await client.call<ProduceResponse>(now, 0, 11, message, tryMs).catch(ignoreNoResponse);
    return response?.responses[0].partitionResponses[0].errorCode === 0;
  });
  const ms = produced - killedAtMs;
  await killed;
  await restartAndCatchUp(cluster, leader, name);
  await deleteClusterTopic(cluster, topic);
  return { 'leader killed, produced ms': ms };
}

/**
 * Restarts a follower that is far behind. Measures the time from process start until it is in sync, and its replication
 * throughput from the first byte.
 */
export async function catchUp(cluster: BenchCluster, name: string, options: Options): Promise<Figures> {
  const { client, nodes } = cluster;
  const topic = await createClusterTopic(cluster, name, 1);
  const { nodeId: follower, directory } = nodes[2];
  await cluster.local.stop([follower], 'SIGTERM');
  const { port, pid } = cluster.targetOf(nodes[0].nodeId);
  const shape = { recordBytes: 1000, batchBytes: 1_000_000 };
  const frames = await produceFrames({ topic, connections: 1, shape, acks: -1 });
  const { allBytesSent } = await runClient({ port, pid }, frames, {
    connections: 1,
    threads: 1,
    inFlight: 5,
    warmUpMs: 0,
    durationMs: giveUpMs,
    maxBytes: options.maxGb * missedBytesPerMaxGb,
    acks: -1,
    gather: 1,
  });
  const startedAtMs = performance.now();
  const firstCopied = untilGrown(join(directory, `${name}-0`));
  await cluster.local.start([follower]);
  const copyingAtMs = await firstCopied;
  await untilInSync(client, name, 1, nodes.length);
  const inSyncAtMs = performance.now();
  await deleteClusterTopic(cluster, topic);
  return {
    'catch-up s': (inSyncAtMs - startedAtMs) / 1000,
    'copied MB/s': allBytesSent / 1e3 / (inSyncAtMs - copyingAtMs),
  };
}

/** Resolves with the time at which the log first grew. */
async function untilGrown(directory: string): Promise<number> {
  const before = logBytes(directory);
  return retryUntilTrue(async () => logBytes(directory) > before);
}

function logBytes(directory: string): number {
  const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
  return logs.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
}

/** Retries until an attempt succeeds, and returns the time of that success. */
async function retryUntilTrue(attempt: (turn: number) => Promise<boolean>): Promise<number> {
  const giveUpAtMs = performance.now() + giveUpMs;
  for (let turn = 0; performance.now() < giveUpAtMs; turn++) {
    if (await attempt(turn)) return performance.now();
    await sleep(5);
  }
  throw new Error(`nothing in ${giveUpMs / 1000} s`);
}

async function restartAndCatchUp(cluster: BenchCluster, nodeId: number, topic: string): Promise<void> {
  await cluster.local.start([nodeId]);
  const isr = await cluster.client.isrOf(topic).catch(ignoreNoResponse);
  await untilInSync(cluster.client, topic, isr?.size ?? 1, cluster.nodes.length);
}
