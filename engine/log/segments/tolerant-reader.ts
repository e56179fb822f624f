import type { Disk, DiskError, DiskFile, Done } from '../../base/disk.ts';
import { repeat } from '../../base/repeat.ts';
import { type Finished, isBadSector } from '../common/log-error.ts';
import { blockBytes, readBlock } from './segment-window.ts';

/** More failures than this suggest a failing device, whose bytes may be readable later. */
const maxUnreadableBlocks = 256;

/** A write that has failed can leave any number of blocks unreadable, although the device works again. */
export interface FailedWrites {
  /** Whether the bytes that are being read may never have reached the disk. */
  arePossible(): boolean;
  /** Writes something to the device durably, and fails if that does. */
  probeDevice(done: Finished): void;
}

/** Reads a bad sector as zeros, so that it counts as a corrupt batch and the batches around it are still found. */
export class TolerantReader implements Pick<Disk, 'read'> {
  private readonly disk: Disk;
  private readonly failedWrites: FailedWrites | undefined;
  /** The unreadable blocks since the device was last probed, and the first of them. */
  private unreadableCount = 0;
  private firstUnreadable: { readonly file: DiskFile; readonly positionBytes: number } | undefined;

  constructor(disk: Disk, failedWrites?: FailedWrites) {
    this.disk = disk;
    this.failedWrites = failedWrites;
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.disk.read(file, positionBytes, into, recent, (error, read) => {
      if (this.tolerates(error)) this.readBlocks(file, positionBytes, into, done);
      else done(error, read);
    });
  }

  private tolerates(error: DiskError | null): boolean {
    const isExplained = this.unreadableCount < maxUnreadableBlocks || this.failedWrites?.arePossible() === true;
    return isBadSector(error) && this.disk.isOnline() && isExplained;
  }

  /**
   * A device that is away for a while fails reads too, and its records would be truncated. So after each
   * `maxUnreadableBlocks`, the device must accept a write, and the first of them must still be unreadable.
   */
  private countUnreadable(file: DiskFile, positionBytes: number, done: (isBadSector: boolean) => void) {
    const first = (this.firstUnreadable ??= { file, positionBytes });
    if (++this.unreadableCount <= maxUnreadableBlocks) return done(true);
    return this.failedWrites!.probeDevice((probeError) => {
      if (probeError !== null) return done(false);
      return this.disk.read(first.file, first.positionBytes, new Uint8Array(1), false, (error) => {
        if (!isBadSector(error)) return done(false);
        this.unreadableCount = 0;
        this.firstUnreadable = undefined;
        return done(true);
      });
    });
  }

  private readBlocks(file: DiskFile, positionBytes: number, into: Uint8Array, done: Done<number>): void {
    let at = 0;
    repeat((again) => {
      const block = into.subarray(at, at + blockBytes - ((positionBytes + at) % blockBytes));
      if (block.length === 0) return done(null, at);
      return readBlock(this.disk, file, positionBytes + at, block, (error, read) => {
        const advance = (): void => {
          at += block.length;
          again();
        };
        if (!this.tolerates(error)) return error !== null || read < block.length ? done(error, at + read) : advance();
        block.fill(0);
        return this.countUnreadable(file, positionBytes + at, (isBad) => (isBad ? advance() : done(error, at)));
      });
    });
  }
}
