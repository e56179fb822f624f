import { distrustMs } from '#engine/controller/witnesses.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';

const replacedWithinMs = 2_000;
/** After a split vote, the candidates retry after an election timeout. */
const splitVoteMs = 2_000;
const lookEveryMs = 20;

/** If enough nodes remain, a broker whose host fails is fenced within two seconds, so its partitions fail over. */
export class ReplacedInTime {
  private readonly cluster: Cluster;
  /** When a registration was last fenced early, by `ID/EPOCH`. */
  private readonly fencedMs = new Map<string, number>();

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  fencedEarly(controllerId: number, brokerId: number): void {
    const epoch = this.cluster.node(controllerId).quorum!.image.written.broker(brokerId)?.epoch;
    this.fencedMs.set(`${brokerId}/${epoch}`, this.cluster.world.scheduler.nowMs);
  }

  /** Call this just before a host of a healthy cluster becomes unreachable for longer than the limit. */
  expect(node: SimulatedNode): void {
    if (!this.isPromised(node)) return;
    const { scheduler, coverage } = this.cluster.world;
    const sinceMs = scheduler.nowMs;
    const { isLeader } = node;
    const { driver } = node.quorum!;
    const epoch = driver.epoch();
    const candidates = new Set<number>();
    const look = (): void => {
      const others = this.cluster.nodes.filter((other) => other !== node);
      for (const { id, quorum } of others) if (quorum?.driver.role === 'candidate') candidates.add(id);
      const isSplit = candidates.size > 1 || others.some(({ quorum }) => quorum!.driver.epoch() > epoch + 1);
      const tookMs = scheduler.nowMs - sinceMs;
      if (others.every(({ quorum }) => quorum!.image.committed.brokers.get(node.id)?.fenced === true)) {
        const what = isLeader ? 'an active controller that vanished' : 'a vanished broker';
        coverage.count(`${what} is replaced${tookMs > replacedWithinMs ? ' late, after a split vote' : ''}`);
      } else if (tookMs < replacedWithinMs + (isLeader && isSplit ? splitVoteMs : 0) - lookEveryMs) {
        scheduler.after(lookEveryMs, look);
      } else throw new InvariantViolated('a vanished host is replaced in time', `${node.id} is not after ${tookMs} ms`);
    };
    look();
  }

  private isPromised(node: SimulatedNode): boolean {
    const { leader, brokers, world } = this.cluster;
    const { voters } = leader!.quorum!.driver;
    const hasQuorum = !voters.some(({ id }) => id === node.id) || voters.length > 2;
    // If the active controller's host fails, any other controller may take over.
    const hasWitness = brokers.length > 2 || (brokers.length === 2 && !leader!.isBroker);
    const lastMs = this.fencedMs.get(`${node.id}/${node.broker?.registration.epoch}`);
    const hasReturned = lastMs !== undefined && world.scheduler.nowMs - lastMs < distrustMs;
    return node.isBroker && hasQuorum && hasWitness && !hasReturned;
  }
}
