import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';

const lookEveryMs = 100;
/** The longest round trip that the default of millrace.host.silence.ms allows for. */
const roundTripMs = 550;
/** Covers both a report's validity period and its time in transit. */
const remembersMs = 4_000;

/**
 * A broker may only be fenced before its session expires if its host is unreachable from the controller and from a
 * majority of the nodes. A paused or slow process is never sufficient.
 */
export class OnlyUnreachableHosts {
  private readonly cluster: Cluster;
  /** The last time that packets failed to get through, for each pair of machines. */
  private readonly failedMs = new Map<string, number>();
  private readonly lostMs = new Map<string, number>();

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  look(): void {
    const { nodes, network, world } = this.cluster;
    for (const { id: a } of nodes) {
      for (const { id: b } of nodes) {
        if (a >= b) continue;
        const works = network.carries(a, b) && network.carries(b, a) && network.longestRoundTripMs(a, b) <= roundTripMs;
        if (!works) this.failedMs.set(pairOf(a, b), world.scheduler.nowMs);
      }
    }
    world.scheduler.after(lookEveryMs, () => this.look());
  }

  /** One lost packet does not count as a failure, but two within a second do. */
  lost(from: number, to: number): void {
    const { nowMs } = this.cluster.world.scheduler;
    const pair = pairOf(from, to);
    if (nowMs - (this.lostMs.get(pair) ?? Number.NEGATIVE_INFINITY) < 1_000) this.failedMs.set(pair, nowMs);
    this.lostMs.set(pair, nowMs);
  }

  fencedEarly(controllerId: number, brokerId: number): void {
    const brokers = [...this.cluster.node(controllerId).quorum!.image.written.brokers()];
    const nodes = new Set([controllerId, ...brokers.filter(([, { fenced }]) => !fenced).map(([id]) => id)]);
    const cutOff = [...nodes].filter((id) => this.hasFailed(id, brokerId));
    if (cutOff.includes(controllerId) && 2 * cutOff.length > nodes.size) return;
    throw new InvariantViolated(
      'only a vanished host is fenced early',
      `${controllerId} fences ${brokerId}, whose host was cut off from [${cutOff}] of the nodes [${[...nodes]}]`,
    );
  }

  private hasFailed(a: number, b: number): boolean {
    const lastMs = this.failedMs.get(pairOf(a, b));
    return lastMs !== undefined && this.cluster.world.scheduler.nowMs - lastMs <= remembersMs;
  }
}

function pairOf(a: number, b: number): string {
  return `${Math.min(a, b)}-${Math.max(a, b)}`;
}
