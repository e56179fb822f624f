import { closeDuplicate, duplicateDescriptor } from '#native/descriptors.ts';
import { assert } from '../../base/assert.ts';
import type { FileRegion } from '../../base/disk.ts';
import type { RosterMember } from '../../base/roster.ts';
import type { RealFile } from './real-file.ts';

/** A part of a RealFile that is being sent. */
export class PinnedRegion implements FileRegion, RosterMember {
  place = -1;
  fd: number;
  readonly positionBytes: number;
  lengthBytes: number;
  readonly #file: RealFile;
  #isTruncated = false;
  #onTruncated: (() => void) | undefined;

  constructor(file: RealFile, positionBytes: number, lengthBytes: number) {
    this.fd = file.fd;
    this.positionBytes = positionBytes;
    this.lengthBytes = lengthBytes;
    this.#file = file;
    file.pinnedRegions.add(this);
    file.inFlight++;
  }

  whenTruncated(run: () => void): void {
    if (this.#isTruncated) run();
    else this.#onTruncated = run;
  }

  share(): boolean {
    const file = this.#file;
    file.sharedFd ??= duplicateDescriptor(file.fd);
    if (file.sharedFd !== null) this.fd = file.sharedFd;
    return file.sharedFd !== null;
  }

  release(): void {
    const file = this.#file;
    assert(file.pinnedRegions.delete(this), `a range of ${file.path} is given back twice`);
    this.#onTruncated = undefined;
    file.inFlight--;
    if (file.pinnedRegions.size > 0) return;
    if (file.sharedFd !== null) closeDuplicate(file.sharedFd);
    file.sharedFd = null;
    file.owner.unpinned(file);
  }

  /** The file is about to be truncated. */
  truncateTo(sizeBytes: number): void {
    if (this.#isTruncated || this.positionBytes + this.lengthBytes <= sizeBytes) return;
    this.#isTruncated = true;
    this.#onTruncated?.();
  }
}
