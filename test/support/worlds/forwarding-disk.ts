import type { ByteRanges } from '#engine/base/byte-ranges.ts';
import type { DirectoryEntry, Disk, DiskFile, Done, FirstFile, SynchronousFile } from '#engine/base/disk.ts';
import { removeEach } from '#engine/base/remove-each.ts';

export type ForwardedOperation =
  | {
      readonly kind: 'write';
      readonly path: string;
      readonly positionBytes: number;
      readonly buffers: readonly Uint8Array[];
      /** The write is one of a `SynchronousFile`, so it includes a sync. */
      readonly isDurable?: true;
    }
  | { readonly kind: 'truncate'; readonly path: string; readonly sizeBytes: number }
  | {
      readonly kind: 'replaceFile';
      readonly path: string;
      readonly bytes: Uint8Array;
      readonly syncsDirectory: boolean;
    }
  | { readonly kind: 'makeDirectory'; readonly path: string; readonly first: FirstFile | undefined }
  | { readonly kind: 'rename'; readonly path: string; readonly to: string }
  | {
      readonly kind:
        | 'read'
        | 'sync'
        | 'close'
        | 'size'
        | 'modifiedMs'
        | 'list'
        | 'readFile'
        | 'remove'
        | 'removeDirectory'
        | 'syncDirectory';
      readonly path: string;
    };

/** Wraps another Disk, intercepting each operation and deciding when to forward it. */
export abstract class ForwardingDisk implements Disk {
  readonly inner: Disk;

  constructor(inner: Disk) {
    this.inner = inner;
  }

  /** `run` forwards the operation to the inner disk, and must be called once. */
  protected abstract forward(operation: ForwardedOperation, run: () => void): void;

  get root(): string {
    return this.inner.root;
  }

  get health(): Disk['health'] {
    return this.inner.health;
  }

  isOnline(): boolean {
    return this.inner.isOnline();
  }

  fail(reason: string): void {
    this.inner.fail(reason);
  }

  file(path: string): DiskFile {
    return this.inner.file(path);
  }

  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    const operation = { kind: 'write', path: file.path, positionBytes, buffers } as const;
    this.forward(operation, () => this.inner.write(file, positionBytes, buffers, done));
  }

  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    const operation = { kind: 'write', path: file.path, positionBytes, buffers: ranges.views() } as const;
    this.forward(operation, () => this.inner.append(file, positionBytes, ranges, done));
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    const run = () => this.inner.read(file, positionBytes, into, recent, done);
    this.forward({ kind: 'read', path: file.path }, run);
  }

  sync(file: DiskFile, done: Done<void>): void {
    this.forward({ kind: 'sync', path: file.path }, () => this.inner.sync(file, done));
  }

  syncFile(path: string, done: Done<void>): void {
    this.forward({ kind: 'sync', path }, () => this.inner.syncFile(path, done));
  }

  openSynchronous(path: string): SynchronousFile {
    const file = this.inner.openSynchronous(path);
    return {
      allocate: (bytes) => file.allocate(bytes),
      write: (positionBytes, bytes, done) => {
        const operation = { kind: 'write', path, positionBytes, buffers: [bytes], isDurable: true } as const;
        this.forward(operation, () => file.write(positionBytes, bytes, done));
      },
      close: (done) => this.forward({ kind: 'close', path }, () => file.close(done)),
    };
  }

  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    this.forward({ kind: 'truncate', path: file.path, sizeBytes }, () => this.inner.truncate(file, sizeBytes, done));
  }

  close(file: DiskFile, done: Done<void>): void {
    this.forward({ kind: 'close', path: file.path }, () => this.inner.close(file, done));
  }

  size(path: string, done: Done<number>): void {
    this.forward({ kind: 'size', path }, () => this.inner.size(path, done));
  }

  modifiedMs(path: string, done: Done<number>): void {
    this.forward({ kind: 'modifiedMs', path }, () => this.inner.modifiedMs(path, done));
  }

  list(path: string, done: Done<readonly DirectoryEntry[]>): void {
    this.forward({ kind: 'list', path }, () => this.inner.list(path, done));
  }

  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    this.forward({ kind: 'readFile', path }, () => this.inner.readFile(path, maxBytes, done));
  }

  replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory = true): void {
    const run = () => this.inner.replaceFile(path, bytes, done, syncsDirectory);
    this.forward({ kind: 'replaceFile', path, bytes, syncsDirectory }, run);
  }

  rename(from: string, to: string, done: Done<void>): void {
    this.forward({ kind: 'rename', path: from, to }, () => this.inner.rename(from, to, done));
  }

  remove(path: string, done: Done<void>): void {
    this.forward({ kind: 'remove', path }, () => this.inner.remove(path, done));
  }

  removeFiles(directory: string, names: readonly string[], done: Done<void>, inBackground?: boolean): void {
    removeEach(this, directory, names, done, inBackground);
  }

  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void {
    this.forward({ kind: 'makeDirectory', path, first }, () => this.inner.makeDirectory(path, done, first));
  }

  removeDirectory(path: string, done: Done<void>): void {
    this.forward({ kind: 'removeDirectory', path }, () => this.inner.removeDirectory(path, done));
  }

  syncDirectory(path: string, done: Done<void>): void {
    this.forward({ kind: 'syncDirectory', path }, () => this.inner.syncDirectory(path, done));
  }
}
