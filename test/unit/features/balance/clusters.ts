/** Clusters for the planner's tests, either explicit or generated from a seed. */
import type {
  BalancedBroker,
  BalanceGoals,
  BalancePlan,
  WeighedCluster,
  WeighedPartition,
} from '#features/balance/model.ts';
import type { SeededRandom } from '../../../support/samples/seeded-random.ts';

export const usualGoals: BalanceGoals = { tolerance: 0.1, leaving: [], evensOut: true };

export function broker(id: number, more: Partial<BalancedBroker> = {}): BalancedBroker {
  return { id, rack: null, isUp: true, isCordoned: false, capacityBytes: null, roomBytes: Infinity, ...more };
}

export function partition(
  index: number,
  replicas: readonly number[],
  more: Partial<WeighedPartition> = {},
): WeighedPartition {
  const load = { sizeBytes: 0, inBytesPerSecond: 0, outBytesPerSecond: 0 };
  return {
    topic: 't',
    partition: index,
    replicas,
    inSync: replicas,
    leader: replicas[0],
    minInSync: 1,
    ...load,
    ...more,
  };
}

export function fraction(random: SeededRandom): number {
  return random.below(1e6) / 1e6;
}

export function shuffled<Item>(random: SeededRandom, items: readonly Item[]): Item[] {
  return items
    .map((item) => ({ item, order: fraction(random) }))
    .sort((a, b) => a.order - b.order)
    .map(({ item }) => item);
}

export interface DrawnShape {
  readonly brokers: number;
  readonly partitions: number;
  /** The number of racks, or 0 for none. */
  readonly racks: number;
  /** The approximate load ratio between the heaviest and the lightest topic. */
  readonly spread: number;
}

/** Generates a skewed cluster whose placement ignores racks, with little correlation between topic size and traffic. */
export function drawCluster(random: SeededRandom, shape: DrawnShape): WeighedCluster {
  const brokers = Array.from({ length: shape.brokers }, (_, at) =>
    broker(at + 1, { rack: shape.racks === 0 ? null : `r${at % shape.racks}` }),
  );
  const used = brokers.slice(0, 3 + random.below(shape.brokers - 2)).map(({ id }) => id);
  const partitions: WeighedPartition[] = [];
  for (let topic = 0; partitions.length < shape.partitions; topic++) {
    const factor = [1, 2, 3, 3, 3][random.below(5)];
    const [size, traffic] = [1e8, 1e5].map((min) => min * shape.spread ** fraction(random));
    const readers = random.below(4);
    for (let index = random.below(24); index >= 0; index--) {
      const replicas = new Set<number>();
      while (replicas.size < factor) replicas.add(used[Math.floor(fraction(random) ** 2 * used.length)]);
      const part = 0.5 + fraction(random);
      const load = {
        sizeBytes: size * part,
        inBytesPerSecond: traffic * part,
        outBytesPerSecond: traffic * part * readers,
      };
      partitions.push(
        partition(index, [...replicas], { topic: `t${topic}`, minInSync: Math.max(1, factor - 1), ...load }),
      );
    }
  }
  return { brokers, partitions };
}

export function afterPlan({ brokers, partitions }: WeighedCluster, { moves }: BalancePlan): WeighedCluster {
  const places = new Map(moves.map(({ of, to }) => [of, { replicas: to, inSync: to, leader: to[0] }]));
  return { brokers, partitions: partitions.map((each) => ({ ...each, ...places.get(each) })) };
}

export function racksOf({ brokers }: Pick<WeighedCluster, 'brokers'>, replicas: readonly number[]): number {
  return new Set(replicas.map((id) => brokers.find((each) => each.id === id)!.rack)).size;
}

/**
 * The largest relative deviation of any broker from the mean, in any measure. Computed independently of the planner.
 */
export function worstDistance({ brokers, partitions }: WeighedCluster): number {
  const loads = new Map(brokers.map(({ id }) => [id, [0, 0, 0, 0, 0]]));
  for (const { replicas, leader, sizeBytes, inBytesPerSecond, outBytesPerSecond } of partitions) {
    for (const id of replicas) {
      const out = outBytesPerSecond + inBytesPerSecond * (replicas.length - 1);
      const parts = [sizeBytes, inBytesPerSecond, 1, id === leader ? out : 0, id === leader ? 1 : 0];
      loads.set(
        id,
        loads.get(id)!.map((sum, at) => sum + parts[at]),
      );
    }
  }
  const all = [...loads.values()];
  const means = all[0].map((_, at) => all.reduce((sum, load) => sum + load[at], 0) / all.length);
  return Math.max(...all.flatMap((load) => load.map((value, at) => Math.abs(value / means[at] - 1))));
}
