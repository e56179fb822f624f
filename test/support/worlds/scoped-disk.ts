/** Exposes a subdirectory of another Disk as a Disk, so that several log directories lose power together. */

import type { ByteRanges } from '#engine/base/byte-ranges.ts';
import {
  type DirectoryEntry,
  type Disk,
  DiskError,
  type DiskFile,
  type Done,
  type FirstFile,
  type SynchronousFile,
} from '#engine/base/disk.ts';
import { removeEach } from '#engine/base/remove-each.ts';

class ScopedFile implements DiskFile {
  readonly path: string;
  readonly inner: DiskFile;

  constructor(path: string, inner: DiskFile) {
    this.path = path;
    this.inner = inner;
  }
}

export class ScopedDisk implements Disk {
  readonly root: string;
  /**
   * Once set, every operation fails. The directory goes offline at the first failure that the engine treats as fatal.
   */
  isBroken = false;
  readonly #inner: Disk;
  readonly #name: string;
  readonly #failed: () => void;
  #isOffline = false;

  /** `failed` is called when the directory goes offline by itself. */
  constructor(inner: Disk, name: string, failed: () => void = () => {}) {
    this.root = `${inner.root}/${name}`;
    this.#inner = inner;
    this.#name = name;
    this.#failed = failed;
  }

  #path(path: string): string {
    return path === '' || path === '.' ? this.#name : `${this.#name}/${path}`;
  }

  isOnline(): boolean {
    return !this.#isOffline && this.#inner.isOnline();
  }

  fail(): void {
    if (this.#isOffline) return;
    this.#isOffline = true;
    this.#failed();
  }

  /** Fails the operation if the disk is broken or offline, and returns whether it did. */
  #refuses(operation: string, path: string, done: Done<never>): boolean {
    if (!this.#isOffline && !this.isBroken) return false;
    done(new DiskError(this.#isOffline ? 'EOFFLINE' : 'EIO', operation, path), undefined as never);
    return true;
  }

  file(path: string): DiskFile {
    return new ScopedFile(path, this.#inner.file(this.#path(path)));
  }

  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    if (this.#refuses('write', file.path, done)) return;
    this.#inner.write((file as ScopedFile).inner, positionBytes, buffers, done);
  }

  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    if (this.#refuses('write', file.path, done)) return;
    this.#inner.append((file as ScopedFile).inner, positionBytes, ranges, done);
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    if (this.#refuses('read', file.path, done)) return;
    this.#inner.read((file as ScopedFile).inner, positionBytes, into, recent, done);
  }

  sync(file: DiskFile, done: Done<void>): void {
    if (this.#refuses('sync', file.path, done)) return;
    this.#inner.sync((file as ScopedFile).inner, done);
  }

  syncFile(path: string, done: Done<void>): void {
    if (this.#refuses('sync', path, done)) return;
    this.#inner.syncFile(this.#path(path), done);
  }

  openSynchronous(path: string): SynchronousFile {
    const file = this.#inner.openSynchronous(this.#path(path));
    return {
      allocate: (bytes) => file.allocate(bytes),
      write: (positionBytes, bytes, done) => {
        if (!this.#refuses('write', path, done)) file.write(positionBytes, bytes, done);
      },
      close: (done) => file.close(done),
    };
  }

  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    if (this.#refuses('truncate', file.path, done)) return;
    this.#inner.truncate((file as ScopedFile).inner, sizeBytes, done);
  }

  close(file: DiskFile, done: Done<void>): void {
    this.#inner.close((file as ScopedFile).inner, done);
  }

  size(path: string, done: Done<number>): void {
    if (this.#refuses('size', path, done)) return;
    this.#inner.size(this.#path(path), done);
  }

  modifiedMs(path: string, done: Done<number>): void {
    if (this.#refuses('modifiedMs', path, done)) return;
    this.#inner.modifiedMs(this.#path(path), done);
  }

  list(path: string, done: Done<readonly DirectoryEntry[]>): void {
    if (this.#refuses('list', path, done)) return;
    this.#inner.list(this.#path(path), done);
  }

  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    if (this.#refuses('readFile', path, done)) return;
    this.#inner.readFile(this.#path(path), maxBytes, done);
  }

  replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory = true): void {
    if (this.#refuses('replaceFile', path, done)) return;
    this.#inner.replaceFile(this.#path(path), bytes, done, syncsDirectory);
  }

  rename(from: string, to: string, done: Done<void>): void {
    if (this.#refuses('rename', from, done)) return;
    this.#inner.rename(this.#path(from), this.#path(to), done);
  }

  remove(path: string, done: Done<void>): void {
    if (this.#refuses('remove', path, done)) return;
    this.#inner.remove(this.#path(path), done);
  }

  removeFiles(directory: string, names: readonly string[], done: Done<void>, inBackground?: boolean): void {
    removeEach(this, directory, names, done, inBackground);
  }

  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void {
    if (this.#refuses('makeDirectory', path, done)) return;
    this.#inner.makeDirectory(this.#path(path), done, first);
  }

  removeDirectory(path: string, done: Done<void>): void {
    if (this.#refuses('removeDirectory', path, done)) return;
    this.#inner.removeDirectory(this.#path(path), done);
  }

  syncDirectory(path: string, done: Done<void>): void {
    if (this.#refuses('syncDirectory', path, done)) return;
    this.#inner.syncDirectory(this.#path(path), done);
  }
}
