import fs from 'node:fs';
import { preallocate } from '../../../native-bindings/preallocate.ts';
import type { DiskError } from '../../base/disk.ts';
import { diskLimits } from '../../base/io-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { toDiskError } from './errors.ts';
import type { PooledOperations } from './pooled-operations.ts';
import type { RealFile } from './real-file.ts';

const nothing: never = undefined as never;
const ignore = (): void => {};

export type PreallocationLimits = typeof diskLimits.preallocation;

/** How fast a file grows, and the pages that were allocated for it. */
export interface Growth {
  /** Bytes written to the file since the whole directory had `sinceBytes`. */
  bytes: number;
  sinceBytes: number;
  /** The end of the pages that were allocated for the file. */
  preallocatedBytes: number;
  isUnderWay: boolean;
}

/**
 * For a directory in memory: allocates pages in advance for the few files that get the most appends, so that the
 * appends, for which the shard waits, need not. Unused pages are given back when other files grow faster, and when the
 * file is closed.
 */
export class Preallocation {
  readonly #operations: PooledOperations;
  readonly #logger: Logger;
  readonly #limits: PreallocationLimits;
  /** True until the first request shows that it is of no use in this directory. */
  #isOfUse = preallocate !== null;
  #writtenBytes = 0;
  /** Files that may have unused pages; the one that asked last is at the end. */
  readonly #holders: RealFile[] = [];

  constructor(operations: PooledOperations, logger: Logger, limits: PreallocationLimits = diskLimits.preallocation) {
    this.#operations = operations;
    this.#logger = logger;
    this.#limits = limits;
  }

  /** Notes an append that ended at `endBytes`. */
  appended(file: RealFile, endBytes: number, bytes: number): void {
    const { minAppendBytes, fastBytes, files, aheadBytes } = this.#limits;
    if (!this.#isOfUse || bytes < minAppendBytes) return;
    this.#writtenBytes += bytes;
    file.growth ??= { bytes: 0, sinceBytes: this.#writtenBytes - bytes, preallocatedBytes: 0, isUnderWay: false };
    const growth = file.growth;
    if (this.#writtenBytes - growth.sinceBytes > fastBytes * files) {
      growth.sinceBytes = this.#writtenBytes - bytes;
      growth.bytes = 0;
    }
    growth.bytes += bytes;
    const isEnough = growth.preallocatedBytes - endBytes > aheadBytes / 2;
    if (growth.bytes >= fastBytes && !isEnough && !growth.isUnderWay) this.#take(file, growth, endBytes);
  }

  #take(file: RealFile, growth: Growth, endBytes: number): void {
    const fromBytes = Math.max(endBytes, growth.preallocatedBytes);
    growth.preallocatedBytes = endBytes + this.#limits.aheadBytes;
    growth.isUnderWay = preallocate!(file.fd, fromBytes, growth.preallocatedBytes, (isOfUse) => {
      growth.isUnderWay = false;
      file.inFlight--;
      if (!isOfUse) this.#giveUp();
      else if (file.growth !== growth) this.#trim(file);
      this.#operations.settle(file, 'preallocate', null, nothing, ignore);
    });
    if (!growth.isUnderWay) return;
    // The descriptor is in use, so the file must not be closed before that is over.
    file.pending++;
    file.inFlight++;
    this.#hold(file);
  }

  /** No file got any pages, so there are none to give back. */
  #giveUp(): void {
    this.#isOfUse = false;
    this.#holders.length = 0;
  }

  #hold(file: RealFile): void {
    const place = this.#holders.indexOf(file);
    if (place >= 0) this.#holders.splice(place, 1);
    else if (this.#holders.length === this.#limits.files) this.giveBack(this.#holders[0]!);
    this.#holders.push(file);
  }

  /** Gives back the file's unused pages, if there are any. */
  giveBack(file: RealFile): void {
    const place = this.#holders.indexOf(file);
    if (place < 0) return;
    this.#holders.splice(place, 1);
    const isUnderWay = file.growth?.isUnderWay;
    file.growth = null;
    if (!isUnderWay) this.#trim(file);
  }

  /**
   * Frees the pages after the file's end. This counts as a change, because a write at the same time would be truncated.
   */
  #trim(file: RealFile): void {
    const done = (error: DiskError | null) => {
      // A removed file has nothing left to give back.
      if (error !== null && error.code !== 'ENOENT')
        this.#logger.warn({ path: file.path, err: error }, 'preallocated pages could not be given back');
    };
    this.#operations.change(file, 'truncate', nothing, done, (finish) =>
      this.#operations.open(file, 'truncate', false, finish, () => {
        const finished = (error: Error | null) =>
          finish(error === null ? null : toDiskError(error, 'truncate', file.path), nothing);
        fs.fstat(file.fd, (error, found) => {
          if (error !== null) finished(error);
          else fs.ftruncate(file.fd, found.size, (truncateError) => keepTimes(file.fd, found, truncateError, finished));
        });
      }),
    );
  }
}

/**
 * Restores the file's times, because nothing was written: retention uses the time of the last write if records have
 * none.
 */
function keepTimes(fd: number, found: fs.Stats, error: Error | null, done: (error: Error | null) => void): void {
  if (error !== null) done(error);
  else fs.futimes(fd, found.atime, found.mtime, done);
}
