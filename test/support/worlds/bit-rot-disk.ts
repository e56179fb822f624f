import type { Disk, DiskFile, Done } from '#engine/base/disk.ts';
import { type ForwardedOperation, ForwardingDisk } from './forwarding-disk.ts';

/** May change the bytes that were read at `positionBytes` of the file `path`. */
type CorruptBytes = (bytes: Uint8Array, path: string, positionBytes: number) => void;

/** A disk whose reads may return corrupt data. */
export class BitRotDisk extends ForwardingDisk {
  readonly #rot: CorruptBytes;

  constructor(inner: Disk, rot: CorruptBytes) {
    super(inner);
    this.#rot = rot;
  }

  protected override forward(_operation: ForwardedOperation, run: () => void): void {
    run();
  }

  override read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.inner.read(file, positionBytes, into, recent, (error, read) => {
      if (error === null) this.#rot(into.subarray(0, read), file.path, positionBytes);
      done(error, read);
    });
  }
}
