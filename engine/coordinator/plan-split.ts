import type { ThreadIndex } from '../base/brands.ts';
import { noConnection } from '../broker/traffic-sample.ts';
import type { Slot } from '../metadata/columns/shard-placement.ts';
import { type Flow, noSlot } from '../shard/handoff/handoff-messages.ts';

/** The work that a busy shard hands off. */
export interface Split {
  readonly connections: readonly number[];
  readonly slots: readonly Slot[];
}

/** A connection or a slot of the busy shard. */
interface Unit {
  readonly isSlot: boolean;
  readonly id: number;
  cost: number;
  /** The slots that a connection uses, or the connections that use a slot, with the cost of each flow. */
  readonly partners: Map<Unit, number>;
}

/** A part may exceed the wanted cost by this factor. Moving more would only move the hot spot. */
const tolerance = 1.25;
/** A smaller fraction of the work is not worth a handoff. */
const minShare = 0.1;

/**
 * Chooses a `share` of a shard's work. Connections and the partitions that they use go together where they form separate
 * groups, because then no request crosses a ring. Undefined: the work cannot be divided.
 *
 * @param flows by the shard that has the connection.
 */
export function planSplit(
  flows: ReadonlyMap<ThreadIndex, readonly Flow[]>,
  from: ThreadIndex,
  ownerOf: (slot: Slot) => ThreadIndex,
  share = 0.5,
): Split | undefined {
  const units = unitsOf(flows, from, ownerOf);
  const wanted = costOf(units) * share;
  const groups = groupsOf(units).sort((a, b) => costOf(b) - costOf(a));
  const taken = takeUpTo(groups, wanted, costOf);
  const moved = taken.flat();
  const missing = wanted - costOf(moved);
  const largest = groups.find((group) => !taken.includes(group));
  if (largest !== undefined && costOf(moved) * tolerance < wanted) {
    for (const unit of divide(largest, Math.min(0.5, missing / costOf(largest)))) moved.push(unit);
  }
  if (moved.length === 0 || costOf(moved) < costOf(units) * minShare) return undefined;
  const idsOf = (isSlot: boolean): number[] => moved.filter((unit) => unit.isSlot === isSlot).map(({ id }) => id);
  return { connections: idsOf(false), slots: idsOf(true) };
}

/** A flow costs both the shard of its connection and the owner of its slot. */
function unitsOf(
  flows: ReadonlyMap<ThreadIndex, readonly Flow[]>,
  from: ThreadIndex,
  ownerOf: (slot: Slot) => ThreadIndex,
): Unit[] {
  const connections = new Map<number, Unit>();
  const slots = new Map<Slot, Unit>();
  const charge = (known: Map<number, Unit>, id: number, cost: number): Unit => {
    const unit = known.get(id) ?? { isSlot: known === slots, id, cost: 0, partners: new Map() };
    known.set(id, unit);
    unit.cost += cost;
    return unit;
  };
  for (const [shard, shardFlows] of flows) {
    for (const { connection, slot, cost } of shardFlows) {
      const one = shard === from && connection !== noConnection ? charge(connections, connection, cost) : undefined;
      const other = slot !== noSlot && ownerOf(slot) === from ? charge(slots, slot, cost) : undefined;
      if (one === undefined || other === undefined) continue;
      one.partners.set(other, cost);
      other.partners.set(one, cost);
    }
  }
  return [...connections.values(), ...slots.values()];
}

/** The connected components. */
function groupsOf(units: readonly Unit[]): Unit[][] {
  const left = new Set(units);
  const groups: Unit[][] = [];
  for (const first of left) {
    const group = [first];
    left.delete(first);
    for (const { partners } of group)
      for (const partner of partners.keys()) if (left.delete(partner)) group.push(partner);
    groups.push(group);
  }
  return groups;
}

/**
 * Selects a fraction of the group's connections, and the same fraction of its slots, preferring the slots that these
 * connections use most.
 */
function divide(group: readonly Unit[], share: number): Unit[] {
  const connections = group.filter(({ isSlot }) => !isSlot).sort((a, b) => b.cost - a.cost);
  const moved = new Set(takeUpTo(connections, costOf(connections) * share, ({ cost }) => cost));
  const affinity = new Map<Unit, number>();
  for (const { partners } of moved) {
    for (const [slot, cost] of partners) affinity.set(slot, (affinity.get(slot) ?? 0) + cost / slot.cost);
  }
  const slots = group.filter(({ isSlot }) => isSlot);
  slots.sort((a, b) => (affinity.get(b) ?? 0) - (affinity.get(a) ?? 0) || b.cost - a.cost);
  return [...moved, ...takeUpTo(slots, costOf(slots) * share, ({ cost }) => cost)];
}

function takeUpTo<Item>(items: readonly Item[], wanted: number, costOfItem: (item: Item) => number): Item[] {
  let sum = 0;
  return items.filter((item) => {
    const cost = costOfItem(item);
    const fits = sum < wanted && sum + cost <= wanted * tolerance;
    if (fits) sum += cost;
    return fits;
  });
}

function costOf(units: readonly Unit[]): number {
  return units.reduce((sum, { cost }) => sum + cost, 0);
}
