import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brands.ts';
import type { PartitionShape, PartitionState, ShapePool } from './partition-state.ts';

/** A topic whose partitions have had more shapes at a time than that is looked at partition by partition. */
const maxShapesCounted = 32;

/** The committed partitions of one topic: three words and a reference each. */
export class PartitionBlock {
  readonly #pool: ShapePool;
  /** The snapshot generation in which it may be changed in place. */
  readonly generation: number;
  /** leader, leaderEpoch, partitionEpoch. */
  #words: Int32Array;
  #shapes: PartitionShape[];
  #count: number;
  /** How many partitions have each shape; null: there were too many shapes. */
  #shapeCounts: Map<PartitionShape, number> | null;
  /** How many partitions each broker leads; those of `noLeader` have no leader. */
  readonly #leaderCounts: Map<NodeId, number>;

  constructor(pool: ShapePool, generation: number, from?: PartitionBlock) {
    this.#pool = pool;
    this.generation = generation;
    this.#words = from === undefined ? new Int32Array(3) : from.#words.slice();
    this.#shapes = from === undefined ? [] : from.#shapes.slice();
    this.#count = from === undefined ? 0 : from.#count;
    this.#shapeCounts = from === undefined ? new Map() : from.#shapeCounts && new Map(from.#shapeCounts);
    this.#leaderCounts = from === undefined ? new Map() : new Map(from.#leaderCounts);
  }

  get count(): number {
    return this.#count;
  }

  /** Whether the broker leads any partition; with `noLeader`, whether any has no leader. */
  isAnyLedBy(id: NodeId): boolean {
    return this.#leaderCounts.has(id);
  }

  /** The shapes of all partitions, each once; null if there were too many to count. */
  get shapes(): readonly PartitionShape[] | null {
    return this.#shapeCounts === null ? null : [...this.#shapeCounts.keys()];
  }

  get(index: number): PartitionState | undefined {
    if (index < 0 || index >= this.#count) return undefined;
    const shape = this.#shapes[index];
    return {
      replicas: shape.replicas,
      isr: shape.isr,
      removingReplicas: shape.removingReplicas,
      addingReplicas: shape.addingReplicas,
      elr: shape.elr,
      lastKnownElr: shape.lastKnownElr,
      directories: shape.directories,
      leaderRecoveryState: shape.leaderRecoveryState,
      leader: this.#words[index * 3],
      leaderEpoch: this.#words[index * 3 + 1],
      partitionEpoch: this.#words[index * 3 + 2],
    };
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
      if (state === undefined || !this.#isAs(i, state)) {
        state = this.get(i)!;
        known.set(shape, state);
      }
      states.push(state);
    }
    return states;
  }

  /** Whether a partition has the same leader and epochs as `state`. */
  #isAs(index: number, { leader, leaderEpoch, partitionEpoch }: PartitionState): boolean {
    const words = this.#words;
    const at = index * 3;
    return words[at] === leader && words[at + 1] === leaderEpoch && words[at + 2] === partitionEpoch;
  }

  /** The shape alone, without making an object. */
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

  set(index: number, state: PartitionState): void {
    assert(index >= 0 && index <= this.#count, 'metadata image: partitions of a topic must come without gaps');
    const isNew = index === this.#count;
    if (isNew) this.#grow();
    const ledBy = isNew ? undefined : this.#words[index * 3]!;
    if (state.leader !== ledBy) move(this.#leaderCounts, ledBy, state.leader);
    this.#words[index * 3] = state.leader;
    this.#words[index * 3 + 1] = state.leaderEpoch;
    this.#words[index * 3 + 2] = state.partitionEpoch;
    const shape = this.#pool.intern(state);
    const before = isNew ? undefined : this.#shapes[index];
    this.#shapes[index] = shape;
    if (before === shape || this.#shapeCounts === null) return;
    move(this.#shapeCounts, before, shape);
    if (this.#shapeCounts.size > maxShapesCounted) this.#shapeCounts = null;
  }

  #grow(): void {
    this.#count++;
    if (this.#count * 3 <= this.#words.length) return;
    const words = new Int32Array(Math.ceil(this.#count * 1.5) * 3);
    words.set(this.#words);
    this.#words = words;
  }
}

/** One partition is counted under another key now; `from` undefined: it is new. */
function move<K>(counts: Map<K, number>, from: K | undefined, to: K): void {
  counts.set(to, (counts.get(to) ?? 0) + 1);
  if (from === undefined) return;
  const left = counts.get(from)! - 1;
  if (left === 0) counts.delete(from);
  else counts.set(from, left);
}
