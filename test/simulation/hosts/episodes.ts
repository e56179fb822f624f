import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { bothWays, cutLinks, pairs } from '../faults/kinds.ts';

type HealFault = () => void;

export interface EpisodeContext {
  readonly cluster: Cluster;
  readonly random: SeededRandom;
  /** The broker that the episode is about. */
  readonly node: SimulatedNode;
  readonly leader: SimulatedNode;
}

function pauseProcess({ life }: SimulatedNode): HealFault {
  life!.pause();
  return () => life!.resume();
}

function healAll(...ends: HealFault[]): HealFault {
  return () => {
    for (const end of ends) end();
  };
}

function partitionNetwork(
  cluster: Cluster,
  some: readonly SimulatedNode[],
  others: readonly SimulatedNode[],
): HealFault {
  return cutLinks(cluster, bothWays(pairs(some, others)));
}

/** Episodes after which the broker must be replaced within the time limit. */
export const vanishings = {
  'a host loses its power': ({ node }) => {
    node.powerOff();
    return () => node.start();
  },
  'a host loses its cable': ({ cluster, node }) => partitionNetwork(cluster, [node], cluster.nodes),
  'a host sends nothing': ({ cluster, node }) => cutLinks(cluster, pairs([node], cluster.nodes)),
} satisfies Record<string, (scene: EpisodeContext) => HealFault>;

/** Episodes that look like a host failure to some of the nodes. */
export const lookAlikes = {
  'a host receives nothing': ({ cluster, node }) => cutLinks(cluster, pairs(cluster.nodes, [node])),
  'a broker stands still': ({ node }) => pauseProcess(node),
  'a broker is cut off from the controller': ({ cluster, node, leader }) => partitionNetwork(cluster, [node], [leader]),
  'a stopped broker is cut off from the controller': ({ cluster, node, leader }) =>
    healAll(pauseProcess(node), partitionNetwork(cluster, [node], [leader])),
  'a stopped broker is cut off from all but the controller': ({ cluster, node, leader }) => {
    const others = cluster.nodes.filter((other) => other !== leader);
    return healAll(pauseProcess(node), partitionNetwork(cluster, [node], others));
  },
  'the controller and one broker are cut off': ({ cluster, node, leader }) => {
    const others = cluster.nodes.filter((other) => other !== leader && other !== node);
    return partitionNetwork(cluster, [leader, node], others);
  },
  'a stopped broker is far away': ({ cluster, node, random }) => {
    const links = bothWays(pairs([node], cluster.nodes));
    const slowDown = (delayMs: number): void => {
      for (const [from, to] of links) cluster.network.slowDown(from, to, delayMs);
    };
    slowDown(100 + random.below(160));
    return healAll(pauseProcess(node), () => slowDown(0));
  },
  'a stopped broker loses packets': ({ cluster, node, random }) => {
    cluster.network.lossOneIn = 5 + random.below(20);
    return healAll(pauseProcess(node), () => {
      cluster.network.lossOneIn = 0;
    });
  },
} satisfies Record<string, (scene: EpisodeContext) => HealFault>;
