import { assert } from '../../base/assert.ts';
import type { PartitionRow, ThreadIndex } from '../../base/brands.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import type { PartitionTable } from './partition-table.ts';
import { shardOf } from './placement.ts';
import type { TopicDirectory } from './topic-directory.ts';

/** Partitions are handed off by slot, so a recreated topic is on the same shard that deletes its predecessor. */
export type Slot = number;

/**
 * - settled: the owner serves the slot.
 * - draining: the owner still serves it, but no thread starts a write.
 * - inTransit: no thread serves it.
 */
export const slotState = { settled: 0, draining: 1, inTransit: 2 } as const;
type SlotState = (typeof slotState)[keyof typeof slotState];

const word = {
  homeShards: 0,
  runningShards: 1,
  shardsInUse: 2,
  version: 3,
  handoffs: 4,
  failedHandoffs: 5,
  /** The shard's index plus one. */
  saturatedShard: 6,
  slots: 16,
} as const;
const stateBits = 2;
const stateMask = (1 << stateBits) - 1;
/** The entry of a slot that has never left its home shard. */
const homeShardEntry = 0;

/**
 * Which shard owns which partition, in shared memory. A partition belongs to a slot, and a slot to its home shard until
 * it is handed off (docs/decisions/0008). Each entry has one writer at a time.
 */
export class ShardPlacement {
  /** The shards that are always in use. */
  readonly homeShards: number;
  private readonly slotCount: number;
  private readonly words: Int32Array;
  private readonly topics: TopicDirectory;
  private readonly partitions: PartitionTable;

  constructor(buffer: SharedArrayBuffer, topics: TopicDirectory, partitions: PartitionTable) {
    this.words = new Int32Array(buffer);
    this.homeShards = this.words[word.homeShards]!;
    this.slotCount = this.words.length - word.slots;
    this.topics = topics;
    this.partitions = partitions;
  }

  static allocate(homeShards: number): SharedArrayBuffer {
    const slots = Math.ceil(handoffLimits.slots / homeShards) * homeShards;
    const buffer = new SharedArrayBuffer((word.slots + slots) * 4);
    new Int32Array(buffer).fill(homeShards, word.homeShards, word.shardsInUse + 1);
    return buffer;
  }

  /** The shards below this number respond to requests. It never decreases. */
  get runningShards(): number {
    return Atomics.load(this.words, word.runningShards);
  }

  set runningShards(count: number) {
    Atomics.store(this.words, word.runningShards, count);
  }

  /** The shards below this number get new connections and partitions. */
  get shardsInUse(): number {
    return Atomics.load(this.words, word.shardsInUse);
  }

  set shardsInUse(count: number) {
    assert(count >= this.homeShards && count <= this.runningShards, 'placement: only running shards can be in use');
    Atomics.store(this.words, word.shardsInUse, count);
  }

  /** A home shard that work which cannot be handed off has saturated lately. */
  get saturatedShard(): ThreadIndex | undefined {
    const stored = Atomics.load(this.words, word.saturatedShard);
    return stored === 0 ? undefined : stored - 1;
  }

  set saturatedShard(shard: ThreadIndex | undefined) {
    Atomics.store(this.words, word.saturatedShard, (shard ?? -1) + 1);
  }

  /** How many times a slot has changed its owner. */
  get handoffs(): number {
    return Atomics.load(this.words, word.handoffs);
  }

  /** How many slot handoffs have failed. */
  get failedHandoffs(): number {
    return Atomics.load(this.words, word.failedHandoffs);
  }

  countHandoffs(movedSlots: number, failedSlots: number): void {
    Atomics.add(this.words, word.handoffs, movedSlots);
    Atomics.add(this.words, word.failedHandoffs, failedSlots);
  }

  /** Grows with every change of a slot. A plain read is enough, because a handoff synchronizes through the rings. */
  get version(): number {
    return this.words[word.version]!;
  }

  slotOf(nameHash: number, partition: number): Slot {
    return shardOf(nameHash, partition, this.slotCount);
  }

  /** Any shard can report that a partition no longer exists, so such a row maps to slot 0. */
  slotOfRow(row: PartitionRow): Slot {
    const { topics, partitions } = this;
    if (!partitions.isLive(row)) return 0;
    return this.slotOf(topics.nameHashOf(partitions.topicRow(row)), partitions.partition(row));
  }

  /** The shard that requests for the partition go to. */
  shardOf(nameHash: number, partition: number): ThreadIndex {
    return this.version === 0
      ? shardOf(nameHash, partition, this.homeShards)
      : this.ownerOf(this.slotOf(nameHash, partition));
  }

  homeOf(slot: Slot): ThreadIndex {
    return slot % this.homeShards;
  }

  ownerOf(slot: Slot): ThreadIndex {
    return this.ownerIn(slot, this.entryOf(slot));
  }

  /** -1 during a handoff. */
  settledOwnerOf(slot: Slot): ThreadIndex {
    const entry = this.entryOf(slot);
    return (entry & stateMask) === slotState.settled ? this.ownerIn(slot, entry) : -1;
  }

  isServedBy(slot: Slot, shard: ThreadIndex): boolean {
    const entry = this.entryOf(slot);
    return (entry & stateMask) !== slotState.inTransit && this.ownerIn(slot, entry) === shard;
  }

  assign(slot: Slot, shard: ThreadIndex, state: SlotState): void {
    assert(slot >= 0 && slot < this.slotCount, 'placement: no such slot');
    Atomics.add(this.words, word.version, 1);
    Atomics.store(this.words, word.slots + slot, ((shard + 1) << stateBits) | state);
  }

  /** The slots that other shards have handed off to this one. */
  slotsHandedTo(shard: ThreadIndex): Slot[] {
    const slots: Slot[] = [];
    for (let slot = 0; slot < this.slotCount; slot++) {
      if (this.homeOf(slot) !== shard && this.ownerOf(slot) === shard) slots.push(slot);
    }
    return slots;
  }

  /** The partitions of each slot, wherever their replicas are. */
  rowsOf(slots: readonly Slot[]): Map<Slot, PartitionRow[]> {
    const { topics, slotCount } = this;
    const rows = new Map<Slot, PartitionRow[]>(slots.map((slot) => [slot, []]));
    topics.forEachTopic((topicRow) => {
      const hash = topics.nameHashOf(topicRow);
      const count = topics.partitionCountOf(topicRow);
      if (count <= slots.length) {
        for (let index = 0; index < count; index++)
          rows.get(this.slotOf(hash, index))?.push(topics.partitionRow(topicRow, index));
        return;
      }
      const first = this.slotOf(hash, 0);
      for (const [slot, found] of rows) {
        for (let index = (slot - first + slotCount) % slotCount; index < count; index += slotCount) {
          found.push(topics.partitionRow(topicRow, index));
        }
      }
    });
    return rows;
  }

  private entryOf(slot: Slot): number {
    return Atomics.load(this.words, word.slots + slot);
  }

  private ownerIn(slot: Slot, entry: number): ThreadIndex {
    return entry === homeShardEntry ? this.homeOf(slot) : (entry >> stateBits) - 1;
  }
}
