import fs from 'node:fs';
import { dataFileMode } from '../../base/file-modes.ts';
import type { DescriptorCache } from './descriptor-cache.ts';
import { errnoOf } from './errors.ts';
import type { RealFile } from './real-file.ts';
import type { RenameGate } from './rename-gate.ts';

/** Opens a disk's files on first use. An open never overlaps a rename or another open of the same file. */
export class FileOpener {
  readonly #root: string;
  readonly #gate: RenameGate;
  readonly #descriptors: DescriptorCache;
  /** Updating the access time makes a cached read wait for the journal. Only the owner of a file may turn that off. */
  #noAccessTime = fs.constants.O_NOATIME ?? 0;

  constructor(root: string, gate: RenameGate, descriptors: DescriptorCache) {
    this.#root = root;
    this.#gate = gate;
    this.#descriptors = descriptors;
  }

  /**
   * Calls `done` at once if the file is open. The caller counts as an operation in flight, so that the file stays open.
   */
  open(file: RealFile, create: boolean, done: (error: Error | null) => void): void {
    if (file.fd >= 0) {
      done(null);
      return;
    }
    if (file.openWaiters !== null) {
      // The pending open may fail where this one would succeed by creating the file.
      file.openWaiters.push(() => this.open(file, create, done));
      return;
    }
    file.openWaiters = [];
    this.#gate.enterOpen(file, (leave) => {
      const flags = create ? fs.constants.O_RDWR | fs.constants.O_CREAT : fs.constants.O_RDWR;
      this.#openPath(`${this.#root}/${file.path}`, flags, (error, fd) => {
        leave();
        const waiters = file.openWaiters ?? [];
        file.openWaiters = null;
        if (error === null) {
          file.fd = fd;
          this.#descriptors.add(file);
        }
        done(error);
        for (const waiter of waiters) waiter();
      });
    });
  }

  /** Opens an existing file on this thread. Returns its descriptor, or -1 if the caller has to use `open`. */
  openSync(file: RealFile): number {
    if (file.openWaiters !== null || this.#gate.isClosedFor(file.path)) return -1;
    try {
      return fs.openSync(`${this.#root}/${file.path}`, fs.constants.O_RDWR | this.#noAccessTime);
    } catch {
      // `open` meets the same error, and recovers from it or reports it.
      return -1;
    }
  }

  #openPath(path: string, flags: number, done: (error: Error | null, fd: number) => void): void {
    const noAccessTime = this.#noAccessTime;
    fs.open(path, flags | noAccessTime, dataFileMode, (error, fd) => {
      if (noAccessTime === 0 || errnoOf(error) !== 'EPERM') return done(error, fd);
      this.#noAccessTime = 0;
      return this.#openPath(path, flags, done);
    });
  }
}
