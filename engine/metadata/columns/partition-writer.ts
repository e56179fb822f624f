import type { DirectoryId, NodeId, PartitionRow, TopicRow } from '../../base/brands.ts';
import { uuidToBytes } from '../../protocol/uuid.ts';
import { DeferredReuse } from '../../ring/deferred-reuse.ts';
import { noBytes, type SharedBytesWriter } from '../../ring/shared-bytes.ts';
import type { TableDescription } from '../../ring/shared-columns.ts';
import type { PartitionState } from '../image/partition-state.ts';
import { InternedLists } from './interned-lists.ts';
import { headWord, partitionColumn, rowWords } from './layout.ts';
import { forEachRow, PartitionRowAllocator, type PartitionRuns } from './partition-rows.ts';
import { PartitionTable } from './partition-table.ts';

/** Columns with lists of nodes. */
const listColumns = [
  partitionColumn.replicas,
  partitionColumn.isr,
  partitionColumn.elr,
  partitionColumn.lastKnownElr,
  partitionColumn.removingReplicas,
  partitionColumn.addingReplicas,
] as const;

/** The words of a row without lists. */
const noLists = new Int32Array(rowWords).fill(noBytes);

/**
 * The only writer of partition state, on the coordinator thread. Each `offset` identifies the image that makes the
 * change.
 */
export class PartitionTableWriter extends PartitionTable {
  private readonly lists: InternedLists<NodeId>;
  private readonly directoryLists: InternedLists<DirectoryId>;
  private readonly allocator = new PartitionRowAllocator();
  private readonly deferred = new DeferredReuse();
  private readonly onSegment: (index: number, buffer: SharedArrayBuffer) => void;
  private readonly words = new Int32Array(rowWords);
  private readonly before = new Int32Array(rowWords);

  constructor(
    table: TableDescription,
    heads: SharedArrayBuffer,
    bytes: SharedBytesWriter,
    onSegment: (index: number, buffer: SharedArrayBuffer) => void,
  ) {
    super(table, heads, bytes);
    this.lists = new InternedLists(bytes, (nodes) => nodes);
    this.directoryLists = new InternedLists(bytes, directoryWords);
    this.onSegment = onSegment;
  }

  /** The number of rows allocated so far, including freed ones. */
  get rows(): number {
    return this.allocator.rows;
  }

  /** Reserves memory for `count` more partitions, and returns the total number of rows needed. */
  reserve(count: number): number {
    const rows = this.allocator.rows + this.allocator.fresh(count);
    while (rows > this.table.capacity) {
      const { index, buffer } = this.table.grow();
      this.onSegment(index, buffer);
    }
    return rows;
  }

  /**
   * Allocates rows for a topic's partitions from `firstPartition`. Each must be written before the topic row refers to
   * it.
   */
  allocate(firstPartition: number, count: number): number[] {
    this.reserve(count);
    const runs = this.allocator.take(firstPartition, count);
    Atomics.store(this.heads, headWord.partitionRows, this.allocator.rows);
    return runs;
  }

  /** Writes new partitions, from `first` on, into the rows of `runs`. It is fastest if many share one state object. */
  create(
    runs: PartitionRuns,
    topicRow: TopicRow,
    topicGeneration: number,
    first: number,
    states: readonly PartitionState[],
  ): void {
    const words = this.words;
    words[partitionColumn.live] = 1;
    words[partitionColumn.topicRow] = topicRow;
    words[partitionColumn.topicGeneration] = topicGeneration;
    let last: PartitionState | null = null;
    let repeats = 0;
    forEachRow(runs, first + states.length, (partition, row) => {
      const state = states[partition - first];
      if (state === last) repeats += 1;
      else {
        if (last !== null && repeats > 0) this.fill(last, repeats);
        this.fill(state);
        last = state;
        repeats = 0;
      }
      words[partitionColumn.partition] = partition;
      this.table.writeNew(row, words);
    });
    if (last !== null && repeats > 0) this.fill(last, repeats);
  }

  /** Updates an existing partition's state. */
  update(row: PartitionRow, state: PartitionState, offset: number): void {
    const { words, before, table } = this;
    this.copy(row);
    this.fill(state, 1, before);
    table.begin(row);
    for (let i: number = partitionColumn.leader; i < rowWords; i++) {
      if (words[i] !== before[i]) table.setInt32(row, i, words[i]);
    }
    table.end(row);
    this.dropLists(offset, words);
  }

  /** Removes a deleted topic's rows, which stay readable until `reclaim`. */
  remove(runs: PartitionRuns, count: number, offset: number): void {
    forEachRow(runs, count, (_partition, row) => {
      this.copy(row);
      this.table.begin(row);
      this.table.setInt32(row, partitionColumn.live, 0);
      this.table.end(row);
      this.dropLists(offset, noLists);
      this.deferred.add(row, offset);
    });
  }

  reclaim(acknowledged: number): void {
    this.deferred.reclaim(acknowledged, (row) => this.allocator.give(row, 1));
  }

  /** Distinct lists in shared bytes. */
  get listCount(): number {
    return this.lists.size + this.directoryLists.size;
  }

  describe(): TableDescription {
    return this.table.describe();
  }

  /** Writes the state into `words`, and adds `rows` references to each of its lists that is not already in `held`. */
  private fill(state: PartitionState, rows = 1, held: Int32Array = noLists): void {
    const words = this.words;
    words[partitionColumn.leader] = state.leader;
    words[partitionColumn.leaderEpoch] = state.leaderEpoch;
    words[partitionColumn.partitionEpoch] = state.partitionEpoch;
    words[partitionColumn.leaderRecoveryState] = state.leaderRecoveryState;
    words[partitionColumn.replicas] = this.lists.acquire(state.replicas, rows, held[partitionColumn.replicas]);
    words[partitionColumn.isr] = this.lists.acquire(state.isr, rows, held[partitionColumn.isr]);
    words[partitionColumn.elr] = this.lists.acquire(state.elr, rows, held[partitionColumn.elr]);
    words[partitionColumn.lastKnownElr] = this.lists.acquire(
      state.lastKnownElr,
      rows,
      held[partitionColumn.lastKnownElr],
    );
    words[partitionColumn.removingReplicas] = this.lists.acquire(
      state.removingReplicas,
      rows,
      held[partitionColumn.removingReplicas],
    );
    words[partitionColumn.addingReplicas] = this.lists.acquire(
      state.addingReplicas,
      rows,
      held[partitionColumn.addingReplicas],
    );
    words[partitionColumn.directories] = this.directoryLists.acquire(
      state.directories,
      rows,
      held[partitionColumn.directories],
    );
  }

  /** Saves the row before a change. Its old lists are released only after it refers to the new ones. */
  private copy(row: PartitionRow): void {
    const words = this.table.wordsOf(row);
    const base = this.table.baseOf(row);
    for (let i = 1; i < rowWords; i++) this.before[i] = words[base + i];
  }

  /** Releases the row's previous lists, except those still in `kept`. */
  private dropLists(offset: number, kept: Int32Array): void {
    const { before } = this;
    for (const column of listColumns) if (before[column] !== kept[column]) this.lists.release(before[column], offset);
    const { directories } = partitionColumn;
    if (before[directories] !== kept[directories]) this.directoryLists.release(before[directories], offset);
  }
}

/** Packs 16 bytes per directory into native-endian int32s, which preserves the byte order in shared memory. */
function directoryWords(directories: readonly DirectoryId[]): Int32Array {
  const bytes = new Uint8Array(16 * directories.length);
  for (let i = 0; i < directories.length; i++) uuidToBytes(directories[i], bytes, 16 * i);
  return new Int32Array(bytes.buffer);
}
