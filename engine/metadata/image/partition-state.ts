import type { DirectoryId, LeaderEpoch, NodeId } from '../../base/brands.ts';
import { tableLimits } from '../../base/limits.ts';

/** What partitions have in common: few values for many partitions, so each is kept once. Immutable. */
export interface PartitionShape {
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  readonly elr: readonly NodeId[];
  readonly lastKnownElr: readonly NodeId[];
  /** One a replica, in their order. */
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

/** Nodes that lead partitions in turn give as many shapes in turn. */
const maxCompared = 8;

/**
 * Stores equal shapes as one object. A cluster of n brokers with replication factor r has about n^r of them, however
 * many partitions it has, and many more with several log directories. The pool does not know which shapes are still
 * used. So it is emptied at times, and partitions keep the objects that they have.
 */
export class ShapePool {
  readonly #shapes = new Map<string, PartitionShape>();
  /** The latest shapes, newest first: to compare with a few is quicker than to make a key. */
  readonly #latest: PartitionShape[] = [];

  intern(state: PartitionShape): PartitionShape {
    for (const latest of this.#latest) if (sameShape(latest, state)) return latest;
    const key = shapeKey(state);
    let shape = this.#shapes.get(key);
    if (shape === undefined) {
      shape = {
        replicas: [...state.replicas],
        isr: [...state.isr],
        removingReplicas: [...state.removingReplicas],
        addingReplicas: [...state.addingReplicas],
        elr: [...state.elr],
        lastKnownElr: [...state.lastKnownElr],
        directories: [...state.directories],
        leaderRecoveryState: state.leaderRecoveryState,
      };
      if (this.#shapes.size === tableLimits.partitionShapes) this.#shapes.clear();
      this.#shapes.set(key, shape);
    }
    this.#latest.unshift(shape);
    if (this.#latest.length > maxCompared) this.#latest.pop();
    return shape;
  }

  get size(): number {
    return this.#shapes.size;
  }
}

function shapeKey(state: PartitionShape): string {
  return [
    state.replicas.join(','),
    state.isr.join(','),
    state.removingReplicas.join(','),
    state.addingReplicas.join(','),
    state.elr.join(','),
    state.lastKnownElr.join(','),
    state.directories.join(','),
    state.leaderRecoveryState,
  ].join(';');
}

function sameShape(a: PartitionShape, b: PartitionShape): boolean {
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

export function samePartition(a: PartitionState, b: PartitionState): boolean {
  return (
    a.leader === b.leader && a.leaderEpoch === b.leaderEpoch && a.partitionEpoch === b.partitionEpoch && sameShape(a, b)
  );
}

export function sameList<T>(a: readonly T[], b: readonly T[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
