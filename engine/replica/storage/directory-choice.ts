import type { DirectoryId, NodeId, PartitionRow } from '../../base/brands.ts';
import { moveLimits } from '../../base/partition-limits.ts';
import { assignedDirectory, assignedDirectoryIndex } from '../../metadata/columns/assigned-directory.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { noLeader } from '../../metadata/image/partition-state.ts';
import { directoryId } from '../../protocol/uuid.ts';
import { chooseDirectory, type LogDirectory, lostDirectory } from '../common/log-directory.ts';

export interface DirectoryChoiceOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  readonly directories: readonly LogDirectory[];
  isCordoned(root: string): boolean;
}

/** Chooses the log directory for an existing or new log. */
export class DirectoryChoice {
  /** The ids of the directories, by index; undefined if one is not known. */
  ids: readonly (DirectoryId | undefined)[] = [];
  private readonly options: DirectoryChoiceOptions;
  /** Directories requested for logs that do not exist yet, by `topic-N`. */
  private readonly preferred = new Map<string, number>();

  constructor(options: DirectoryChoiceOptions) {
    this.options = options;
  }

  preferredNames(): Iterable<string> {
    return this.preferred.keys();
  }

  /** Sets the directory in which the named log will be created. */
  prefer(name: string, directory: number): void {
    this.preferred.delete(name);
    this.preferred.set(name, directory);
    if (this.preferred.size <= moveLimits.preferredDirectories) return;
    for (const [oldest] of this.preferred) {
      this.preferred.delete(oldest);
      return;
    }
  }

  /** Whether the directory takes no new logs (KIP-1066). */
  isCordoned(directory: number): boolean {
    const { directories, isCordoned } = this.options;
    return directories[directory] !== undefined && isCordoned(directories[directory].disk.root);
  }

  /** The directory's index, or -1 if none is available. */
  directoryOf(row: PartitionRow, name: string): number {
    const { directories, metadata, isCordoned } = this.options;
    const known = metadata.runtime.logDirectory(row);
    if (known >= 0) return this.isOnline(known) ? known : -1;
    if (known === lostDirectory) return -1;
    const preferred = this.preferred.get(name) ?? -1;
    this.preferred.delete(name);
    if (this.isOnline(preferred)) return preferred;
    const assigned = this.assigned(row);
    return this.isOnline(assigned) ? assigned : chooseDirectory(directories, isCordoned);
  }

  /** The directory assigned in the metadata, or -1 if it is not one of this node's. */
  assigned(row: PartitionRow): number {
    const { metadata, nodeId } = this.options;
    return assignedDirectoryIndex(metadata.partitions, row, nodeId, this.ids);
  }

  /** Whether the log was reported lost to the controller, and the partition has had no leader since. */
  isLost(row: PartitionRow): boolean {
    const { partitions } = this.options.metadata;
    const isWaiting = partitions.leader(row) === noLeader;
    return isWaiting && assignedDirectory(partitions, row, this.options.nodeId) === directoryId.lost;
  }

  private isOnline(directory: number): boolean {
    return this.options.directories[directory]?.disk.isOnline() === true;
  }
}
