import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { dataTopic, type Records, topicOf, uncleanTopic } from './records.ts';

/** Events that occur only in seeds with a short idle timeout for partitions. */
export const sleepPaths = [
  'a follower with records falls asleep',
  'a leader with records falls asleep',
  'a sleeping follower wakes',
  'a sleeping follower is elected',
  'a replica joins the ISR without a log',
  'a record wakes all replicas',
] as const;

const lookEveryMs = 100;
const waitTimeoutMs = 60_000;

interface ReplicaState {
  readonly isOpen: boolean;
  readonly leads: boolean;
  readonly isInSync: boolean;
}

/** Leaves data partitions idle for long enough to fall asleep, and checks that they do. */
export class IdlePeriods {
  private readonly cluster: Cluster;
  private readonly random: SeededRandom;
  /** The start and end of each partition's next idle period. */
  private readonly periods: { fromMs: number; untilMs: number }[];
  private readonly seen = new Map<string, ReplicaState>();

  constructor(cluster: Cluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
    // Some partitions only get their first record after several faults.
    this.periods = Array.from({ length: cluster.setup.dataPartitions }, () => ({
      fromMs: 0,
      untilMs: random.oneIn(2) ? random.below(cluster.setup.faultsMs) : 0,
    }));
  }

  isIdle(index: number): boolean {
    const { nowMs } = this.cluster.world.scheduler;
    const nap = this.periods[index]!;
    if (nowMs >= nap.untilMs) {
      nap.fromMs = nowMs + 300 + this.random.below(3_000);
      nap.untilMs = nap.fromMs + 1_500 + this.random.below(2_500);
    }
    return nowMs >= nap.fromMs;
  }

  watch(): void {
    for (const node of this.cluster.brokers) {
      for (const topic of [dataTopic, uncleanTopic]) {
        for (let index = 0; index < Math.max(2, this.periods.length); index++) this.observe(node, topic, index);
      }
    }
    this.cluster.world.scheduler.after(lookEveryMs, () => this.watch());
  }

  /** Checks in the calm phase that all replicas fall asleep in sync, and a record wakes them without an ISR change. */
  async check(records: Records, look: () => void): Promise<void> {
    const { cluster } = this;
    const { scheduler, partitions, coverage } = cluster.world;
    await scheduler.run(scheduler.nowMs + waitTimeoutMs, look, () => this.whatIsAwake() === null);
    const awake = this.whatIsAwake();
    if (awake !== null) throw new InvariantViolated('idle partitions fall asleep', awake);
    for (const index of this.periods.keys()) {
      const before = partitions.newest(index)!;
      let code: number | undefined;
      records.produceAt(before.leader, index, (responded) => (code = responded));
      await scheduler.run(scheduler.nowMs + waitTimeoutMs, look, () => code !== undefined);
      const after = partitions.newest(index)!;
      // The controller may have moved leadership back to the preferred replica.
      if (after.leaderEpoch !== before.leaderEpoch) continue;
      if (code !== 0 || after.partitionEpoch !== before.partitionEpoch) {
        throw new InvariantViolated('a record wakes all replicas', `${index}: code ${code}, in sync ${after.isr}`);
      }
      coverage.count('a record wakes all replicas');
    }
  }

  private whatIsAwake(): string | null {
    const image = this.cluster.leadersImage;
    for (const name of [dataTopic, uncleanTopic]) {
      const topic = image === undefined ? undefined : topicOf(image, name);
      if (topic === undefined) return `${name} is not known`;
      for (const [index, { isr, replicas }] of image!.committed.partitions(topic)!.states().entries()) {
        if (isr.length < replicas.length) return `${name}-${index} has ${isr} of ${replicas} in sync`;
        const open = this.cluster.brokers.find(({ data }) => data?.isOpen(data.rowOf(name, index)));
        if (open !== undefined) return `${name}-${index} is open on node ${open.id}`;
      }
    }
    return null;
  }

  private observe({ id, data, life }: SimulatedNode, topic: string, index: number): void {
    const row = data?.rowOf(topic, index) ?? -1;
    if (data === null || row < 0) return;
    const { partitions, runtime } = data.columns;
    const isOpen = data.isOpen(row);
    const now = { isOpen, leads: partitions.leader(row) === id, isInSync: partitions.isInSync(row, id) };
    const key = `${id}/${life?.number}/${topic}/${index}`;
    const before = this.seen.get(key);
    this.seen.set(key, now);
    if (before === undefined || !partitions.hasReplica(row, id)) return;
    const count = (path: (typeof sleepPaths)[number]): void => this.cluster.world.coverage.count(path);
    if (before.isOpen && !isOpen && runtime.logEndOffset(row) > 0) {
      count(now.leads ? 'a leader with records falls asleep' : 'a follower with records falls asleep');
    }
    if (!before.isOpen && isOpen && !now.leads && before.isInSync) count('a sleeping follower wakes');
    if (!before.isOpen && !before.leads && now.leads) count('a sleeping follower is elected');
    if (!before.isInSync && now.isInSync && runtime.logDirectory(row) < 0) {
      count('a replica joins the ISR without a log');
    }
  }
}
