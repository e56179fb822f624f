import { logLimits } from '#engine/base/limits.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Setup } from '../cluster/setup.ts';
import type { AdminClient } from '../workload/admin-client.ts';
import { PartitionMoves } from '../workload/reassignments.ts';
import { dataTopic, topicOf } from '../workload/records.ts';

/** Every read is then large enough for sendfile, until the result is disposed of. */
export function sendAllFromFiles(): Disposable {
  const { sentFromFileBytes } = logLimits;
  Object.assign(logLimits, { sentFromFileBytes: 1 });
  return { [Symbol.dispose]: () => void Object.assign(logLimits, { sentFromFileBytes }) };
}

export function withSendfile(setup: Setup, random: SeededRandom): Setup {
  return {
    ...setup,
    network: { minDelayMs: 0.1, spreadDelayMs: 1 + random.below(5), hasSendfile: true },
    disk: { operationMs: 0.1, syncMs: 0.5, replicaMs: 0, pageBytes: 64 + random.below(400) },
    changeEveryMs: 20 + random.below(40),
    moveLeadersEveryMs: 0,
    groups: 0,
    dataPartitions: 1,
    faultsMs: Math.min(setup.faultsMs, 8000),
    ...(setup.handoffs && { handoffs: { isFaultless: false, killsShards: false, everyMs: 200 + random.below(200) } }),
  };
}

/**
 * Makes leaders truncate and overwrite what they have sent. One follower stops reading, the others miss the latest
 * records, and one of those is elected. The first then reads its response before it learns of the election.
 */
export class SlowFollowers {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  private readonly moves: PartitionMoves;

  constructor(cluster: Cluster, client: AdminClient, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
    this.moves = new PartitionMoves(cluster, client, random);
  }

  start(): void {
    const { cluster, random } = this;
    if (cluster.world.isCalm) return;
    const { leader: controller, leadersImage: image, setup } = cluster;
    const topic = image && topicOf(image);
    const index = random.below(setup.dataPartitions);
    const state = topic === undefined ? undefined : image?.committed.partitions(topic)?.get(index);
    const followers = state?.isr.filter((id) => id !== state.leader) ?? [];
    // A controller that reads nothing could elect nobody.
    const [slow, next] = followers[0] === controller?.id ? followers.toReversed() : followers;
    if (controller === undefined || followers.length < 2) this.later(100, () => this.start());
    else this.stall(controller.id, index, state!.leader, slow, next);
  }

  private later(delayMs: number, act: () => void): void {
    this.cluster.world.scheduler.after(delayMs, act);
  }

  /** The slow link lets the former leader hand the partition off before it learns where to truncate. */
  private handOffWhenDeposed(leader: number, index: number, withinMs: number): void {
    const { handoffs } = this.cluster.world;
    const node = this.cluster.node(leader);
    const { data } = node;
    if (handoffs === undefined || data === null || withinMs <= 0) return;
    if (data.columns.partitions.leader(data.rowOf(dataTopic, index)) !== leader)
      this.later(10, () => handoffs.moveDataPartition(node, index));
    else this.later(5, () => this.handOffWhenDeposed(leader, index, withinMs - 5));
  }

  /** The follower stops reading when records are on their way to it. */
  private stall(controller: number, index: number, leader: number, slow: number, next: number): void {
    const { random } = this;
    const { network, world, nodes } = this.cluster;
    let cut: number[] | undefined;
    const end = (): void => {
      network.losesFiles = undefined;
      network.slowDown(next, leader, 0);
      for (const id of cut ?? []) this.later(id === leader ? 0 : 20, () => network.heal(id, slow));
      this.later(200 + random.below(300), () => this.start());
    };
    network.losesFiles = (from, to) => {
      if (from !== leader || to !== slow || cut !== undefined || world.isCalm) return from === leader && to === next;
      world.trace.note(`${slow} stops reading partition ${index} from ${leader}, which ${next} is to replace`);
      cut = nodes.map(({ id }) => id).filter((id) => !network.isCut(id, slow));
      for (const id of cut) network.cut(id, slow);
      network.slowDown(next, leader, 20 + random.below(50));
      this.handOffWhenDeposed(leader, index, 400);
      this.later(random.below(30), () => this.moves.assign(controller, dataTopic, index, [next, slow, leader]));
      this.later(300 + random.below(500), end);
      return false;
    };
    this.later(400, () => cut === undefined && end());
  }
}
