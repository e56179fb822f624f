/** Runs one history on copies of a prepared cluster's directories. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { markRunning, runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { openDirectory } from '#features/common/storage/log-directories.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';
import type { History } from './histories.ts';
import { filesBelow, restoreImage } from './images.ts';
import { type Outcome, observe, type Patience } from './observation.ts';
import type { PreparedCluster } from './preparation.ts';
import type { Product } from './products.ts';
import { brokerSessionMs, clusterIds, configureNodes, quorumFlagsOf, type SiteNode } from './topologies.ts';
import { labelPattern } from './workload.ts';

export interface HistoryResult extends Outcome {
  /** The output of each node that was started. */
  readonly outputs: ReadonlyMap<number, string>;
  /** The labels of the records that a node's segments had before its start, and that none of its files has now. */
  readonly removed: ReadonlyMap<number, readonly string[]>;
  /** Those of them that no node has now. */
  readonly destroyed: readonly string[];
  /** Why partitions were not served after files were deleted under the running nodes, and before those were restarted. */
  readonly unservedWhileRunning: ReadonlyMap<string, string>;
}

function labelsIn(directory: string, files: RegExp): Set<string> {
  const paths = filesBelow(directory).filter((path) => files.test(path));
  return new Set(paths.flatMap((path) => readFileSync(join(directory, path), 'latin1').match(labelPattern) ?? []));
}

/** Millrace's marker is not valid in a copy, which therefore looks like the result of a power failure. */
async function renewRunningMarker(path: string): Promise<void> {
  const marker = join(path, runningMarkerName);
  if (!existsSync(marker)) return;
  const { brokerEpoch } = JSON.parse(readFileSync(marker, 'utf8')) as { brokerEpoch: number };
  await markRunning({ path, disk: openDirectory(path) } as Parameters<typeof markRunning>[0], brokerEpoch);
}

async function applySteps(product: Product, cluster: PreparedCluster, history: History, node: SiteNode): Promise<void> {
  const { id, directory } = node;
  const images = cluster.images.get(id)!;
  restoreImage(images[history.ending === 'clean stop' ? 'last stop' : 'crash'], directory);
  if (history.ending === 'kill -9') await renewRunningMarker(directory);
  await applyActions(product, cluster, history, node, false);
}

async function applyActions(
  product: Product,
  cluster: PreparedCluster,
  history: History,
  node: SiteNode,
  areLive: boolean,
): Promise<void> {
  const { id, directory } = node;
  const images = cluster.images.get(id)!;
  const format = (name: keyof typeof clusterIds, flags?: readonly string[]): Promise<void> =>
    product.format(node, clusterIds[name], flags ?? quorumFlagsOf(history.topology, cluster.places));
  for (const { action, nodes } of history.steps)
    if (nodes.includes(id) && (action.isLive === true) === areLive) await action.apply({ directory, images, format });
}

const untilAllAreServed: Patience = {
  isSettled: (name, { served }) => served.has(name),
  isOver: ({ unserved, exits }, quietMs) => unserved.size === 0 || exits.size > 0 || quietMs > waitTimeoutMs,
};

/** Starts the nodes, applies the live actions, writes to every partition and kills the nodes. */
async function runLiveSteps(
  product: Product,
  cluster: PreparedCluster,
  history: History,
  nodes: readonly SiteNode[],
): Promise<ReadonlyMap<string, string>> {
  if (!history.steps.some(({ action }) => action.isLive)) return new Map();
  const { topology } = history;
  const brokers = nodes.filter(({ id }) => topology.brokers.includes(id));
  await startWaves(product, history, nodes);
  await observe(product, topology, brokers, untilAllAreServed);
  for (const node of nodes) await applyActions(product, cluster, history, node, true);
  const { unserved } = await observe(product, topology, brokers, untilAllAreServed);
  await product.discard();
  return unserved;
}

async function startWaves(product: Product, { waves }: History, nodes: readonly SiteNode[]): Promise<void> {
  for (const [at, wave] of waves.entries()) {
    for (const node of nodes.filter(({ id }) => wave.includes(id))) await product.start(node);
    await until(() => wave.every((id) => product.exits.has(id) || product.hasBegun(id)), `nodes ${wave} begin`);
    if (at < waves.length - 1) await sleep(brokerSessionMs + 3000);
  }
}

export async function runHistory(
  product: Product,
  cluster: PreparedCluster,
  history: History,
  patience: Patience,
  properties: Readonly<Record<string, string>>,
): Promise<HistoryResult> {
  const { name, topology, waves } = history;
  const home = makeTempDir(`millrace-${name}-`);
  try {
    const nodes = configureNodes(topology, cluster.places, home, properties);
    for (const node of nodes) await applySteps(product, cluster, history, node);
    const started = nodes.filter(({ id }) => waves.flat().includes(id));
    const unservedWhileRunning = await runLiveSteps(product, cluster, history, started);
    const before = started.map(({ directory }) => labelsIn(directory, /-\d+\/\d+\.log$/));
    await startWaves(product, history, started);
    const brokers = started.filter(({ id }) => topology.brokers.includes(id));
    const outcome = await observe(product, topology, brokers, patience);
    const outputs = new Map(started.map(({ id }) => [id, product.output(id)]));
    await product.discard();
    for (const [id, output] of outputs) writeFileSync(join(home, `node-${id}.out`), output);
    const after = started.map(({ directory }) => labelsIn(directory, /(?<!index)$/));
    const removed = new Map(started.map(({ id }, at) => [id, [...before[at].difference(after[at])]]));
    const destroyed = [...new Set([...removed.values()].flat())].filter(
      (label) => !after.some((has) => has.has(label)),
    );
    return { ...outcome, outputs, removed, destroyed, unservedWhileRunning };
  } catch (error) {
    await product.discard();
    throw error;
  } finally {
    removeTempDir(home);
  }
}
