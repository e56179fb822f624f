import { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { durabilityFaults } from '../durability/faults.ts';

type HealFault = () => void;
type InjectFault = (cluster: Cluster, random: SeededRandom) => HealFault | null;

function anyNode(cluster: Cluster, random: SeededRandom): SimulatedNode {
  // Prefer the leader, where faults do the most harm.
  const { leader } = cluster;
  if (leader !== undefined && random.oneIn(2)) return leader;
  return cluster.nodes[random.below(cluster.nodes.length)]!;
}

function anyUp(cluster: Cluster, random: SeededRandom): SimulatedNode | null {
  const node = anyNode(cluster, random);
  return node.isUp ? node : null;
}

function mayLoseRecords({ hasData, setup }: Cluster): boolean {
  return hasData && setup.isDurable !== true;
}

/** Cuts the links, and returns a function that heals them. */
export function cutLinks(cluster: Cluster, links: readonly (readonly [number, number])[]): HealFault {
  const { network } = cluster;
  for (const [from, to] of links) network.cut(from, to);
  return () => {
    for (const [from, to] of links) network.heal(from, to);
  };
}

export function pairs(from: readonly SimulatedNode[], to: readonly SimulatedNode[]): [number, number][] {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b): [number, number] => [a.id, b.id]));
}

export function bothWays(links: readonly (readonly [number, number])[]): (readonly [number, number])[] {
  return [...links, ...links.map(([from, to]) => [to, from] as const)];
}

/** The faults by name. Each starts immediately and returns a function that ends it, or null if it does not apply. */
const begins = {
  'power failure': (cluster, random) => {
    const node = anyUp(cluster, random);
    // Records are acknowledged before they are flushed, so a power failure may lose those on no other ISR member.
    if (node === null || (mayLoseRecords(cluster) && !cluster.isSettled)) return null;
    if (!cluster.hasData && random.oneIn(2)) return powerFailureAfterKill(cluster, node, random.below(4));
    node.powerOff();
    return () => node.start();
  },
  'power failure of all': (cluster) => {
    if (mayLoseRecords(cluster)) return null;
    for (const node of cluster.nodes) node.powerOff();
    return () => cluster.start();
  },
  kill: (cluster, random) => {
    const node = anyUp(cluster, random);
    if (node === null) return null;
    node.kill();
    return () => node.start();
  },
  stop: (cluster, random) => {
    const node = anyUp(cluster, random);
    if (node?.quorum == null) return null;
    node.stop();
    return () => node.start();
  },
  pause: (cluster, random) => {
    const node = anyUp(cluster, random);
    const life = node?.life;
    if (life == null || life.isPaused) return null;
    life.pause();
    return () => life.resume();
  },
  'isolated node': (cluster, random) => {
    const node = anyNode(cluster, random);
    return cutLinks(cluster, bothWays(pairs([node], cluster.nodes)));
  },
  partition: (cluster, random) => {
    const left = cluster.nodes.filter(() => random.oneIn(2));
    const right = cluster.nodes.filter((node) => !left.includes(node));
    if (left.length === 0 || right.length === 0) return null;
    return cutLinks(cluster, bothWays(pairs(left, right)));
  },
  'one-way cut': (cluster, random) => {
    const node = anyNode(cluster, random);
    const links = pairs([node], cluster.nodes);
    return cutLinks(cluster, random.oneIn(2) ? links : links.map(([from, to]) => [to, from] as const));
  },
  'partial partition': (cluster, random) => {
    const links = pairs(cluster.nodes, cluster.nodes).filter(() => random.oneIn(4));
    return links.length === 0 ? null : cutLinks(cluster, links);
  },
  'clogged links': (cluster, random) => swizzle(cluster, random),
  'slow links': (cluster, random) => {
    const links = pairs(cluster.nodes, cluster.nodes).filter(() => random.oneIn(3));
    for (const [from, to] of links) cluster.network.slowDown(from, to, random.below(800));
    return () => {
      for (const [from, to] of links) cluster.network.slowDown(from, to, 0);
    };
  },
  'lost messages': (cluster, random) => {
    cluster.network.lossOneIn = 2 + random.below(20);
    return () => {
      cluster.network.lossOneIn = 0;
    };
  },
  'slow disk': (cluster, random) => {
    const { disk } = anyNode(cluster, random);
    disk.slowness = 5 + random.below(200);
    return () => {
      disk.slowness = 1;
    };
  },
  'disk full': (cluster, random) => {
    const { disk } = anyNode(cluster, random);
    disk.isFull = true;
    return () => {
      disk.isFull = false;
    };
  },
  'disk error': (cluster, random) => {
    const { disk } = anyNode(cluster, random);
    disk.errorsDue = 1;
    return () => {
      disk.errorsDue = 0;
    };
  },
  'bit flip': (cluster, random) => {
    const { disk, data } = anyNode(cluster, random);
    // Flip bits only on a running node, whose receivers validate the data. Recovery would mistake a flip for a torn
    // write.
    if (data === null) return null;
    disk.bitFlipsDue = 1;
    return () => {
      disk.bitFlipsDue = 0;
    };
  },
  'clock drift': (cluster, random) => {
    const { time } = anyNode(cluster, random);
    time.rate = random.oneIn(2) ? 1 + random.below(100) / 100 : 0.5 + random.below(50) / 100;
    return () => {
      time.rate = 1;
    };
  },
  'clock jump': (cluster, random) => {
    const { time } = anyNode(cluster, random);
    // With more than an hour of skew, brokers would correctly reject the records' timestamps.
    time.wallOffsetMs = random.below(2 * 3_000_000) - 3_000_000;
    return () => {};
  },
  'leader resigns': (cluster) => {
    const driver = cluster.leader?.quorum?.driver;
    if (driver === undefined) return null;
    driver.resign(driver.epoch());
    cluster.world.coverage.count('leader hands over');
    return () => {};
  },
  'leader cut off as it writes': (cluster) => {
    const { leader } = cluster;
    if (leader === undefined) return null;
    const heal = cutLinks(cluster, bothWays(pairs([leader], cluster.nodes)));
    cluster.nudge();
    return heal;
  },
  'snapshot wanted': (cluster, random) => {
    const node = anyNode(cluster, random);
    if (node.quorum === null) return null;
    node.quorum.driver.requestSnapshot();
    return () => {};
  },
} satisfies Readonly<Record<string, InjectFault>>;

const checkIntervalMs = 0.5;

/** The power fails just after a new process has started with data that the earlier one had not flushed. */
function powerFailureAfterKill(cluster: Cluster, node: SimulatedNode, afterMs: number): HealFault {
  const { world } = cluster;
  let isOver = false;
  const later = (delayMs: number, act: () => void): void => {
    world.scheduler.after(delayMs, () => {
      if (!isOver && !world.isCalm) act();
    });
  };
  /** Waits until other nodes may rely on that data. */
  const cut = (): void => {
    if (node.quorum?.driver.role === 'follower') later(afterMs, () => node.powerOff());
    else later(checkIntervalMs, cut);
  };
  const kill = (): void => {
    if (!node.disk.isLogDirty) {
      later(checkIntervalMs, kill);
      return;
    }
    node.kill();
    node.start();
    cut();
  };
  kill();
  return () => {
    isOver = true;
    node.start();
  };
}

/** Blocks a node's links one by one, and unblocks them in a different order. */
function swizzle(cluster: Cluster, random: SeededRandom): HealFault {
  const node = anyNode(cluster, random);
  const links = bothWays(pairs([node], cluster.nodes));
  const { network, world } = cluster;
  let isOver = false;
  for (const [from, to] of links) {
    world.scheduler.after(random.below(300), () => {
      if (!isOver && !world.isCalm) network.cut(from, to);
    });
  }
  return () => {
    isOver = true;
    for (const [from, to] of links) world.scheduler.after(random.below(300), () => network.heal(from, to));
  };
}

export type FaultKind = keyof typeof begins | keyof typeof durabilityFaults;

export const faultKinds = Object.keys(begins) as readonly FaultKind[];

/** @returns a function that ends the fault, or null if it could not be injected. */
export function beginFault(kind: FaultKind, cluster: Cluster, pick: number): HealFault | null {
  const begin: InjectFault = { ...begins, ...durabilityFaults }[kind];
  return begin(cluster, new SeededRandom(pick));
}
