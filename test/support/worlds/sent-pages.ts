/** Models sendfile on Linux, where a socket refers to the pages of a file until its peer reads them. */
import type { Disk, FileRegion } from '#engine/base/disk.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

/** By descriptor, which is all that another shard learns of a region. */
export const sentPages: SentPages[] = [];

export class SentPages implements FileRegion {
  readonly fd = sentPages.push(this) - 1;
  readonly path: string;
  readonly positionBytes: number;
  lengthBytes: number;
  readonly #disk: SimulatedDisk;
  readonly #sent: Uint8Array;
  /** The part of the file in which the socket sees later writes. */
  #shared: readonly [number, number] = [0, 0];

  constructor(disk: SimulatedDisk, path: string, positionBytes: number, lengthBytes: number) {
    this.#disk = disk;
    this.path = path;
    this.positionBytes = positionBytes;
    this.lengthBytes = lengthBytes;
    this.#sent = disk.contents()[path].slice(positionBytes, positionBytes + lengthBytes);
  }

  /** The file drops its later pages, which keep their bytes. It clears the rest of the last one, and reuses it. */
  truncated(sizeBytes: number, pageEndBytes: number): void {
    this.#shared = [Math.max(sizeBytes, this.positionBytes), pageEndBytes];
  }

  /** What the peer gets if it reads now. */
  read(): Uint8Array {
    const [bytes, now] = [this.#sent.slice(0, this.lengthBytes), this.#disk.contents()[this.path]];
    for (let at = this.#shared[0]; at < this.#shared[1]; at++) bytes[at - this.positionBytes] = now[at] ?? 0;
    return bytes;
  }

  whenTruncated(): void {
    // The kernel accepts a whole region at once, so none is still pinned at a truncation.
  }

  share(): boolean {
    return true;
  }

  release(): void {
    // A simulated file needs no descriptor.
  }
}

/** Lets the disk pin regions, and returns the list to which it adds them. `pageEnd` gives the end of a byte's page. */
export function enableSendfile(disk: SimulatedDisk, pageEnd: (positionBytes: number) => number): SentPages[] {
  const regions: SentPages[] = [];
  const truncate = disk.truncate.bind(disk);
  const added: Pick<Disk, 'pin' | 'truncate'> = {
    pin({ path }, positionBytes, lengthBytes) {
      regions.push(new SentPages(disk, path, positionBytes, lengthBytes));
      return regions.at(-1)!;
    },
    truncate(file, sizeBytes, done) {
      for (const region of regions) if (region.path === file.path) region.truncated(sizeBytes, pageEnd(sizeBytes));
      truncate(file, sizeBytes, done);
    },
  };
  Object.assign(disk, added);
  return regions;
}
