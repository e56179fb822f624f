import type { DirectoryId, LeaderEpoch, NodeId } from '../../base/brands.ts';
import { tableLimits } from '../../base/limits.ts';

/** The immutable part of a partition's state that many partitions share, and that is therefore interned. */
export interface PartitionShape {
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  readonly elr: readonly NodeId[];
  readonly lastKnownElr: readonly NodeId[];
  /** One per replica, in replica order. */
  readonly directories: readonly DirectoryId[];
  /** 0 recovered, 1 recovering (after an unclean election). */
  readonly leaderRecoveryState: number;
}

export interface PartitionState extends PartitionShape {
  /** -1 for none. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: number;
}

export const noLeader: NodeId = -1;

/**
 * Interns partition shapes. A cluster of n brokers with replication factor r has about n^r of them, however many
 * partitions it has, and many more with several log directories. The pool does not track which shapes are still in use,
 * so it is cleared occasionally. Partitions keep their existing objects.
 */
export class ShapePool {
  /** By `hashOf`. */
  readonly #shapes = new Map<number, PartitionShape[]>();
  #size = 0;

  intern(state: PartitionShape): PartitionShape {
    const hash = hashOf(state);
    const known = this.#shapes.get(hash);
    if (known !== undefined) for (const shape of known) if (sameShape(shape, state)) return shape;
    if (this.#size === tableLimits.partitionShapes) {
      this.#shapes.clear();
      this.#size = 0;
    }
    const shape = {
      replicas: [...state.replicas],
      isr: [...state.isr],
      removingReplicas: [...state.removingReplicas],
      addingReplicas: [...state.addingReplicas],
      elr: [...state.elr],
      lastKnownElr: [...state.lastKnownElr],
      directories: [...state.directories],
      leaderRecoveryState: state.leaderRecoveryState,
    };
    this.#shapes.set(hash, [...(this.#shapes.get(hash) ?? []), shape]);
    this.#size += 1;
    return shape;
  }

  get size(): number {
    return this.#size;
  }
}

/** A small integer. Directory ids are random, so their first characters tell them apart well enough. */
function hashOf({ replicas, isr, elr, directories }: PartitionShape): number {
  let hash = hashNodes(hashNodes(hashNodes(0, replicas), isr), elr);
  for (const id of directories) hash = (Math.imul(hash, 8191) + id.charCodeAt(0) * 128 + id.charCodeAt(1)) | 0;
  return hash & 0x3fff_ffff;
}

function hashNodes(seed: number, nodes: readonly NodeId[]): number {
  let hash = seed + nodes.length;
  for (const id of nodes) hash = (Math.imul(hash, 131) + id) | 0;
  return hash;
}

export function sameShape(a: PartitionShape, b: PartitionShape): boolean {
  return (
    a === b ||
    (sameList(a.replicas, b.replicas) &&
      sameList(a.isr, b.isr) &&
      sameList(a.removingReplicas, b.removingReplicas) &&
      sameList(a.addingReplicas, b.addingReplicas) &&
      sameList(a.elr, b.elr) &&
      sameList(a.lastKnownElr, b.lastKnownElr) &&
      sameList(a.directories, b.directories) &&
      a.leaderRecoveryState === b.leaderRecoveryState)
  );
}

/** Combines a shape with the per-partition fields. */
export function stateOf(
  shape: PartitionShape,
  leader: NodeId,
  leaderEpoch: LeaderEpoch,
  partitionEpoch: number,
): PartitionState {
  return {
    replicas: shape.replicas,
    isr: shape.isr,
    removingReplicas: shape.removingReplicas,
    addingReplicas: shape.addingReplicas,
    elr: shape.elr,
    lastKnownElr: shape.lastKnownElr,
    directories: shape.directories,
    leaderRecoveryState: shape.leaderRecoveryState,
    leader,
    leaderEpoch,
    partitionEpoch,
  };
}

export function samePartition(a: PartitionState, b: PartitionState): boolean {
  return (
    a.leader === b.leader && a.leaderEpoch === b.leaderEpoch && a.partitionEpoch === b.partitionEpoch && sameShape(a, b)
  );
}

export function sameList<T>(a: readonly T[], b: readonly T[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

export function containsAll(list: readonly NodeId[], wanted: readonly NodeId[]): boolean {
  return wanted.every((id) => list.includes(id));
}
