import type { ByteRanges } from '../../base/byte-ranges.ts';
import type { DirectoryEntry, Disk, DiskFile, Done, FirstFile, SynchronousFile } from '../../base/disk.ts';
import { removeEach } from '../../base/remove-each.ts';

/** Passes every operation on to a disk. Subclasses change some of them. */
export abstract class DiskView implements Disk {
  protected readonly disk: Disk;

  constructor(disk: Disk) {
    this.disk = disk;
  }

  get root(): string {
    return this.disk.root;
  }

  get health(): Disk['health'] {
    return this.disk.health;
  }

  isOnline(): boolean {
    return this.disk.isOnline();
  }

  fail(reason: string): void {
    this.disk.fail(reason);
  }

  file(path: string): DiskFile {
    return this.disk.file(path);
  }

  write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    this.disk.write(file, positionBytes, buffers, done);
  }

  /** Goes through `write`, so that a subclass sees every write. */
  append(file: DiskFile, positionBytes: number, ranges: ByteRanges, done: Done<number>): void {
    this.write(file, positionBytes, ranges.views(), done);
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.disk.read(file, positionBytes, into, recent, done);
  }

  sync(file: DiskFile, done: Done<void>, inBackground?: boolean): void {
    this.disk.sync(file, done, inBackground);
  }

  syncFile(path: string, done: Done<void>): void {
    this.disk.syncFile(path, done);
  }

  openSynchronous(path: string): SynchronousFile {
    return this.disk.openSynchronous(path);
  }

  truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    this.disk.truncate(file, sizeBytes, done);
  }

  close(file: DiskFile, done: Done<void>): void {
    this.disk.close(file, done);
  }

  size(path: string, done: Done<number>): void {
    this.disk.size(path, done);
  }

  modifiedMs(path: string, done: Done<number>): void {
    this.disk.modifiedMs(path, done);
  }

  list(path: string, done: Done<readonly DirectoryEntry[]>): void {
    this.disk.list(path, done);
  }

  readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    this.disk.readFile(path, maxBytes, done);
  }

  replaceFile(
    path: string,
    bytes: Uint8Array,
    done: Done<void>,
    syncsDirectory?: boolean,
    inBackground?: boolean,
  ): void {
    this.disk.replaceFile(path, bytes, done, syncsDirectory, inBackground);
  }

  rename(from: string, to: string, done: Done<void>): void {
    this.disk.rename(from, to, done);
  }

  remove(path: string, done: Done<void>, inBackground?: boolean): void {
    this.disk.remove(path, done, inBackground);
  }

  removeFiles(directory: string, names: readonly string[], done: Done<void>, inBackground?: boolean): void {
    removeEach(this, directory, names, done, inBackground);
  }

  makeDirectory(path: string, done: Done<void>, first?: FirstFile): void {
    this.disk.makeDirectory(path, done, first);
  }

  removeDirectory(path: string, done: Done<void>): void {
    this.disk.removeDirectory(path, done);
  }

  syncDirectory(path: string, done: Done<void>, inBackground?: boolean): void {
    this.disk.syncDirectory(path, done, inBackground);
  }
}
