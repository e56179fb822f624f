import type { NodeId, TopicId } from '../../base/brands.ts';
import { PartitionBlock, type PooledState } from './partition-block.ts';
import { noLeader, type PartitionShape, type PartitionState, ShapePool, stateOf } from './partition-state.ts';
import type { OverlayStore, PendingWrite, WriteLog } from './write-log.ts';

interface TopicOverlay {
  /** The last write of each partition, by its index. */
  readonly partitions: (PartitionWrite | undefined)[];
  /** How many partitions have a pending write. */
  size: number;
}

export interface PartitionChanges {
  partitionChanged(topicId: TopicId, index: number): void;
  /** A partition got a leader that may lack committed records. */
  uncleanlyElected(): void;
  /** The topic with all its partitions is gone. */
  partitionsRemoved(topicId: TopicId, block: PartitionBlock | undefined): void;
}

/**
 * Partitions by topic ID, with committed state in blocks and uncommitted state in an overlay. While a snapshot is being
 * taken, blocks are copied on write, so that it stays consistent.
 */
export class PartitionStore implements OverlayStore {
  readonly #log: WriteLog;
  readonly #changes: PartitionChanges;
  readonly #pool = new ShapePool();
  readonly #blocks = new Map<TopicId, PartitionBlock>();
  readonly #overlay = new Map<TopicId, TopicOverlay>();
  #generation = 0;
  #openSnapshots = 0;

  constructor(log: WriteLog, changes: PartitionChanges) {
    this.#log = log;
    this.#changes = changes;
    log.addStore(this);
  }

  /** A topic's committed partitions. They are valid until the committed state changes, unless `freeze` was called. */
  committed(topicId: TopicId): PartitionBlock | undefined {
    return this.#blocks.get(topicId);
  }

  /** The last written state. */
  get(topicId: TopicId, index: number): PartitionState | undefined {
    const write = this.#overlay.get(topicId)?.partitions[index];
    if (write === undefined) return this.#blocks.get(topicId)?.get(index);
    return stateOf(write.shape, write.leader, write.leaderEpoch, write.partitionEpoch);
  }

  /** The last written leader, -1 for none. */
  leader(topicId: TopicId, index: number): NodeId {
    const write = this.#overlay.get(topicId)?.partitions[index];
    return write === undefined ? (this.#blocks.get(topicId)?.leader(index) ?? noLeader) : write.leader;
  }

  /**
   * The shapes of the topic's partitions as last written; null: they are not known without inspecting the partitions.
   */
  shapes(topicId: TopicId): readonly PartitionShape[] | null {
    if (this.#overlay.has(topicId)) return null;
    return this.#blocks.get(topicId)?.shapes ?? null;
  }

  /** False: the broker leads no partition of the topic, as last written. With `noLeader`: every one has a leader. */
  mayLeadAny(topicId: TopicId, id: NodeId): boolean {
    return this.#overlay.has(topicId) || this.#blocks.get(topicId)?.isAnyLedBy(id) !== false;
  }

  mayBeImbalanced(topicId: TopicId): boolean {
    return this.#overlay.has(topicId) || this.#blocks.get(topicId)?.isImbalanced !== false;
  }

  /** Partitions of the topic as last written. */
  count(topicId: TopicId): number {
    return Math.max(this.#blocks.get(topicId)?.count ?? 0, this.#overlay.get(topicId)?.partitions.length ?? 0);
  }

  set(topicId: TopicId, index: number, state: PartitionState): void {
    const write = new PartitionWrite(this, topicId, index, this.#pool.intern(state), state, this.#log.offset);
    if (this.#log.direct) {
      this.setCommitted(topicId, index, write);
      return;
    }
    write.restore();
    this.#log.push(write);
  }

  removeTopic(topicId: TopicId): void {
    if (this.#log.direct) {
      this.removeCommitted(topicId);
      return;
    }
    const write = new RemoveWrite(this, topicId, this.#log.offset);
    this.#log.push(write);
  }

  /** Blocks that are read from now until `thaw` keep their content. */
  freeze(): void {
    this.#generation++;
    this.#openSnapshots++;
  }

  thaw(): void {
    this.#openSnapshots--;
  }

  setCommitted(topicId: TopicId, index: number, state: PooledState): void {
    let block = this.#blocks.get(topicId);
    if (block === undefined || (this.#openSnapshots > 0 && block.generation !== this.#generation)) {
      block = new PartitionBlock(this.#generation, block);
      this.#blocks.set(topicId, block);
    }
    if (isUnclean(block, index, state)) this.#changes.uncleanlyElected();
    block.set(index, state);
    this.#changes.partitionChanged(topicId, index);
  }

  removeCommitted(topicId: TopicId): void {
    const block = this.#blocks.get(topicId);
    this.#blocks.delete(topicId);
    this.#overlay.delete(topicId);
    this.#changes.partitionsRemoved(topicId, block);
  }

  putOverlay(write: PartitionWrite): void {
    const { topicId, index } = write;
    let overlay = this.#overlay.get(topicId);
    if (overlay === undefined) {
      overlay = { partitions: [], size: 0 };
      this.#overlay.set(topicId, overlay);
    }
    if (overlay.partitions[index] === undefined) overlay.size += 1;
    overlay.partitions[index] = write;
  }

  foldOverlay(write: PartitionWrite): void {
    const { topicId, index } = write;
    this.setCommitted(topicId, index, write);
    const overlay = this.#overlay.get(topicId);
    if (overlay?.partitions[index] !== write) return;
    overlay.partitions[index] = undefined;
    overlay.size -= 1;
    if (overlay.size === 0) this.#overlay.delete(topicId);
  }

  clearOverlay(): void {
    this.#overlay.clear();
  }
}

/**
 * Whether the partition gets another leader, which is neither in sync nor eligible (KIP-966). The previous ISR alone does
 * not tell, because the record that completes a reassignment adds a replica to the ISR and elects it at once.
 */
function isUnclean(block: PartitionBlock, index: number, { leader, shape }: PooledState): boolean {
  if (leader === noLeader || index >= block.count || leader === block.leader(index)) return false;
  const { isr, elr, addingReplicas } = block.shape(index);
  if (isr.includes(leader) || elr.includes(leader)) return false;
  // Cancelling a reassignment can remove every in-sync replica, and does not mark the new leader as recovering.
  const isReverted = !addingReplicas.includes(leader) && isr.every((id) => addingReplicas.includes(id));
  return shape.leaderRecoveryState !== 0 || isReverted;
}

/**
 * Each record allocates only this one object, because thousands of them await their commit and survive garbage
 * collections.
 */
class PartitionWrite implements PendingWrite, PooledState {
  readonly offset: number;
  readonly topicId: TopicId;
  readonly index: number;
  readonly shape: PartitionShape;
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly #store: PartitionStore;

  constructor(
    store: PartitionStore,
    topicId: TopicId,
    index: number,
    shape: PartitionShape,
    state: PartitionState,
    offset: number,
  ) {
    this.#store = store;
    this.topicId = topicId;
    this.index = index;
    this.shape = shape;
    this.leader = state.leader;
    this.leaderEpoch = state.leaderEpoch;
    this.partitionEpoch = state.partitionEpoch;
    this.offset = offset;
  }

  fold(): void {
    this.#store.foldOverlay(this);
  }

  restore(): void {
    this.#store.putOverlay(this);
  }
}

class RemoveWrite implements PendingWrite {
  readonly offset: number;
  readonly #store: PartitionStore;
  readonly #topicId: TopicId;

  constructor(store: PartitionStore, topicId: TopicId, offset: number) {
    this.#store = store;
    this.#topicId = topicId;
    this.offset = offset;
  }

  fold(): void {
    this.#store.removeCommitted(this.#topicId);
  }

  restore(): void {
    // The topic itself is removed from the written state, so its partitions are not looked up any more.
  }
}
