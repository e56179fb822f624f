/**
 * The soak test's cluster (bench/soak) in the simulator, where hours pass in minutes and memory is measured exactly.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Soak, type Timeline } from '#bench/soak/soak.ts';
import { type Link, lastingNode, nodeIds, type SoakEnvironment, soakProperties } from '#bench/soak/soak-environment.ts';
import { Cluster } from '../cluster/cluster.ts';
import { drawSetup, type Setup } from '../cluster/setup.ts';
import { withDurability } from '../durability/durable-setup.ts';
import { TierWorld } from '../tier/tier-world.ts';
import { clientNodeId } from '../workload/admin-client.ts';
import { ProcessConnections } from '../workload/process-connections.ts';
import { NodeClock } from '../world/node-clock.ts';
import { ProcessLife } from '../world/process-life.ts';
import { World } from '../world/world.ts';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

const responseMs = 10_000;
const startMs = 10_000;
const metadataBytes = 50_000;

export interface DayOptions {
  readonly seed: number;
  readonly beatMs: number;
  readonly forMs: number;
  /** Overrides for the soak test's broker properties. */
  readonly properties?: Readonly<Record<string, string>>;
}

/** Rethrows any node's failure. */
export async function simulateSoak(options: DayOptions): Promise<Timeline> {
  const world = new World(options.seed, null);
  const { scheduler } = world;
  const stage = new SimulatedStage(world, options);
  const soak = new Soak(stage);
  let isOver = false;
  await stage.cluster.format();
  stage.cluster.start();
  const settled = (): void => world.throwFailure();
  await scheduler.run(startMs, settled);
  // The event limit is meant for short runs, so it is reset after each sample.
  const sampled = (): void => {
    scheduler.events = 0;
  };
  soak.run(options.forMs, sampled).then(
    () => {
      isOver = true;
    },
    (error: unknown) => world.fail(error),
  );
  await scheduler.run(2 * options.forMs, settled, () => isOver);
  if (!isOver) throw new Error('a chore of the soak never ends');
  return soak.timeline;
}

function setupOf(world: World, { beatMs, properties }: DayOptions): Setup {
  return {
    ...drawSetup(world.chance(), true),
    voters: nodeIds,
    firstVoters: nodeIds,
    observers: [],
    controllersOnly: [],
    changeVotersEveryMs: 0,
    network: { minDelayMs: 0.1, spreadDelayMs: 1, joinsWrites: true },
    disk: { operationMs: 0.1, syncMs: 0.5, replicaMs: 0 },
    segmentBytes: metadataBytes / 5,
    snapshotEveryBytes: metadataBytes,
    retentionBytes: metadataBytes,
    fetchMaxBytes: 1 << 20,
    // Otherwise, idle fetches would account for most events.
    properties: new Map(
      Object.entries({ ...soakProperties(beatMs), 'replica.fetch.wait.max.ms': '2000', ...properties }),
    ),
  };
}

/** The checkers are disabled, because the history that they retain would count as growth. */
class SimulatedStage implements SoakEnvironment {
  readonly beatMs: number;
  readonly hasPatterns = false;
  readonly cluster: Cluster;
  private readonly world: World;
  private readonly tier: TierWorld;
  private readonly clock: NodeClock;
  private lives = 0;
  /** The shard of the node that was stopped last. */
  private stopped: WeakRef<object> | undefined;

  constructor(world: World, options: DayOptions) {
    this.beatMs = options.beatMs;
    this.world = world;
    this.cluster = new Cluster(withDurability(setupOf(world, options), world, {}), world);
    this.tier = new TierWorld(this.cluster, world.chance(), false);
    this.clock = new NodeClock(world.scheduler, new ProcessLife(clientNodeId, 0), { rate: 1, wallOffsetMs: 0 });
    world.tier = this.tier;
    world.isCalm = true;
    world.checkers.isOn = false;
  }

  wallMs(): number {
    return this.clock.wallMs();
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.schedule(ms, resolve));
  }

  async link(clientId: string): Promise<Link> {
    const life = new ProcessLife(clientNodeId, ++this.lives);
    const connections = new ProcessConnections(this.cluster, life, this.world.chance(), clientId);
    return {
      send: (node, key, version, request) => connections.send(node, key, version, request, responseMs),
      close: async () => {
        life.die();
        this.cluster.network.processDied(life);
      },
    };
  }

  /** While the world is calm, a stopped node restarts automatically. */
  async restart(node: number, isKilled: boolean): Promise<void> {
    collectGarbage();
    if (this.stopped?.deref() !== undefined)
      this.world.fail(new Error('a stopped node is still in memory, where it would count as growth of the heap'));
    this.stopped = new WeakRef(this.cluster.node(node).data!.threads.shards[0]);
    if (isKilled) this.cluster.node(node).kill();
    else this.cluster.node(node).stop();
  }

  gauges(): Record<string, number> {
    collectGarbage();
    const heapMb = process.memoryUsage().heapUsed / 1e6;
    const files = Object.entries(this.cluster.node(lastingNode).disk.contents());
    const metadata = files.filter(([path]) => path.includes('__cluster_metadata'));
    const kilobytes = (all: readonly Uint8Array[]): number => all.reduce((sum, { length }) => sum + length, 0) / 1000;
    return {
      'heap of all nodes, MB': heapMb,
      files: files.length,
      'metadata log, KB': kilobytes(metadata.map(([, bytes]) => bytes)),
      'tier, KB': kilobytes([...this.tier.bucket.contents.values()].map(({ bytes }) => bytes)),
    };
  }
}
