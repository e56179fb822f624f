/** Models sendfile on Linux, where a socket refers to the pages of a file until its peer reads them. */
import type { Disk, FileRegion } from '#engine/base/disk.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import type { FileNode } from './simulated-files.ts';

/** The pinned regions by descriptor, which is all that another shard learns of one. */
export const sentPages = new Map<number, SentPages>();
let lastDescriptor = 0;

export class SentPages implements FileRegion {
  readonly fd = ++lastDescriptor;
  readonly file: FileNode;
  readonly positionBytes: number;
  lengthBytes: number;
  /** Called whenever the peer reads other bytes than were sent. */
  onOverwritten: (() => void) | undefined;
  readonly #sent: Uint8Array;
  /** The part of the file in which the socket sees later writes. */
  #shared: readonly [number, number] = [0, 0];

  constructor(file: FileNode, positionBytes: number, lengthBytes: number) {
    this.file = file;
    this.positionBytes = positionBytes;
    this.lengthBytes = lengthBytes;
    this.#sent = file.content.view(positionBytes, lengthBytes).slice();
    sentPages.set(this.fd, this);
  }

  /** The file drops its later pages, which keep their bytes. It clears the rest of the last one, and reuses it. */
  truncated(sizeBytes: number, pageEndBytes: number): void {
    if (sizeBytes >= this.positionBytes + this.lengthBytes || this.#shared[1] > 0) return;
    this.#shared = [Math.max(sizeBytes, this.positionBytes), pageEndBytes];
  }

  /** What the peer gets if it reads now. */
  read(): Uint8Array {
    const bytes = this.#sent.slice(0, this.lengthBytes);
    const now = this.file.content.view(0, this.#shared[1]);
    for (let at = this.#shared[0]; at < this.#shared[1]; at++) bytes[at - this.positionBytes] = now[at] ?? 0;
    if (bytes.some((byte, at) => byte !== this.#sent[at])) this.onOverwritten?.();
    return bytes;
  }

  whenTruncated(): void {
    // The kernel accepts a whole region at once, so none is still pinned at a truncation.
  }

  share(): boolean {
    return true;
  }

  release(): void {
    sentPages.delete(this.fd);
  }
}

/** Lets the disk pin regions, and returns the list to which it adds them. `pageEnd` gives the end of a byte's page. */
export function enableSendfile(disk: SimulatedDisk, pageEnd: (positionBytes: number) => number): SentPages[] {
  const regions: SentPages[] = [];
  const truncate = disk.truncate.bind(disk);
  const added: Pick<Disk, 'pin' | 'truncate'> = {
    pin({ path }, positionBytes, lengthBytes) {
      regions.push(new SentPages(disk.nodeAt(path)!, positionBytes, lengthBytes));
      return regions.at(-1)!;
    },
    truncate(file, sizeBytes, done) {
      for (const region of regions)
        if (region.file === disk.nodeAt(file.path)) region.truncated(sizeBytes, pageEnd(sizeBytes));
      truncate(file, sizeBytes, done);
    },
  };
  Object.assign(disk, added);
  return regions;
}
