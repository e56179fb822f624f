/** Chooses the replicas of a partition whose replication factor changes. */

interface ResizedPartition {
  readonly replicas: readonly number[];
  readonly leader: number;
  readonly inSyncReplicas: readonly number[];
}

export interface PlacementState {
  /** The racks of the live, uncordoned brokers. */
  readonly racks: ReadonlyMap<number, string | null>;
  /** The replicas of the topic on each broker; `resizeReplicas` keeps it up to date. */
  readonly loads: Map<number, number>;
}

/**
 * Grows or shrinks a partition's replica list. Prefers to keep the leader and ISR, and to add unused racks and lightly
 * loaded brokers.
 */
export function resizeReplicas(
  { replicas, leader, inSyncReplicas }: ResizedPartition,
  count: number,
  placing: PlacementState,
): number[] {
  const { racks, loads } = placing;
  const isGrowing = count > replicas.length;
  const candidates = isGrowing ? [...racks.keys()] : replicas;
  const chosen = isGrowing ? [...replicas] : replicas.filter((id) => id === leader);
  for (const id of replicas) loads.set(id, (loads.get(id) ?? 0) - 1);
  while (chosen.length < count) {
    const behind = (id: number): number => Number(!inSyncReplicas.includes(id));
    const sameRack = (id: number): number => chosen.filter((other) => racks.get(other) === racks.get(id)).length;
    const load = (id: number): number => loads.get(id) ?? 0;
    const order = (a: number, b: number) =>
      behind(a) - behind(b) ||
      Number(racks.has(b)) - Number(racks.has(a)) ||
      sameRack(a) - sameRack(b) ||
      load(a) - load(b) ||
      a - b;
    chosen.push(candidates.filter((id) => !chosen.includes(id)).sort(order)[0]!);
  }
  for (const id of chosen) loads.set(id, (loads.get(id) ?? 0) + 1);
  return isGrowing ? chosen : replicas.filter((id) => chosen.includes(id));
}
