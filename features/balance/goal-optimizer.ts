/** Finds the moves that bring brokers to their target shares. */

import { type BrokerLoadModel, firstOfLeader, isWorthReassigning, type PartitionLoad } from './load-model.ts';
import { type Imbalance, measures } from './model.ts';

/** Each round covers every broker and measure. Few are needed, and the limit bounds the planning time. */
const maxRounds = 40;
/** The fixed cost of a move, which favors one 1 GB move over a thousand 1 MB moves. */
const overheadBytes = 1e6;
/** The search stride grows by one after each run of this many unhelpful partitions. */
const missesPerSkip = 32;
/** A partition that cannot move to the broker at all counts as a partial miss, as it says less about later ones. */
const partialMissWeight = 0.5;
/** Swaps are searched among this many partitions per side, and this many partner brokers. */
const exchangeSample = 48;
const exchangePartners = 6;
/** Partitions closer in load than this fraction are not swapped, because the next sample may reverse their order. */
const minDifference = 0.2;

/** A change of leader copies nothing, so it is tried first. */
type MoveKind = 'lead' | 'copy';

export function optimizeGoals(members: readonly BrokerLoadModel[]): void {
  for (let round = 0; round < maxRounds; round++) {
    let steps = 0;
    for (const measure of measures.keys()) {
      const optimizer = new GoalOptimizer(members, measure);
      const worstFirst = members.toSorted(
        (a, b) => Math.abs(b.relativeLoad(measure)) - Math.abs(a.relativeLoad(measure)),
      );
      for (const brokerLoad of worstFirst) optimizer.optimize(brokerLoad);
      steps += optimizer.steps;
    }
    if (steps === 0) return;
  }
}

export function imbalanceOf({ broker, load, aims, startLoad }: BrokerLoadModel, measure: number): Imbalance {
  return {
    kind: 'imbalance',
    broker: broker.id,
    measure: measures[measure],
    load: load[measure],
    share: aims[measure].share,
    isAfterMoves: load[measure] !== startLoad[measure],
  };
}

/** The search position in one broker's partitions. */
interface Search {
  readonly from: BrokerLoadModel;
  readonly to: BrokerLoadModel;
  readonly partitionLoads: readonly PartitionLoad[];
  at: number;
}

/** Optimizes one measure, in one round. */
class GoalOptimizer {
  steps = 0;
  private readonly members: readonly BrokerLoadModel[];
  private readonly measure: number;
  private readonly sorted = {
    lead: new Map<BrokerLoadModel, PartitionLoad[]>(),
    copy: new Map<BrokerLoadModel, PartitionLoad[]>(),
  };
  private readonly passed = new Float64Array(measures.length);

  constructor(members: readonly BrokerLoadModel[], measure: number) {
    this.members = members;
    this.measure = measure;
  }

  optimize(brokerLoad: BrokerLoadModel): void {
    const { measure } = this;
    for (const means of measure >= firstOfLeader ? (['lead', 'copy'] as const) : (['copy'] as const)) {
      if (brokerLoad.isTolerated(measure)) return;
      const cause = imbalanceOf(brokerLoad, measure);
      const side = brokerLoad.side(measure);
      this.reassignSingly(brokerLoad, side, means, cause);
      while (!brokerLoad.isTolerated(measure) && this.swapOnce(brokerLoad, side, means, cause));
    }
  }

  /** Moves partitions between the broker and the one at the opposite extreme, until it is near its share. */
  private reassignSingly(brokerLoad: BrokerLoadModel, side: number, means: MoveKind, cause: Imbalance): void {
    const { measure } = this;
    const searches = new Map<BrokerLoadModel, Search>();
    const partners = new Set(this.members);
    while (brokerLoad.side(measure) === side) {
      let partner = brokerLoad;
      for (const each of partners)
        if (side * each.relativeLoad(measure) < side * partner.relativeLoad(measure)) partner = each;
      if (partner === brokerLoad) return;
      const [from, to] = side > 0 ? [brokerLoad, partner] : [partner, brokerLoad];
      const search = searches.get(partner) ?? { from, to, partitionLoads: this.bestFirst(from, means), at: 0 };
      searches.set(partner, search);
      const partitionLoad = this.next(search, means);
      if (partitionLoad === null) partners.delete(partner);
      else {
        partitionLoad.reassign(from, to, cause);
        this.steps++;
      }
    }
  }

  private next(search: Search, means: MoveKind): PartitionLoad | null {
    const { from, to, partitionLoads } = search;
    for (let misses = 0; search.at < partitionLoads.length; ) {
      const partitionLoad = partitionLoads[search.at++];
      if (fits(partitionLoad, from, to, means)) {
        partitionLoad.addReassigned(this.passed.fill(0), from, to, 1);
        if (this.passed[this.measure] > 0 && isWorthReassigning(this.passed, from, to)) return partitionLoad;
        misses++;
      } else if (means === 'copy') misses += partialMissWeight;
      search.at += Math.floor(misses / missesPerSkip);
    }
    return null;
  }

  /** Swaps a heavy partition with a light one, for when any single move would unbalance another measure. */
  private swapOnce(brokerLoad: BrokerLoadModel, side: number, means: MoveKind, cause: Imbalance): boolean {
    const { measure } = this;
    if (brokerLoad.side(measure) !== side) return false;
    const partners = this.members
      .filter((each) => side * each.relativeLoad(measure) < side * brokerLoad.relativeLoad(measure))
      .sort((a, b) => side * (a.relativeLoad(measure) - b.relativeLoad(measure)));
    for (const partner of partners.slice(0, exchangePartners)) {
      const [from, to] = side > 0 ? [brokerLoad, partner] : [partner, brokerLoad];
      const pair = this.cheapestPair(from, to, means);
      if (pair === null) continue;
      pair[0].reassign(from, to, cause);
      pair[1].reassign(to, from, { kind: 'exchange', partner: pair[0].of });
      this.steps++;
      return true;
    }
    return false;
  }

  /** The reverse move may always be a leader change, which is free. */
  private cheapestPair(
    from: BrokerLoadModel,
    to: BrokerLoadModel,
    means: MoveKind,
  ): readonly [PartitionLoad, PartitionLoad] | null {
    const { passed, measure } = this;
    const lights = sample(this.bestFirst(to, 'lead'), (partitionLoad) => fits(partitionLoad, to, from, 'lead'));
    if (means === 'copy')
      lights.push(...sample(this.bestFirst(to, means), (partitionLoad) => fits(partitionLoad, to, from, means)));
    let best: readonly [PartitionLoad, PartitionLoad] | null = null;
    let bestBytes = Number.POSITIVE_INFINITY;
    for (const heavy of sample(this.bestFirst(from, means), (partitionLoad) => fits(partitionLoad, from, to, means))) {
      for (const light of lights) {
        const bytes = bytesToReassign(heavy, to) + bytesToReassign(light, from);
        if (bytes >= bestBytes) continue;
        heavy.addReassigned(passed.fill(0), from, to, 1);
        light.addReassigned(passed, to, from, -1);
        if (passed[measure] <= minDifference * heavy.weights[measure]) continue;
        if (isWorthReassigning(passed, from, to)) [best, bestBytes] = [[heavy, light], bytes];
      }
    }
    return best;
  }

  /** A broker's partitions as of the first call, sorted by the load removed per byte copied. */
  private bestFirst(brokerLoad: BrokerLoadModel, means: MoveKind): PartitionLoad[] {
    const known = this.sorted[means].get(brokerLoad);
    if (known !== undefined) return known;
    const { measure } = this;
    const needsLead = means === 'lead' || measure >= firstOfLeader;
    const worth = ({ weights, of }: PartitionLoad): number =>
      weights[measure] / (means === 'lead' ? 1 : of.sizeBytes + overheadBytes);
    const partitionLoads = [...brokerLoad.partitionLoads].filter(
      ({ isWell, brokerLoads }) => isWell && (!needsLead || brokerLoads[0] === brokerLoad),
    );
    const sorted = partitionLoads
      .map((partitionLoad) => ({ partitionLoad, worth: worth(partitionLoad), index: partitionLoad.index }))
      .sort((a, b) => b.worth - a.worth || a.index - b.index)
      .map(({ partitionLoad }) => partitionLoad);
    this.sorted[means].set(brokerLoad, sorted);
    return sorted;
  }
}

function fits(partitionLoad: PartitionLoad, from: BrokerLoadModel, to: BrokerLoadModel, means: MoveKind): boolean {
  return partitionLoad.brokerLoads.includes(to) === (means === 'lead') && partitionLoad.mayReassign(from, to);
}

function bytesToReassign(partitionLoad: PartitionLoad, to: BrokerLoadModel): number {
  return partitionLoad.brokerLoads.includes(to) ? 0 : partitionLoad.of.sizeBytes + overheadBytes;
}

/** A stratified sample: the first wanted partition among a few in each section of the list. */
function sample(
  partitionLoads: readonly PartitionLoad[],
  isWanted: (partitionLoad: PartitionLoad) => boolean,
): PartitionLoad[] {
  const stretch = Math.ceil(partitionLoads.length / exchangeSample);
  const found: PartitionLoad[] = [];
  for (let at = 0; at < partitionLoads.length; at += stretch) {
    const partitionLoad = partitionLoads.slice(at, at + Math.min(stretch, exchangeSample)).find(isWanted);
    if (partitionLoad !== undefined) found.push(partitionLoad);
  }
  return found;
}
