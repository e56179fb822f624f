import { type Disk, DiskError, type DiskFile, type Done, type ReadEntry } from '../../base/disk.ts';
import { DiskView } from './disk-view.ts';

const nothing: never = undefined as never;

/**
 * A disk that preloads one directory's listing and small files, and serves reads from memory. It speeds up opening a
 * log, which reads half a dozen tiny files. Writes go to the underlying disk, as do later reads of the written file.
 */
export class PreloadedDisk extends DiskView {
  readonly #directory: string;
  /** Keyed by path; null if the file may have changed. A path in the directory that has no entry does not exist. */
  readonly #known = new Map<string, ReadEntry | null>();

  constructor(disk: Disk, directory: string, entries: readonly ReadEntry[]) {
    super(disk);
    this.#directory = directory;
    for (const entry of entries) this.#known.set(`${directory}/${entry.name}`, entry);
  }

  override read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>) {
    const bytes = this.#known.get(file.path)?.bytes ?? null;
    if (bytes === null) return super.read(file, positionBytes, into, recent, done);
    const part = bytes.subarray(positionBytes, positionBytes + into.length);
    into.set(part);
    done(null, part.length);
  }

  override size(path: string, done: Done<number>): void {
    if (this.#isUnknown(path)) super.size(path, done);
    else done(null, this.#known.get(path)?.sizeBytes ?? -1);
  }

  override readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    const entry = this.#known.get(path);
    if (entry === undefined && !this.#isUnknown(path)) done(new DiskError('ENOENT', 'readFile', path), nothing);
    else if (entry?.bytes == null || entry.bytes.length > maxBytes) super.readFile(path, maxBytes, done);
    // Copy the bytes, because a view would keep the other files in memory.
    else done(null, entry.bytes.slice());
  }

  override remove(path: string, done: Done<void>) {
    if (!this.#known.has(path) && !this.#isUnknown(path)) return done(null, nothing);
    this.#known.set(path, null);
    super.remove(path, done);
  }

  override write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>): void {
    this.#known.set(file.path, null);
    super.write(file, positionBytes, buffers, done);
  }

  override truncate(file: DiskFile, sizeBytes: number, done: Done<void>): void {
    this.#known.set(file.path, null);
    super.truncate(file, sizeBytes, done);
  }

  override replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory?: boolean): void {
    this.#known.set(path, null);
    super.replaceFile(path, bytes, done, syncsDirectory);
  }

  override rename(from: string, to: string, done: Done<void>): void {
    this.#known.set(from, null);
    this.#known.set(to, null);
    super.rename(from, to, done);
  }

  /** Whether the path must be looked up on the disk itself. */
  #isUnknown(path: string): boolean {
    return this.#known.get(path) === null || !path.startsWith(`${this.#directory}/`);
  }
}
