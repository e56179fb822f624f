/** Plans reassignments from a cluster's loads. The plan is deterministic and independent of the input order. */
import { imbalanceOf, optimizeGoals } from './goal-optimizer.ts';
import { BrokerLoadModel, firstOfLeader, PartitionLoad } from './load-model.ts';
import {
  type BalanceGoals,
  type BalancePlan,
  copiedBytes,
  isSameOrder,
  type LoadMeasure,
  measures,
  type PlannedReassignment,
  type StuckReplica,
  type WeighedCluster,
  type WeighedPartition,
} from './model.ts';
import { setShares } from './shares.ts';

export function planBalance(cluster: WeighedCluster, goals: BalanceGoals): BalancePlan {
  const { brokerLoads, partitionLoads } = layOut(cluster);
  const isLeaving = ({ broker }: BrokerLoadModel): boolean => goals.leaving.includes(broker.id);
  const members = brokerLoads.filter((each) => each.broker.isUp && !each.broker.isCordoned && !isLeaving(each));
  const down = brokerLoads.filter((each) => !each.broker.isUp && each.partitionLoads.size > 0 && !isLeaving(each));
  const dealt = new Set([...members, ...brokerLoads.filter(isLeaving)]);
  setShares(members, partitionLoads, (brokerLoad) => dealt.has(brokerLoad), goals.tolerance);
  const stuck = brokerLoads.filter(isLeaving).flatMap((brokerLoad) => drainBroker(brokerLoad, members));
  // Do not balance while a broker is down, or its share would move back minutes later when it restarts.
  const evensOut = goals.evensOut && down.length === 0;
  if (evensOut) {
    for (const partitionLoad of partitionLoads) if (partitionLoad.isWell) spreadOverRacks(partitionLoad, members);
    optimizeGoals(members);
  }
  const moves = partitionLoads.flatMap((partitionLoad) => moveOf(partitionLoad, evensOut) ?? []);
  const bytes = new Map(moves.map((move) => [move, copiedBytes(move)]));
  return {
    moves: moves.sort((a, b) => bytes.get(a)! - bytes.get(b)!),
    brokers: brokerLoads.map((each) => ({
      id: each.broker.id,
      takesPart: each.takesPart,
      before: byMeasure(each.startLoad),
      after: byMeasure(each.load),
    })),
    stuck,
    left: (evensOut ? members : []).flatMap((brokerLoad) =>
      [...measures.keys()].filter((at) => !brokerLoad.isTolerated(at)).map((at) => imbalanceOf(brokerLoad, at)),
    ),
    down: down.map(({ broker }) => broker.id),
    cordoned: brokerLoads.filter((each) => each.broker.isCordoned && !isLeaving(each)).map(({ broker }) => broker.id),
  };
}

function layOut({ brokers, partitions }: WeighedCluster): {
  brokerLoads: BrokerLoadModel[];
  partitionLoads: PartitionLoad[];
} {
  const brokerLoads = brokers.toSorted((a, b) => a.id - b.id).map((broker) => new BrokerLoadModel(broker));
  const byId = new Map(brokerLoads.map((brokerLoad) => [brokerLoad.broker.id, brokerLoad]));
  const partitionLoads = partitions.toSorted(byName).map((partition, index) => {
    const own = partition.replicas.map((id) => byId.get(id)!);
    const partitionLoad = new PartitionLoad(partition, index, own);
    for (const brokerLoad of own) {
      brokerLoad.partitionLoads.add(partitionLoad);
      const end = brokerLoad === own[0] ? measures.length : firstOfLeader;
      for (let at = 0; at < end; at++) brokerLoad.load[at] += partitionLoad.weights[at];
    }
    return partitionLoad;
  });
  for (const brokerLoad of brokerLoads) brokerLoad.startLoad = [...brokerLoad.load];
  return { brokerLoads, partitionLoads };
}

function byName(a: WeighedPartition, b: WeighedPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

/** Floating-point error can leave a sum slightly below 0. */
function byMeasure(load: ArrayLike<number>): Record<LoadMeasure, number> {
  const entries = measures.map((name, at) => [name, Math.max(0, Math.round(load[at]))]);
  return Object.fromEntries(entries) as Record<LoadMeasure, number>;
}

/** The largest are placed first, because the small ones fill the gaps. Returns the replicas that must stay. */
function drainBroker(leaving: BrokerLoadModel, members: readonly BrokerLoadModel[]): StuckReplica[] {
  const { id: broker } = leaving.broker;
  const stuck: StuckReplica[] = [];
  for (const partitionLoad of [...leaving.partitionLoads].sort((a, b) => b.of.sizeBytes - a.of.sizeBytes)) {
    const { topic, partition, leader } = partitionLoad.of;
    const to = leader < 0 ? null : bestDestination(partitionLoad, leaving, members);
    if (to !== null) partitionLoad.reassign(leaving, to, { kind: 'leaving', broker });
    else if (leader < 0) stuck.push({ topic, partition, broker, reason: 'offline' });
    else {
      const reason = members.every((each) => partitionLoad.brokerLoads.includes(each)) ? 'brokers' : 'room';
      stuck.push({ topic, partition, broker, reason });
    }
  }
  return stuck;
}

/** Moves replicas out of racks that hold at least two more of the partition's replicas than another rack. */
function spreadOverRacks(partitionLoad: PartitionLoad, members: readonly BrokerLoadModel[]): void {
  // Iterate in reverse, so that the leader stays in place.
  for (const from of partitionLoad.brokerLoads.toReversed()) {
    const others = partitionLoad.inRackOf(from, from);
    if (others === 0 || !from.takesPart) continue;
    const to = bestDestination(partitionLoad, from, members, others - 1);
    if (to !== null) partitionLoad.reassign(from, to, { kind: 'rack', rack: from.broker.rack });
  }
}

/** In the rack with the fewest replicas of the partition, the broker that is furthest below its shares. */
function bestDestination(
  partitionLoad: PartitionLoad,
  from: BrokerLoadModel,
  members: readonly BrokerLoadModel[],
  maxInRack = Infinity,
): BrokerLoadModel | null {
  const end = partitionLoad.brokerLoads[0] === from ? measures.length : firstOfLeader;
  let best: BrokerLoadModel | null = null;
  let [bestInRack, bestCost] = [maxInRack, Infinity];
  for (const to of members) {
    const inRack = partitionLoad.inRackOf(to, from);
    if (inRack > bestInRack || partitionLoad.brokerLoads.includes(to) || !to.hasRoomFor(partitionLoad)) continue;
    let cost = 0;
    for (let at = 0; at < end; at++) {
      const level = to.relativeLoad(at);
      cost += (level + partitionLoad.weights[at] / to.aims[at].unit) ** 2 - level ** 2;
    }
    if (inRack < bestInRack || cost < bestCost) [best, bestInRack, bestCost] = [to, inRack, cost];
  }
  return best;
}

function moveOf({ of, brokerLoads, causes, isWell }: PartitionLoad, elects: boolean): PlannedReassignment | null {
  const to = brokerLoads.map(({ broker }) => broker.id);
  if (!isSameOrder(to, of.replicas)) return { of, to, causes };
  const { takesPart } = brokerLoads[0];
  return elects && isWell && takesPart && of.leader !== to[0] ? { of, to, causes: [{ kind: 'preferred' }] } : null;
}
