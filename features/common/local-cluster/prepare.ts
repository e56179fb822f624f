/** The files of a local cluster: a properties file and a formatted directory for each node. */

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DirectoryLockError, lockDirectories } from '#engine/io/directory-lock.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { randomDirectoryId, randomUuid } from '#engine/protocol/uuid.ts';
import { CommandError } from '../command-error.ts';
import { formatNode } from '../storage/format-node.ts';
import {
  type ClusterShape,
  clusterLimits,
  initialControllers,
  type LocalNode,
  layOut,
  layoutProperties,
} from './layout.ts';

/** Settings that are fixed once the cluster has data. They are stored in `cluster.json`. */
export interface ClusterInfo {
  readonly clusterId: string;
  readonly shape: ClusterShape;
  /** The ids of the controllers' directories, by node id. */
  readonly directoryIds: Readonly<Record<string, string>>;
}

export interface PreparedNode extends LocalNode {
  readonly file: string;
  readonly directory: string;
}

export interface PreparedCluster {
  readonly clusterId: string;
  readonly nodes: readonly PreparedNode[];
  /** Whether the cluster already existed. */
  readonly isOld: boolean;
}

const defaults: ClusterShape = { brokers: 3, controllers: 0, basePort: 9092 };
const factsFile = 'cluster.json';

export interface PrepareOptions {
  readonly directory: string;
  readonly clean: boolean;
  readonly asked: Partial<ClusterShape>;
  readonly overrides: readonly (readonly [string, string])[];
  /** Can refuse the nodes before anything is written, which would fix the cluster's ports. */
  readonly check?: (nodes: readonly LocalNode[], isOld: boolean) => Promise<void>;
  /** Per-node property overrides, for tests that proxy the traffic between nodes. */
  readonly change?: (node: LocalNode) => Readonly<Record<string, string>>;
}

/** Writes any missing files, reusing an existing cluster. Throws CommandError. */
export async function prepareCluster(options: PrepareOptions): Promise<PreparedCluster> {
  const { directory } = options;
  const path = join(directory, factsFile);
  if (options.clean) await removeCluster(directory, path);
  const old = existsSync(path) ? readClusterInfo(path) : null;
  const facts = old === null ? newClusterInfo(options.asked) : requireSameShape(old, options.asked, directory);
  const nodes = layOut(facts.shape);
  await options.check?.(nodes, old !== null);
  mkdirSync(directory, { recursive: true });
  // Written before anything is formatted, so that the next start can complete an interrupted formatting.
  writeFileSync(`${path}.new`, `${JSON.stringify(facts, null, 2)}\n`);
  renameSync(`${path}.new`, path);
  const prepared: PreparedNode[] = [];
  for (const node of nodes) prepared.push(await prepareNode(node, nodes, facts, options));
  return { clusterId: facts.clusterId, nodes: prepared, isOld: old !== null };
}

async function prepareNode(
  node: LocalNode,
  nodes: readonly LocalNode[],
  facts: ClusterInfo,
  options: PrepareOptions,
): Promise<PreparedNode> {
  const name = `node-${node.nodeId}`;
  const directory = join(options.directory, name);
  const file = join(options.directory, `${name}.properties`);
  const properties = {
    ...layoutProperties(node, nodes, directory),
    ...Object.fromEntries(options.overrides),
    ...options.change?.(node),
  };
  const lines = Object.entries(properties).map(([key, value]) => `${key}=${value.replaceAll('\\', '\\\\')}\n`);
  writeFileSync(file, lines.join(''));
  const voters = initialControllers(
    nodes,
    new Map(Object.entries(facts.directoryIds).map(([id, uuid]) => [+id, uuid])),
  );
  const quorum = node.isController ? { initialControllers: voters } : { noInitialControllers: true };
  await formatNode(file, facts.clusterId, quorum);
  return { ...node, file, directory };
}

/** Empties a directory only if it holds a stopped local cluster. */
async function removeCluster(directory: string, facts: string): Promise<void> {
  if (!existsSync(directory)) return;
  if (!existsSync(facts)) throw new CommandError(`${directory} contains no ${factsFile}, so it was not removed`);
  const nodes = layOut(readClusterInfo(facts).shape).map(({ nodeId }) => join(directory, `node-${nodeId}`));
  const locks = await lockDirectories(nodes.filter((node) => existsSync(node))).catch((error: unknown) => {
    if (!(error instanceof DirectoryLockError)) throw error;
    throw new CommandError(`${error.message}: it was not removed`);
  });
  rmSync(directory, { recursive: true });
  for (const lock of locks) await lock.release();
}

function newClusterInfo(asked: Partial<ClusterShape>): ClusterInfo {
  const shape = { ...defaults, ...asked };
  if (shape.brokers + shape.controllers > clusterLimits.nodes) {
    throw new CommandError(`more than ${clusterLimits.nodes} nodes`);
  }
  const random = new SystemRandom();
  const controllers = layOut(shape).filter(({ isController }) => isController);
  const directoryIds = controllers.map(({ nodeId }) => [nodeId, randomDirectoryId(random)]);
  return { clusterId: randomUuid(random), shape, directoryIds: Object.fromEntries(directoryIds) };
}

function readClusterInfo(path: string): ClusterInfo {
  try {
    const facts = JSON.parse(readFileSync(path, 'utf8')) as ClusterInfo;
    const numbers = [facts.shape.brokers, facts.shape.controllers, facts.shape.basePort];
    if (!numbers.every((value) => Number.isSafeInteger(value) && value >= 0 && value < 65_536)) {
      throw new Error('the saved settings are not numbers');
    }
    if (facts.shape.brokers + facts.shape.controllers > clusterLimits.nodes) throw new Error('too many nodes');
    return facts;
  } catch (error) {
    throw new CommandError(`${path} cannot be read: ${(error as Error).message}`);
  }
}

function requireSameShape(facts: ClusterInfo, asked: Partial<ClusterShape>, directory: string): ClusterInfo {
  const flags = { brokers: '--nodes', controllers: '--controllers', basePort: '--base-port' } as const;
  for (const key of ['brokers', 'controllers', 'basePort'] as const) {
    const value = asked[key];
    if (value !== undefined && value !== facts.shape[key]) {
      throw new CommandError(
        `The cluster in ${directory} was created with ${flags[key]} ${facts.shape[key]}, not ${value}: use that, ` +
          'another --dir, or --clean to start again without data.',
      );
    }
  }
  return facts;
}
