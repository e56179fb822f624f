import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';

const lookEveryMs = 100;
/** The longest round trip that the default of millrace.host.silence.ms allows for. */
const roundTripMs = 550;
/** A report is believed for a while, and may have been on its way for a while. */
const remembersMs = 4_000;

/**
 * A broker is fenced before its session ends only if the network between its host and the controller has failed, and
 * that to most nodes too. What processes do is no reason: it does not matter whether they are stopped or slow.
 */
export class OnlyTheVanished {
  private readonly cluster: Cluster;
  /** When packets between two machines last did not get through, by pair. */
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

  /** One lost packet is no failure, two within a second are. */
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
