import type { DirectoryId, LeaderEpoch, NodeId, PartitionRow, TopicRow } from '../../base/brands.ts';
import { uuidFromBytes } from '../../protocol/uuid.ts';
import type { SharedBytes } from '../../ring/shared-bytes.ts';
import { SharedTable, type TableDescription } from '../../ring/shared-columns.ts';
import { headWord, partitionColumn, rowWords } from './layout.ts';

/** The partition fields that must be read together consistently. */
export interface PartitionLeaderAndIsr {
  /** -1: no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: number;
  readonly replicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** The leader was elected uncleanly, and no follower has joined it yet (KIP-704). */
  readonly isRecovering: boolean;
  /** The last known leader, if it has lost its disk and the recovering one was elected in its place. */
  readonly replacedLeader?: NodeId;
}

/**
 * Every thread's view of the partition state in the last committed image. Single columns cannot be torn. Read related
 * fields (leader and epoch, the lists) with `read`, `wordsOf` or `leaderAndIsrOf`. Any reference that outlives the turn
 * must carry the topic generation or ID, and the leader epoch.
 */
export class PartitionTable {
  protected readonly table: SharedTable;
  protected readonly heads: Int32Array;
  protected readonly bytes: SharedBytes;
  private readonly rowSnapshot = new Int32Array(rowWords);
  /** Callers of `assignmentRefs` may still be using the result of `wordsOf`. */
  private readonly assignmentSnapshot = new Int32Array(rowWords);

  constructor(table: TableDescription, heads: SharedArrayBuffer, bytes: SharedBytes) {
    this.table = new SharedTable(table);
    this.heads = new Int32Array(heads);
    this.bytes = bytes;
  }

  /** Adds a segment from the writer, before any of its rows is referenced. */
  addSegment(index: number, buffer: SharedArrayBuffer): void {
    this.table.addSegment(index, buffer);
  }

  isLive(row: PartitionRow): boolean {
    return this.table.has(row) && this.table.readInt32(row, partitionColumn.live) === 1;
  }

  topicRow(row: PartitionRow): TopicRow {
    return this.table.readInt32(row, partitionColumn.topicRow);
  }

  /** The partition's index within its topic. */
  partition(row: PartitionRow): number {
    return this.table.readInt32(row, partitionColumn.partition);
  }

  topicGeneration(row: PartitionRow): number {
    return this.table.readInt32(row, partitionColumn.topicGeneration);
  }

  /** -1: no leader. */
  leader(row: PartitionRow): NodeId {
    return this.table.readInt32(row, partitionColumn.leader);
  }

  leaderEpoch(row: PartitionRow): LeaderEpoch {
    return this.table.readInt32(row, partitionColumn.leaderEpoch);
  }

  partitionEpoch(row: PartitionRow): number {
    return this.table.readInt32(row, partitionColumn.partitionEpoch);
  }

  /** 0 = recovered, 1 = recovering (KIP-704). */
  leaderRecoveryState(row: PartitionRow): number {
    return this.table.readInt32(row, partitionColumn.leaderRecoveryState);
  }

  /** Copies a consistent snapshot of the row (see layout.ts). Lists are refs for `listAt`. */
  read(row: PartitionRow, into: Int32Array): Int32Array {
    return this.table.readWhole(row, into);
  }

  /** Like `read`, into a scratch buffer that is valid until the next call. */
  wordsOf(row: PartitionRow): Int32Array {
    return this.read(row, this.rowSnapshot);
  }

  leaderAndIsrOf(row: PartitionRow): PartitionLeaderAndIsr {
    const words = this.wordsOf(row);
    const term = {
      leader: words[partitionColumn.leader],
      leaderEpoch: words[partitionColumn.leaderEpoch],
      partitionEpoch: words[partitionColumn.partitionEpoch],
      replicas: this.listAt(words[partitionColumn.replicas]),
      addingReplicas: this.listAt(words[partitionColumn.addingReplicas]),
      removingReplicas: this.listAt(words[partitionColumn.removingReplicas]),
      isr: this.listAt(words[partitionColumn.isr]),
      isRecovering: words[partitionColumn.leaderRecoveryState] !== 0,
    };
    if (!term.isRecovering || term.leader < 0) return term;
    const replacedLeader = this.listAt(words[partitionColumn.lastKnownElr]).find((id) => id !== term.leader);
    return replacedLeader === undefined ? term : { ...term, replacedLeader };
  }

  /** Changes with every write of the row. */
  sequenceOf(row: PartitionRow): number {
    return this.table.sequenceOf(row);
  }

  replicaCount(row: PartitionRow): number {
    return this.bytes.int32Count(this.table.readInt32(row, partitionColumn.replicas));
  }

  hasReplica(row: PartitionRow, node: NodeId): boolean {
    return this.listContains(this.table.readInt32(row, partitionColumn.replicas), node);
  }

  replicas(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.replicas));
  }

  isInSync(row: PartitionRow, node: NodeId): boolean {
    return this.listContains(this.table.readInt32(row, partitionColumn.isr), node);
  }

  isr(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.isr));
  }

  /** Eligible leader replicas (KIP-966). */
  elr(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.elr));
  }

  lastKnownElr(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.lastKnownElr));
  }

  removingReplicas(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.removingReplicas));
  }

  addingReplicas(row: PartitionRow): NodeId[] {
    return this.listAt(this.table.readInt32(row, partitionColumn.addingReplicas));
  }

  /** Log directories of the replicas, in their order (KIP-858). */
  directories(row: PartitionRow): DirectoryId[] {
    return this.directoriesAt(this.table.readInt32(row, partitionColumn.directories));
  }

  /** The directory of the node's replica; undefined if the row does not name it. */
  directoryOf(row: PartitionRow, node: NodeId): DirectoryId | undefined {
    const { replicas, directories } = this.assignmentRefs(row);
    const at = 16 * this.bytes.indexOfInt32(replicas, node);
    return at >= 0 && at < this.bytes.lengthOf(directories)
      ? this.bytes.decodeAt(directories, at, uuidFromBytes)
      : undefined;
  }

  /**
   * Rows with the same two refs have the same replicas in the same directories. Both come from one state of the row, or a
   * reassignment could pair a replica with another's directory.
   */
  assignmentRefs(row: PartitionRow): { readonly replicas: number; readonly directories: number } {
    const words = this.read(row, this.assignmentSnapshot);
    return { replicas: words[partitionColumn.replicas], directories: words[partitionColumn.directories] };
  }

  directoriesAt(ref: number): DirectoryId[] {
    const bytes = this.bytes.view(ref);
    return Array.from({ length: bytes.length / 16 }, (_, i) => uuidFromBytes(bytes, 16 * i));
  }

  /** Whether `node` is among the replicas of the list at `ref`, without copying it. */
  listContains(ref: number, node: NodeId): boolean {
    return this.bytes.indexOfInt32(ref, node) >= 0;
  }

  listAt(ref: number): NodeId[] {
    const list = new Array<NodeId>(this.bytes.int32Count(ref));
    for (let i = 0; i < list.length; i++) list[i] = this.bytes.int32At(ref, i);
    return list;
  }

  /** An exclusive upper bound on the rows in use. */
  get rowCount(): number {
    return Math.min(Atomics.load(this.heads, headWord.partitionRows), this.table.capacity);
  }

  /** Visits the rows in use from `first` to below `end`, in no particular order. */
  forEachRow(visit: (row: PartitionRow) => void, first = 0, end = Number.POSITIVE_INFINITY): void {
    const last = Math.min(end, this.rowCount);
    for (let row = first; row < last; row++) if (this.isLive(row)) visit(row);
  }
}
