/** Makes a plan from the loads of a cluster. The same loads give the same plan, in whatever order they are listed. */
import { evenOut, imbalanceOf } from './even-out.ts';
import {
  type BalanceGoals,
  type BalancePlan,
  copiedBytes,
  isSameOrder,
  type LoadMeasure,
  measures,
  type PlannedMove,
  type StuckReplica,
  type WeighedCluster,
  type WeighedPartition,
} from './model.ts';
import { firstOfLeader, Holder, Piece } from './scales.ts';
import { setShares } from './shares.ts';

export function planBalance(cluster: WeighedCluster, goals: BalanceGoals): BalancePlan {
  const { holders, pieces } = layOut(cluster);
  const isLeaving = ({ broker }: Holder): boolean => goals.leaving.includes(broker.id);
  const members = holders.filter((each) => each.broker.isUp && !each.broker.isCordoned && !isLeaving(each));
  const down = holders.filter((each) => !each.broker.isUp && each.pieces.size > 0 && !isLeaving(each));
  const dealt = new Set([...members, ...holders.filter(isLeaving)]);
  setShares(members, pieces, (holder) => dealt.has(holder), goals.tolerance);
  const stuck = holders.filter(isLeaving).flatMap((holder) => empty(holder, members));
  // A broker that restarts would get its share back minutes after it was given away.
  const evensOut = goals.evensOut && down.length === 0;
  if (evensOut) {
    for (const piece of pieces) if (piece.isWell) spreadOverRacks(piece, members);
    evenOut(members);
  }
  const moves = pieces.flatMap((piece) => moveOf(piece, evensOut) ?? []);
  const bytes = new Map(moves.map((move) => [move, copiedBytes(move)]));
  return {
    moves: moves.sort((a, b) => bytes.get(a)! - bytes.get(b)!),
    brokers: holders.map((each) => ({
      id: each.broker.id,
      takesPart: each.takesPart,
      before: named(each.startLoad),
      after: named(each.load),
    })),
    stuck,
    left: (evensOut ? members : []).flatMap((holder) =>
      [...measures.keys()].filter((at) => !holder.isTolerated(at)).map((at) => imbalanceOf(holder, at)),
    ),
    down: down.map(({ broker }) => broker.id),
    cordoned: holders.filter((each) => each.broker.isCordoned && !isLeaving(each)).map(({ broker }) => broker.id),
  };
}

function layOut({ brokers, partitions }: WeighedCluster): { holders: Holder[]; pieces: Piece[] } {
  const holders = brokers.toSorted((a, b) => a.id - b.id).map((broker) => new Holder(broker));
  const byId = new Map(holders.map((holder) => [holder.broker.id, holder]));
  const pieces = partitions.toSorted(byName).map((partition, index) => {
    const own = partition.replicas.map((id) => byId.get(id)!);
    const piece = new Piece(partition, index, own);
    for (const holder of own) {
      holder.pieces.add(piece);
      const end = holder === own[0] ? measures.length : firstOfLeader;
      for (let at = 0; at < end; at++) holder.load[at] += piece.weights[at];
    }
    return piece;
  });
  for (const holder of holders) holder.startLoad = [...holder.load];
  return { holders, pieces };
}

function byName(a: WeighedPartition, b: WeighedPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

/** Sums that were added and taken away again may be a hair below 0. */
function named(load: ArrayLike<number>): Record<LoadMeasure, number> {
  const entries = measures.map((name, at) => [name, Math.max(0, Math.round(load[at]))]);
  return Object.fromEntries(entries) as Record<LoadMeasure, number>;
}

/** The largest are placed first, because the small ones fill the gaps. Returns the replicas that must stay. */
function empty(leaving: Holder, members: readonly Holder[]): StuckReplica[] {
  const { id: broker } = leaving.broker;
  const stuck: StuckReplica[] = [];
  for (const piece of [...leaving.pieces].sort((a, b) => b.of.sizeBytes - a.of.sizeBytes)) {
    const { topic, partition, leader } = piece.of;
    const to = leader < 0 ? null : bestPlace(piece, leaving, members);
    if (to !== null) piece.pass(leaving, to, { kind: 'leaving', broker });
    else if (leader < 0) stuck.push({ topic, partition, broker, reason: 'offline' });
    else {
      const reason = members.every((each) => piece.holders.includes(each)) ? 'brokers' : 'room';
      stuck.push({ topic, partition, broker, reason });
    }
  }
  return stuck;
}

/** Moves replicas out of racks that have two more of them than another rack. */
function spreadOverRacks(piece: Piece, members: readonly Holder[]): void {
  // From the last, so that the leader stays.
  for (const from of piece.holders.toReversed()) {
    const others = piece.inRackOf(from, from);
    if (others === 0 || !from.takesPart) continue;
    const to = bestPlace(piece, from, members, others - 1);
    if (to !== null) piece.pass(from, to, { kind: 'rack', rack: from.broker.rack });
  }
}

/** In the rack with the fewest replicas of the partition, the broker that is furthest below its shares. */
function bestPlace(piece: Piece, from: Holder, members: readonly Holder[], maxInRack = Infinity): Holder | null {
  const end = piece.holders[0] === from ? measures.length : firstOfLeader;
  let best: Holder | null = null;
  let [bestInRack, bestCost] = [maxInRack, Infinity];
  for (const to of members) {
    const inRack = piece.inRackOf(to, from);
    if (inRack > bestInRack || piece.holders.includes(to) || !to.hasRoomFor(piece)) continue;
    let cost = 0;
    for (let at = 0; at < end; at++) {
      const level = to.level(at);
      cost += (level + piece.weights[at] / to.aims[at].unit) ** 2 - level ** 2;
    }
    if (inRack < bestInRack || cost < bestCost) [best, bestInRack, bestCost] = [to, inRack, cost];
  }
  return best;
}

function moveOf({ of, holders, causes, isWell }: Piece, elects: boolean): PlannedMove | null {
  const to = holders.map(({ broker }) => broker.id);
  if (!isSameOrder(to, of.replicas)) return { of, to, causes };
  const { takesPart } = holders[0];
  return elects && isWell && takesPart && of.leader !== to[0] ? { of, to, causes: [{ kind: 'preferred' }] } : null;
}
