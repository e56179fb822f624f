import { type Disk, DiskError, type DiskFile, type Done } from '#engine/base/disk.ts';
import { type ForwardedOperation, ForwardingDisk } from '../../support/worlds/forwarding-disk.ts';
import type { SimulatedNode as StoredNode } from '../../support/worlds/simulated-files.ts';

const pageBytes = 4096;

export interface BadSector {
  readonly startBytes: number;
  readonly endBytes: number;
  /** How many more reads fail. It is infinite unless the fault is transient. */
  failuresLeft: number;
}

/** A disk on which reads of a bad sector fail, until the sector is overwritten or cut off. */
export class BadSectorDisk extends ForwardingDisk {
  readonly #sectorsOf: (path: string) => readonly BadSector[];

  constructor(
    inner: Disk,
    sectors: ReadonlyMap<StoredNode | undefined, BadSector[]>,
    find: (path: string) => StoredNode | undefined,
  ) {
    super(inner);
    this.#sectorsOf = (path) => sectors.get(find(path)) ?? [];
  }

  protected override forward(operation: ForwardedOperation, run: () => void): void {
    if (operation.kind === 'truncate') {
      for (const sector of this.#within(operation.path, operation.sizeBytes, Number.POSITIVE_INFINITY))
        if (sector.startBytes >= operation.sizeBytes) sector.failuresLeft = 0;
    } else if (operation.kind === 'write') {
      const bytes = operation.buffers.reduce((sum, { length }) => sum + length, 0);
      // The kernel writes whole pages, so no readable record can be appended to an unreadable one. A real append would
      // fail or restore the page from the cache. Here it succeeds, and the rest of the page stays as the fault left it.
      const pageStart = operation.positionBytes - (operation.positionBytes % pageBytes);
      const written = bytes === 0 ? 0 : operation.positionBytes + bytes - pageStart;
      for (const sector of this.#within(operation.path, pageStart, written)) sector.failuresLeft = 0;
    }
    run();
  }

  override read(file: DiskFile, positionBytes: number, into: Uint8Array, recent: boolean, done: Done<number>): void {
    this.inner.read(file, positionBytes, into, recent, (error, read) => {
      const failure = error ?? this.#failure('read', file.path, positionBytes, read);
      if (failure !== null) into.fill(0);
      done(failure, failure === null ? read : 0);
    });
  }

  override readFile(path: string, maxBytes: number, done: Done<Uint8Array>): void {
    this.inner.readFile(path, maxBytes, (error, bytes) => {
      const failure = error ?? this.#failure('readFile', path, 0, bytes.length);
      done(failure, failure === null ? bytes : new Uint8Array(0));
    });
  }

  #within(path: string, positionBytes: number, bytes: number): BadSector[] {
    return this.#sectorsOf(path).filter(
      ({ startBytes, endBytes, failuresLeft }) =>
        failuresLeft > 0 && bytes > 0 && startBytes < positionBytes + bytes && positionBytes < endBytes,
    );
  }

  #failure(operation: string, path: string, positionBytes: number, bytes: number): DiskError | null {
    const [sector] = this.#within(path, positionBytes, bytes);
    if (sector === undefined) return null;
    sector.failuresLeft--;
    return new DiskError('EIO', operation, path);
  }
}
