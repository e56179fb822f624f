import type { Uuid } from '../../base/brands.ts';
import type { Disk } from '../../base/disk.ts';
import { inOrder } from '../common/continuation.ts';
import { type Finished, isUnusableFile } from '../common/log-error.ts';
import { fileSuffix, firstMetadataFileName, partitionMetadataFileName } from './file-names.ts';

/** The directory of one log. */
export class PartitionFiles {
  /** While the log is opened or closed, this is a view that batches the operations on small files. */
  disk: Disk;
  /** The path within the log directory. It changes when a future log becomes the current one. */
  directory: string;
  readonly topicId: Uuid;
  /** The first append or checkpoint creates the directory. */
  isMade = false;
  /** Files were created, renamed or removed since the directory was last made durable. */
  areNamesDirty = false;
  /** That was so when another thread handed the log off. */
  inheritsDirtyNames = false;

  constructor(disk: Disk, directory: string, topicId: Uuid) {
    this.disk = disk;
    this.directory = directory;
    this.topicId = topicId;
  }

  path(name: string): string {
    return `${this.directory}/${name}`;
  }

  useDisk(disk: Disk): void {
    this.disk = disk;
  }

  /** The directory existed before this thread opened the log. */
  found(): void {
    this.isMade = true;
  }

  noteNames(areDirty: boolean): void {
    this.areNamesDirty = areDirty;
  }

  noteInheritedNames(areDirty: boolean): void {
    this.inheritsDirtyNames = areDirty;
  }

  /**
   * Creates the directory with its `partition.metadata`. With `isHurried` that takes one flush instead of three, but a
   * crash may leave the file under a name that only Millrace knows.
   */
  make(metadata: Uint8Array, isHurried: boolean, done: Finished): void {
    const { disk, directory } = this;
    const first = { name: partitionMetadataFileName, temporaryName: firstMetadataFileName, bytes: metadata };
    const made: Finished = (error) => {
      if (error === null) this.isMade = true;
      else disk.fail(`cannot create ${directory}: ${error.message}`);
      done(error);
    };
    if (isHurried) disk.makeDirectory(directory, made, first);
    else
      inOrder(
        [(next) => disk.makeDirectory(directory, next), (next) => this.replace(first.name, metadata, next)],
        made,
      );
  }

  /** Durably replaces a small file. */
  replace(name: string, bytes: Uint8Array, done: Finished): void {
    this.disk.replaceFile(this.path(name), bytes, done);
  }

  /** Finds out whether the device accepts a durable write. After a crash, the next start removes the file. */
  probe(done: Finished): void {
    const name = `probe${fileSuffix.temporary}`;
    inOrder(
      [(next) => this.replace(name, new Uint8Array(1), next), (next) => this.disk.remove(this.path(name), next)],
      done,
    );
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
