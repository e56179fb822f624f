import type { Uuid } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { partitionMetadataFileName } from './file-names.ts';
import { formatPartitionMetadata } from './partition-metadata.ts';

/**
 * - absent: the first append or checkpoint creates the directory.
 * - gapless: `partition.metadata` records that this node created the log and has never compacted it.
 * - present: the directory exists, and its log may have gaps.
 */
export type DirectoryStatus = 'absent' | 'gapless' | 'present';

/** The directory of one log. */
export class PartitionFiles {
  /** While the log is opened or closed, this is a view that batches the operations on small files. */
  disk: Disk;
  /** The path within the log directory. It changes when a future log becomes the current one. */
  directory: string;
  readonly topicId: Uuid;
  status: DirectoryStatus = 'absent';
  /** Files were created, renamed or removed since the directory was last made durable. */
  areNamesDirty = false;

  constructor(disk: Disk, directory: string, topicId: Uuid) {
    this.disk = disk;
    this.directory = directory;
    this.topicId = topicId;
  }

  get isMade(): boolean {
    return this.status !== 'absent';
  }

  path(name: string): string {
    return `${this.directory}/${name}`;
  }

  useDisk(disk: Disk): void {
    this.disk = disk;
  }

  /** The directory existed before this thread opened the log. */
  found(status: DirectoryStatus): void {
    this.status = status;
  }

  noteNames(areDirty: boolean): void {
    this.areNamesDirty = areDirty;
  }

  /** Creates `topic-N` with its `partition.metadata`, which ties it to the topic's id before it has any records. */
  make(done: Finished) {
    if (this.isMade) return done(null);
    const { disk, directory } = this;
    return inOrder(
      [(next) => disk.makeDirectory(directory, next), (next) => this.writeMetadata(true, next)],
      (error) => {
        if (error === null) this.status = 'gapless';
        else disk.fail(`cannot create ${directory}: ${error.message}`);
        done(error);
      },
    );
  }

  writeMetadata(hasNoGaps: boolean, done: Finished): void {
    const metadata = formatPartitionMetadata({ version: 0, topicId: this.topicId, hasNoGaps });
    this.disk.replaceFile(this.path(partitionMetadataFileName), metadata, done);
  }

  /** Must precede the first compaction, or the next recovery would take its gaps for lost records. */
  expectGaps(done: Finished) {
    if (this.status !== 'gapless') return done(null);
    this.status = 'present';
    return this.writeMetadata(false, done);
  }

  /** Durably replaces a small file. A log without records may need its directory first. */
  replace(name: string, bytes: Uint8Array, done: Finished): void {
    inOrder([(next) => this.make(next), (next) => this.disk.replaceFile(this.path(name), bytes, next)], done);
  }

  removeDurably(name: string, done: Finished): void {
    inOrder([(next) => this.disk.remove(this.path(name), next), (next) => this.sync(next)], done);
  }

  sync(done: Finished): void {
    this.disk.syncDirectory(this.directory, done);
  }

  /** Syncs the directory if its entries have changed. */
  syncNames(done: Finished, disk = this.disk) {
    if (!this.areNamesDirty) return done(null);
    this.areNamesDirty = false;
    return disk.syncDirectory(this.directory, done);
  }

  /**
   * Reads a small file. `use` gets null if it is missing, too large or on a bad sector. Any other error, such as a lack of
   * descriptors, says nothing about the file, and goes to `done`.
   */
  read(name: string, maxBytes: number, done: Finished, use: (bytes: Uint8Array | null) => void): void {
    this.disk.readFile(this.path(name), maxBytes, (error, bytes) => {
      if (error !== null && !isUnusableFile(error)) done(error);
      else use(error === null ? bytes : null);
    });
  }

  rename(directory: string, done: Finished): void {
    this.disk.rename(this.directory, directory, (error) => {
      if (error === null) this.directory = directory;
      done(error);
    });
  }
}
