import type { Disk, DiskError } from '../base/disk.ts';

/** Writes the quorum state. Messages wait here until the vote or epoch that they depend on is durable. */
export class ElectionStore {
  readonly #disk: Disk;
  readonly #path: string;
  #persisting = 0;
  #held: (() => void)[] = [];

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  get isPersisting(): boolean {
    return this.#persisting > 0;
  }

  /** Calls `done` once all pending writes are durable, or with this write's error. */
  persist(bytes: Uint8Array, done: (error: DiskError | null) => void): void {
    this.#persisting++;
    this.#disk.replaceFile(this.#path, bytes, (error) => {
      if (error !== null) return done(error);
      this.#persisting--;
      if (this.#persisting > 0) return;
      const held = this.#held;
      this.#held = [];
      for (const act of held) act();
      done(null);
    });
  }

  hold(act: () => void): void {
    if (this.#persisting > 0) this.#held.push(act);
    else act();
  }
}
