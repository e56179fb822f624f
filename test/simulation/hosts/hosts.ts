import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import { HostMonitor } from '#engine/controller/host-monitor.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { serverProperties } from '../../support/worlds/controller-fixture.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { drawSetup, type Setup } from '../cluster/setup.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { type EpisodeContext, lookAlikes, vanishings } from './episodes.ts';
import { type ProbeWorld, SimulatedProbeConnection } from './lines.ts';
import { OnlyUnreachableHosts } from './only-unreachable-hosts.ts';
import { ReplacedInTime } from './replaced-in-time.ts';

const defaults = parseBrokerConfig(serverProperties).values;
const silenceMs = defaults.number('millrace.host.silence.ms');
const episodes: Readonly<Record<string, (scene: EpisodeContext) => () => void>> = { ...vanishings, ...lookAlikes };
/** Long enough for each connection to have a probe acknowledged, and for the last episode's failures to expire. */
const restMs = 4_500;
const lookEveryMs = 250;
const longestEpisodeMs = 7_000;

export const hostPaths = [
  ...Object.keys(episodes),
  'a broker is fenced early',
  'a connection is dropped by a full accept queue',
  'a vanished broker is replaced',
  'an active controller that vanished is replaced',
];

/** Nodes monitor each other's hosts, and sessions have their default length. */
export function drawHostSetup(random: SeededRandom, withData: boolean): Setup {
  const drawn = drawSetup(random, withData);
  const hasEpisodes = !random.oneIn(3);
  const sessionTimeoutMs = defaults.number('broker.session.timeout.ms');
  const hosts = { hasEpisodes, sessionTimeoutMs, heartbeatIntervalMs: defaults.number('broker.heartbeat.interval.ms') };
  if (!hasEpisodes) return { ...drawn, hosts };
  // The two-second guarantee only applies within one region.
  const network = { minDelayMs: 0.1, spreadDelayMs: 1 + random.below(5) };
  const disk = { ...drawn.disk, operationMs: 0.1, syncMs: 0.5 + random.below(3) };
  const calm = { firstVoters: drawn.voters, changeVotersEveryMs: 0, moveLeadersEveryMs: 0, changeEveryMs: 1_000 };
  return { ...drawn, ...calm, hosts, network, disk, faultsMs: 35_000 };
}

/** The machines of a run with host monitoring: their probe connections, their faults and two checkers. */
export class Hosts implements ProbeWorld {
  readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly onlyUnreachableHosts: OnlyUnreachableHosts;
  private readonly replacedInTime: ReplacedInTime;
  private readonly hasFullQueues: boolean;

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
    this.onlyUnreachableHosts = new OnlyUnreachableHosts(cluster);
    this.replacedInTime = new ReplacedInTime(cluster);
    this.hasFullQueues = !random.oneIn(3);
  }

  start(): void {
    this.onlyUnreachableHosts.look();
    if (this.cluster.setup.hosts?.hasEpisodes === true) this.rest(0);
  }

  /** The host monitor of one process. */
  monitorOf(life: ProcessLife, clock: Clock, logger: Logger, changed: (ids: readonly number[]) => void): HostMonitor {
    return new HostMonitor({
      nodeId: life.nodeId,
      clock,
      logger,
      silenceMs,
      changed,
      openLine: ({ host }, events) =>
        new SimulatedProbeConnection(this, life, Number(host.slice('node'.length)), events),
      endpointOf: ({ endpoints }) => endpoints[0],
    });
  }

  isQueueFull(nodeId: number): boolean {
    const isFull = this.hasFullQueues && this.cluster.node(nodeId).life?.isPaused === true;
    if (isFull) this.cluster.world.coverage.count('a connection is dropped by a full accept queue');
    return isFull;
  }

  lost(from: number, to: number): void {
    this.onlyUnreachableHosts.lost(from, to);
  }

  /** Called when a controller logs that it is fencing a broker. */
  fences(controllerId: number, { brokerId, why }: { readonly brokerId: number; readonly why: string }): void {
    if (why === 'its session has timed out') return;
    this.cluster.world.coverage.count('a broker is fenced early');
    this.onlyUnreachableHosts.fencedEarly(controllerId, brokerId);
    this.replacedInTime.fencedEarly(controllerId, brokerId);
  }

  /** Starts one episode at a time, after the cluster has been healthy for a while. */
  private rest(restedMs: number): void {
    const { world, setup, leadersImage, hasData, isSettled, leader, nodes } = this.cluster;
    if (world.scheduler.nowMs + longestEpisodeMs > setup.faultsMs) return;
    const brokers = [...(leadersImage?.committed.brokers.values() ?? [])];
    const isServing = nodes.every(({ hasJoined }) => hasJoined) && brokers.every(({ fenced }) => !fenced);
    const isWell = leader !== undefined && isServing && (!hasData || isSettled);
    if (isWell && restedMs >= restMs) this.play();
    else {
      const waitMs = this.random.below(2 * lookEveryMs);
      world.scheduler.after(waitMs, () => this.rest(isWell ? restedMs + waitMs : 0));
    }
  }

  private play(): void {
    const { cluster, random } = this;
    const { world, brokers } = cluster;
    const names = Object.keys(random.oneIn(2) ? vanishings : lookAlikes);
    const name = names[random.below(names.length)]!;
    const node = brokers[random.below(brokers.length)]!;
    const durationMs = 4_100 + random.below(longestEpisodeMs - 4_100);
    world.coverage.count(name);
    world.trace.note(`${name}: ${node.id}, ${durationMs} ms`);
    if (name in vanishings) this.replacedInTime.expect(node);
    const end = episodes[name]!({ cluster, random, node, leader: cluster.leader! });
    world.scheduler.after(durationMs, () => {
      world.trace.note('end of the episode');
      end();
      this.rest(0);
    });
  }
}
