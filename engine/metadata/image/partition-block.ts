import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import { type PartitionShape, type PartitionState, stateOf } from './partition-state.ts';

/** A topic with more distinct shapes is scanned partition by partition. */
const maxShapesCounted = 32;

/** A partition's state whose shape is from the `ShapePool`. */
export interface PooledState extends Pick<PartitionState, 'leader' | 'leaderEpoch' | 'partitionEpoch'> {
  readonly shape: PartitionShape;
}

/** What the partitions of a topic have in common, so that decisions can skip whole topics. */
interface Summary {
  /** Null: there are too many. */
  readonly shapes: readonly PartitionShape[] | null;
  /** Includes `noLeader` if any partition is leaderless. */
  readonly leaders: ReadonlySet<NodeId>;
  readonly isImbalanced: boolean;
}

/** A topic's committed partition states, each stored as three int32 values and a reference to its shape. */
export class PartitionBlock {
  /** The snapshot generation in which the block may be modified in place. */
  readonly generation: number;
  /** leader, leaderEpoch, partitionEpoch. */
  #words: Int32Array;
  #shapes: PartitionShape[];
  #count: number;
  /** Computed on demand, because only the active controller needs it. */
  #summary: Summary | undefined;

  constructor(generation: number, from?: PartitionBlock) {
    this.generation = generation;
    this.#words = from === undefined ? new Int32Array(3) : from.#words.slice();
    this.#shapes = from === undefined ? [] : from.#shapes.slice();
    this.#count = from === undefined ? 0 : from.#count;
  }

  get count(): number {
    return this.#count;
  }

  /** Whether the broker leads any partition; with `noLeader`, whether any has no leader. */
  isAnyLedBy(id: NodeId): boolean {
    return this.#summarize().leaders.has(id);
  }

  /** The shapes of all partitions, each once; null if there are too many to list. */
  get shapes(): readonly PartitionShape[] | null {
    return this.#summarize().shapes;
  }

  /** Whether any partition has a preferred replica that is in sync but does not lead. */
  get isImbalanced(): boolean {
    return this.#summarize().isImbalanced;
  }

  #summarize(): Summary {
    if (this.#summary !== undefined) return this.#summary;
    const shapes = new Set<PartitionShape>();
    const leaders = new Set<NodeId>();
    let isImbalanced = false;
    for (let i = 0; i < this.#count; i++) {
      if (shapes.size <= maxShapesCounted) shapes.add(this.#shapes[i]);
      leaders.add(this.leader(i));
      const { replicas, isr } = this.#shapes[i];
      isImbalanced ||= this.leader(i) !== replicas[0] && isr.includes(replicas[0]);
    }
    this.#summary = { shapes: shapes.size > maxShapesCounted ? null : [...shapes], leaders, isImbalanced };
    return this.#summary;
  }

  get(index: number): PartitionState | undefined {
    if (index < 0 || index >= this.#count) return undefined;
    return stateOf(this.#shapes[index], this.leader(index), this.leaderEpoch(index), this.partitionEpoch(index));
  }

  /**
   * The states of the partitions from `first` on. Equal states are mostly the same object, which saves memory and makes
   * them quick to compare.
   */
  states(first = 0): PartitionState[] {
    const known = new Map<PartitionShape, PartitionState>();
    const states: PartitionState[] = [];
    for (let i = first; i < this.#count; i++) {
      const shape = this.#shapes[i];
      let state = known.get(shape);
      if (state === undefined || !this.#hasSameLeaderAndEpochs(i, state)) {
        state = this.get(i)!;
        known.set(shape, state);
      }
      states.push(state);
    }
    return states;
  }

  /** Whether a partition has the same leader and epochs as `state`. */
  #hasSameLeaderAndEpochs(index: number, { leader, leaderEpoch, partitionEpoch }: PartitionState): boolean {
    const words = this.#words;
    const at = index * 3;
    return words[at] === leader && words[at + 1] === leaderEpoch && words[at + 2] === partitionEpoch;
  }

  /** Returns only the shape, without allocating. */
  shape(index: number): PartitionShape {
    return this.#shapes[index];
  }

  leader(index: number): number {
    return this.#words[index * 3];
  }

  leaderEpoch(index: number): number {
    return this.#words[index * 3 + 1];
  }

  partitionEpoch(index: number): number {
    return this.#words[index * 3 + 2];
  }

  set(index: number, state: PooledState): void {
    assert(index >= 0 && index <= this.#count, 'metadata image: partitions of a topic must come without gaps');
    if (index === this.#count) this.#grow();
    this.#words[index * 3] = state.leader;
    this.#words[index * 3 + 1] = state.leaderEpoch;
    this.#words[index * 3 + 2] = state.partitionEpoch;
    this.#shapes[index] = state.shape;
    this.#summary = undefined;
  }

  #grow(): void {
    this.#count++;
    if (this.#count * 3 <= this.#words.length) return;
    const words = new Int32Array(Math.ceil(this.#count * 1.5) * 3);
    words.set(this.#words);
    this.#words = words;
  }
}
