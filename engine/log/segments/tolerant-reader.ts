import type { Disk, DiskError, DiskFile, Done } from '../../base/disk.ts';
import { repeat } from '../../base/repeat.ts';
import { isBadSector } from '../common/log-error.ts';
import { blockBytes, readBlock } from './segment-window.ts';

/** More failures than this suggest a failing device, whose bytes may be readable later. */
const maxUnreadableBlocks = 256;

/** Reads a bad sector as zeros, so that it counts as a corrupt batch and the batches around it are still found. */
export class TolerantReader implements Pick<Disk, 'read'> {
  private readonly disk: Disk;
  private unreadableCount = 0;

  constructor(disk: Disk) {
    this.disk = disk;
  }

  read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.disk.read(file, positionBytes, into, recent, (error, read) => {
      if (this.tolerates(error)) this.readBlocks(file, positionBytes, into, done);
      else done(error, read);
    });
  }

  private tolerates(error: DiskError | null): boolean {
    return isBadSector(error) && this.disk.isOnline() && this.unreadableCount < maxUnreadableBlocks;
  }

  private readBlocks(file: DiskFile, positionBytes: number, into: Uint8Array, done: Done<number>): void {
    let at = 0;
    repeat((again) => {
      const block = into.subarray(at, at + blockBytes - ((positionBytes + at) % blockBytes));
      if (block.length === 0) return done(null, at);
      return readBlock(this.disk, file, positionBytes + at, block, (error, read) => {
        if (this.tolerates(error)) {
          this.unreadableCount++;
          block.fill(0);
        } else if (error !== null || read < block.length) return done(error, at + read);
        at += block.length;
        return again();
      });
    });
  }
}
