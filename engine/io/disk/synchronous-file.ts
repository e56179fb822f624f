import fs from 'node:fs';
import { addressOf } from '#native/descriptors.ts';
import { DiskError, type Done, type SynchronousFile } from '../../base/disk.ts';
import { dataFileMode } from '../../base/file-modes.ts';
import { journalLimits } from '../../base/io-limits.ts';
import { errnoOf, toDiskError } from './errors.ts';

const { O_CREAT, O_WRONLY, O_DIRECT, O_DSYNC } = fs.constants;
const { blockBytes } = journalLimits;
const nothing: never = undefined as never;

/** Queues an operation for libuv's pool. */
export type RunPooled = (operation: string, done: Done<void>, run: (finish: Done<void>) => void) => void;

/**
 * A file that is written with O_DSYNC, and with O_DIRECT unless the file system rejects it. Where the system has no
 * O_DSYNC, each write is followed by an fsync.
 */
export class RealSynchronousFile implements SynchronousFile {
  readonly #root: string;
  readonly #path: string;
  readonly #pooled: RunPooled;
  #isDirect = O_DIRECT !== undefined && addressOf !== null;
  #fd = -1;

  constructor(root: string, path: string, pooled: RunPooled) {
    this.#root = root;
    this.#path = path;
    this.#pooled = pooled;
  }

  allocate(bytes: number): Uint8Array {
    const memory = new Uint8Array(bytes + blockBytes);
    const start = (blockBytes - ((addressOf?.(memory) ?? 0) % blockBytes)) % blockBytes;
    return memory.subarray(start, start + bytes);
  }

  write(positionBytes: number, bytes: Uint8Array, done: Done<void>): void {
    this.#pooled('write', done, (finish) => this.#write(positionBytes, bytes, finish));
  }

  close(done: Done<void>): void {
    const fd = this.#fd;
    this.#fd = -1;
    if (fd < 0) done(null, nothing);
    else fs.close(fd, (error) => done(error && toDiskError(error, 'close', this.#path), nothing));
  }

  #write(positionBytes: number, bytes: Uint8Array, done: Done<void>): void {
    const ended = (error: Error | null): void => {
      if (!this.#isDirect || errnoOf(error) !== 'EINVAL') {
        done(error && toDiskError(error, 'write', this.#path), nothing);
        return;
      }
      // Some file systems reject O_DIRECT when the file is opened, and others when it is written.
      this.#isDirect = false;
      this.close((closeError) =>
        closeError === null ? this.#write(positionBytes, bytes, done) : done(closeError, nothing),
      );
    };
    if (this.#fd < 0) this.#open((error) => (error === null ? this.#write(positionBytes, bytes, done) : ended(error)));
    else {
      fs.write(this.#fd, bytes, 0, bytes.length, positionBytes, (error, written) => {
        if (error !== null) ended(error);
        else if (written === 0) done(new DiskError('ESHORT', 'write', this.#path), nothing);
        // Only a write of the rest reveals why a write was short.
        else if (written < bytes.length) this.#write(positionBytes + written, bytes.subarray(written), done);
        else if (process.platform === 'linux') ended(null);
        else fs.fdatasync(this.#fd, ended);
      });
    }
  }

  #open(done: (error: Error | null) => void): void {
    const flags = O_CREAT | O_WRONLY | (O_DSYNC ?? 0) | (this.#isDirect ? O_DIRECT : 0);
    fs.open(`${this.#root}/${this.#path}`, flags, dataFileMode, (error, fd) => {
      if (error === null) this.#fd = fd;
      done(error);
    });
  }
}
