/** The temporary faults that a run injects. At most a minority of the nodes is affected at a time. */
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '#engine/base/random.ts';
import { type ClusterClient, NoResponse } from '../support/clients/cluster-client.ts';
import { pick } from '../support/samples/seeded-random.ts';
import type { ChaosCluster } from './cluster.ts';
import { TimeLimit } from './time-limit.ts';

export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly client: ClusterClient;
  readonly random: Random;
  readonly topic: string;
  /** A node whose log directory is on a small file system, or null if none can be mounted. */
  readonly small: { readonly nodeId: number; readonly path: string } | null;
}

/** Injects a fault and returns the function that heals it. */
type Fault = (context: FaultContext) => Promise<() => Promise<void>>;

/** Requires a small file system in the context. */
const diskFull = 'disk-full';
/** Requires dedicated controllers. */
const withoutControllers = 'without-controllers';
/** Only runs on request. It lasts until the other nodes have elected a new leader. */
export const deposeLeader = 'depose-leader';

const stopTimeoutMs = 180_000;
const electionTimeoutMs = 180_000;
const fillerBytes = 1 << 20;

export const faults: Readonly<Record<string, Fault>> = {
  kill: (context) => killNodes(context, minority(context)),
  'kill-controller': async (context) => killNodes(context, [await controllerOf(context)]),
  'kill-leader': async (context) => killNodes(context, [await leaderOf(context)]),
  pause: (context) => pauseNodes(context, minority(context)),
  'pause-controller': async (context) => pauseNodes(context, [await controllerOf(context)]),
  stop: async ({ cluster, ...rest }) => {
    const victims = minority({ cluster, ...rest });
    await Promise.all(victims.map((nodeId) => cluster.node(nodeId).stop(stopTimeoutMs)));
    return async () => {
      for (const nodeId of victims) cluster.node(nodeId).start();
    };
  },
  isolate: (context) => isolateNodes(context, minority(context), true, true),
  'isolate-controller': async (context) => isolateNodes(context, [await controllerOf(context)], true, true),
  'isolate-leader': async (context) => isolateNodes(context, [await leaderOf(context)], true, true),
  /** Isolates the leader from other nodes, but not from clients, until a new leader is elected. */
  [deposeLeader]: async (context) => {
    const former = await leaderOf(context);
    const heal = await isolateNodes(context, [former], true, true);
    await untilAnotherLeads(context, former);
    return heal;
  },
  deaf: (context) => isolateNodes(context, minority(context), true, false),
  mute: (context) => isolateNodes(context, minority(context), false, true),
  /** Cuts a broker off from the controllers, but not from the other brokers. */
  [withoutControllers]: async ({ cluster, random }) => {
    const victim = pick(random, cluster.brokers).nodeId;
    for (const { nodeId } of cluster.controllers) {
      cluster.network.block(victim, nodeId);
      cluster.network.block(nodeId, victim);
    }
    return async () => cluster.network.heal();
  },
  slow: async ({ cluster, random }) => {
    for (const [from, to] of pairs(cluster)) cluster.network.delay(from, to, 20 + random.below(200));
    return async () => cluster.network.heal();
  },
  resets: async ({ cluster, random }) => {
    for (let round = 0; round < 10; round++) {
      for (const [from, to] of pairs(cluster)) if (random.below(2) === 0) cluster.network.reset(from, to);
      await sleep(100);
    }
    return async () => {};
  },
  /** The node's log directory fails, so the node may exit. It comes back once there is free space. */
  [diskFull]: async ({ cluster, small }) => {
    if (small === null) return async () => {};
    const node = cluster.node(small.nodeId);
    const filler = join(small.path, 'filler');
    node.isExpectedToEnd = true;
    await fillUp(filler);
    return async () => {
      rmSync(filler, { force: true });
      await node.kill();
      node.start();
    };
  },
  /** Cuts one node's links one at a time in random order, and later heals them all at once. */
  swizzle: async ({ cluster, random }) => {
    const victim = pick(random, nodeIds(cluster));
    const links = shuffled(
      pairs(cluster).filter((pair) => pair.includes(victim)),
      random,
    );
    for (const [from, to] of links) {
      cluster.network.block(from, to);
      await sleep(100 + random.below(400));
    }
    return async () => cluster.network.heal();
  },
};

/** Returns the names of the faults that apply to this cluster. */
export function possibleFaults({ cluster, small }: FaultContext): string[] {
  const areApart = cluster.controllers.every(({ layout }) => !layout.isBroker);
  return Object.keys(faults).filter(
    (name) => (name !== diskFull || small !== null) && (name !== withoutControllers || areApart),
  );
}

/** Restarts each node cleanly, and waits for it to be in sync before moving on to the next. */
export async function rollingRestart(context: FaultContext, timeoutMs: number): Promise<void> {
  for (const node of context.cluster.nodes) {
    await node.stop(stopTimeoutMs);
    node.start();
    await untilFullyReplicated(context, timeoutMs);
  }
}

/** Returns whether all controllers caught up and all replicas were in sync before the timeout. */
export async function untilFullyReplicated(
  { cluster, client, topic }: FaultContext,
  timeoutMs: number,
): Promise<boolean> {
  const limit = new TimeLimit(timeoutMs);
  // The metadata log grows even when idle, so a node is back once it has a record committed after its start.
  let wanted = Number.POSITIVE_INFINITY;
  for (;;) {
    const quorum = await client.quorum().catch(ignoreNoResponse);
    if (quorum !== null) {
      wanted = Math.min(wanted, quorum.highWatermark + 1);
      if (cluster.controllers.every(({ nodeId }) => (quorum.ends.get(nodeId) ?? -1) >= wanted)) break;
    }
    if (limit.isOver) return false;
    await sleep(200);
  }
  return untilInSync(client, topic, cluster.brokers.length, timeoutMs);
}

/** Returns whether all replicas were in sync before the timeout. */
export async function untilInSync(
  client: ClusterClient,
  topic: string,
  replicas: number,
  timeoutMs: number,
): Promise<boolean> {
  const limit = new TimeLimit(timeoutMs);
  const wanted = Math.min(3, replicas);
  while (!limit.isOver) {
    const isr = await client.isrOf(topic).catch(ignoreNoResponse);
    if (isr !== null && isr.size > 0 && [...isr.values()].every((nodes) => nodes.length >= wanted)) return true;
    await sleep(200);
  }
  return false;
}

/** Writes until the file system is completely full. */
async function fillUp(path: string): Promise<void> {
  const file = openSync(path, 'w');
  try {
    for (let bytes = fillerBytes; bytes >= 1; ) {
      try {
        writeSync(file, Buffer.alloc(bytes, 7));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
        bytes >>= 1;
      }
      await sleep(0);
    }
  } finally {
    closeSync(file);
  }
}

async function killNodes({ cluster }: FaultContext, victims: readonly number[]): Promise<() => Promise<void>> {
  await Promise.all(victims.map((nodeId) => cluster.node(nodeId).kill()));
  return async () => {
    for (const nodeId of victims) cluster.node(nodeId).start();
  };
}

async function pauseNodes({ cluster }: FaultContext, victims: readonly number[]): Promise<() => Promise<void>> {
  for (const nodeId of victims) cluster.node(nodeId).signal('SIGSTOP');
  return async () => {
    for (const nodeId of victims) cluster.node(nodeId).signal('SIGCONT');
  };
}

async function isolateNodes(
  { cluster }: FaultContext,
  victims: readonly number[],
  inbound: boolean,
  outbound: boolean,
): Promise<() => Promise<void>> {
  for (const [from, to] of pairs(cluster)) {
    if (victims.includes(from) && victims.includes(to)) continue;
    if ((outbound && victims.includes(from)) || (inbound && victims.includes(to))) cluster.network.block(from, to);
  }
  return async () => cluster.network.heal();
}

/** Picks a minority of either the brokers or the controllers: one of three, or up to two of five. */
function minority({ cluster, random }: FaultContext): number[] {
  const nodes = random.below(2) === 0 ? cluster.brokers : cluster.controllers;
  const all = shuffled(
    nodes.map(({ nodeId }) => nodeId),
    random,
  );
  return all.slice(0, 1 + random.below(Math.floor((all.length - 1) / 2)));
}

async function controllerOf(context: FaultContext): Promise<number> {
  const found = await context.client.activeController().catch(ignoreNoResponse);
  return found ?? pick(context.random, context.cluster.controllers).nodeId;
}

async function leaderOf({ client, cluster, random, topic }: FaultContext): Promise<number> {
  const found = await client.leaderOf(topic, 0).catch(ignoreNoResponse);
  return found ?? pick(random, cluster.brokers).nodeId;
}

async function untilAnotherLeads({ client, topic }: FaultContext, former: number): Promise<void> {
  const limit = new TimeLimit(electionTimeoutMs);
  while (!limit.isOver) {
    client.forgetLeader(topic, 0);
    const leader = await client.leaderOf(topic, 0).catch(ignoreNoResponse);
    if (leader !== null && leader !== former) return;
    await sleep(100);
  }
}

function ignoreNoResponse(error: unknown): null {
  if (error instanceof NoResponse) return null;
  throw error;
}

function nodeIds(cluster: ChaosCluster): number[] {
  return cluster.nodes.map(({ nodeId }) => nodeId);
}

function pairs(cluster: ChaosCluster): (readonly [number, number])[] {
  const ids = nodeIds(cluster);
  return ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => [from, to] as const));
}

export function shuffled<T>(from: readonly T[], random: Random): T[] {
  const all = [...from];
  for (let index = all.length - 1; index > 0; index--) {
    const other = random.below(index + 1);
    [all[index], all[other]] = [all[other], all[index]];
  }
  return all;
}
