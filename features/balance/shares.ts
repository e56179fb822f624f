/** Computes each broker's target share of each load measure. */

import { type BrokerLoadModel, firstOfLeader, type PartitionLoad } from './load-model.ts';
import { measures, sumOf } from './model.ts';

/** Enough bisection steps to exhaust a double's precision. */
const searchSteps = 64;

/**
 * Gives members equal shares, with disk usage proportional to capacity. Each rack holds about one replica of every
 * partition, so brokers in a small rack get more.
 *
 * @param isDistributed whether a broker's load is distributed among the members.
 */
export function setShares(
  members: readonly BrokerLoadModel[],
  partitionLoads: readonly PartitionLoad[],
  isDistributed: (brokerLoad: BrokerLoadModel) => boolean,
  tolerance: number,
): void {
  const racks = [...Map.groupBy(members, ({ broker }) => broker.rack).values()];
  const knowsDisks = members.every(({ broker }) => (broker.capacityBytes ?? 0) > 0);
  const dealtCounts = partitionLoads.map(({ brokerLoads }) => brokerLoads.filter(isDistributed).length);
  for (const [measure, name] of measures.entries()) {
    const weightOf = ({ broker }: BrokerLoadModel): number =>
      name === 'disk' && knowsDisks ? broker.capacityBytes! : 1;
    let [total, min, max] = [0, 0, 0];
    for (const [at, { brokerLoads, weights }] of partitionLoads.entries()) {
      const isOfLeader = measure >= firstOfLeader;
      const count = isOfLeader ? Number(isDistributed(brokerLoads[0])) : dealtCounts[at];
      total += weights[measure] * count;
      min += isOfLeader ? 0 : weights[measure] * Math.floor(count / racks.length);
      max += weights[measure] * Math.ceil(count / racks.length);
    }
    const rackWeights = racks.map((rack) => sumOf(rack, weightOf));
    for (const [at, part] of divide(total, rackWeights, min, max).entries()) {
      for (const brokerLoad of racks[at])
        brokerLoad.setShare(measure, (part * weightOf(brokerLoad)) / rackWeights[at], tolerance);
    }
  }
}

/** Divides `total` in proportion to the weights, clamping each part between `min` and `max`. */
function divide(total: number, weights: readonly number[], min: number, max: number): number[] {
  const partsAt = (factor: number): number[] => weights.map((each) => Math.min(max, Math.max(min, factor * each)));
  let [low, high] = [0, total / Math.min(...weights)];
  for (let step = 0; step < searchSteps; step++) {
    const middle = (low + high) / 2;
    if (sumOf(partsAt(middle), (part) => part) < total) low = middle;
    else high = middle;
  }
  return partsAt(high);
}
