import type { Disk, DiskFile, Done, SmallWrite } from '../../base/disk.ts';
import { joinedBytes } from '../../base/joined-bytes.ts';
import { DiskView } from './disk-view.ts';
import { fileSuffix } from './file-names.ts';

const nothing: never = undefined as never;

/**
 * Buffers writes to one directory's small files, and issues them together when the directory is synced. Used for the
 * flush before a log closes, where index tails, producer state and epochs are valid only once all are durable.
 */
export class ClosingDisk extends DiskView {
  readonly #directory: string;
  readonly #writeFiles: NonNullable<Disk['writeFiles']>;
  readonly #writes: SmallWrite[] = [];

  /** Null if the disk does not support `writeFiles`. */
  static over(disk: Disk, directory: string): ClosingDisk | null {
    return disk.writeFiles === undefined ? null : new ClosingDisk(disk, directory, disk.writeFiles);
  }

  private constructor(disk: Disk, directory: string, writeFiles: NonNullable<Disk['writeFiles']>) {
    super(disk);
    this.#directory = directory;
    this.#writeFiles = writeFiles;
  }

  override write(file: DiskFile, positionBytes: number, buffers: readonly Uint8Array[], done: Done<number>) {
    const name = this.#nameOf(file.path);
    if (name === null || name.endsWith(fileSuffix.log)) return super.write(file, positionBytes, buffers, done);
    const bytes = joinedBytes(buffers);
    this.#writes.push({ name, positionBytes, bytes, isDurable: false });
    done(null, bytes.length);
  }

  override sync(file: DiskFile, done: Done<void>) {
    const name = this.#nameOf(file.path);
    const at = this.#writes.findIndex((write) => write.name === name);
    if (at < 0) return super.sync(file, done);
    this.#writes[at] = { ...this.#writes[at], isDurable: true };
    done(null, nothing);
  }

  override replaceFile(path: string, bytes: Uint8Array, done: Done<void>, syncsDirectory = true) {
    const name = this.#nameOf(path);
    if (name === null || syncsDirectory) return super.replaceFile(path, bytes, done, syncsDirectory);
    this.#writes.push({ name, positionBytes: -1, bytes, isDurable: true });
    done(null, nothing);
  }

  override syncDirectory(path: string, done: Done<void>): void {
    if (path !== this.#directory || this.#writes.length === 0) super.syncDirectory(path, done);
    else this.finish(done);
  }

  /** Writes everything that was collected. */
  finish(done: Done<void>): void {
    if (this.#writes.length === 0) done(null, nothing);
    else this.#writeFiles(this.#directory, this.#writes.splice(0), done);
  }

  /** Null if the path is not in the directory. */
  #nameOf(path: string): string | null {
    return path.startsWith(`${this.#directory}/`) ? path.slice(this.#directory.length + 1) : null;
  }
}
