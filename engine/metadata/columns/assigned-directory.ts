import type { DirectoryId, NodeId, PartitionRow } from '../../base/brands.ts';
import { directoryId } from '../../protocol/uuid.ts';
import type { PartitionTable } from './partition-table.ts';

/**
 * The directory of the node's replica, as far as the controller knows (KIP-858); undefined: the node has no replica.
 */
export function assignedDirectory(
  partitions: PartitionTable,
  row: PartitionRow,
  node: NodeId,
): DirectoryId | undefined {
  return partitions.directoryOf(row, node);
}

/** The index of the assigned directory in `ids`, or -1. */
export function assignedDirectoryIndex(
  partitions: PartitionTable,
  row: PartitionRow,
  node: NodeId,
  ids: readonly (DirectoryId | undefined)[],
): number {
  const assigned = assignedDirectory(partitions, row, node);
  return assigned === undefined ? -1 : ids.indexOf(assigned);
}

/**
 * Whether `isDirectoryGone` holds for any partition. Identical replica and directory lists are checked only once. Run
 * this with `Slices`.
 */
export function* isAnyDirectoryGone(
  partitions: PartitionTable,
  node: NodeId,
  ids: readonly (DirectoryId | undefined)[],
): Generator<void, boolean> {
  /** Maps each directory list to the replica list last seen with it. */
  const seen = new Map<number, number>();
  for (let row = 0; row < partitions.rowCount; row++) {
    yield;
    if (!partitions.isLive(row)) continue;
    const { replicas, directories } = partitions.assignmentRefs(row);
    if (seen.get(directories) === replicas) continue;
    seen.set(directories, replicas);
    if (isDirectoryGone(partitions, row, node, ids)) return true;
  }
  return false;
}

/** Whether the node's replica is assigned to a directory outside `ids`, because its disk was replaced or has failed. */
export function isDirectoryGone(
  partitions: PartitionTable,
  row: PartitionRow,
  node: NodeId,
  ids: readonly (DirectoryId | undefined)[],
): boolean {
  const assigned = assignedDirectory(partitions, row, node);
  if (assigned === undefined || assigned === directoryId.unassigned || assigned === directoryId.migrating) return false;
  return !ids.includes(assigned);
}

/** Whether every replica on another node has been reported as lost; true if there is none. */
export function areOtherReplicasLost(partitions: PartitionTable, row: PartitionRow, node: NodeId): boolean {
  const refs = partitions.assignmentRefs(row);
  const directories = partitions.directoriesAt(refs.directories);
  return partitions.listAt(refs.replicas).every((id, index) => id === node || directories[index] === directoryId.lost);
}
