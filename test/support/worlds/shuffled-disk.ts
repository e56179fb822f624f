import type { Disk } from '#engine/base/disk.ts';
import type { Random } from '#engine/base/random.ts';
import { type ForwardedOperation, ForwardingDisk } from './forwarding-disk.ts';

/** Performs one operation in each turn, in a random order, except that those of one path keep theirs. */
export class ShuffledDisk extends ForwardingDisk {
  readonly #random: Random;
  readonly #waiting: { readonly path: string; readonly run: () => void }[] = [];

  constructor(inner: Disk, random: Random) {
    super(inner);
    this.#random = random;
  }

  /** Resolves when no operation waits any more. */
  async drained(): Promise<void> {
    do await new Promise(setImmediate);
    while (this.#waiting.length > 0);
  }

  protected override forward({ path }: ForwardedOperation, run: () => void): void {
    this.#waiting.push({ path, run });
    setImmediate(() => {
      const chosen = this.#waiting[this.#random.below(this.#waiting.length)];
      const first = this.#waiting.findIndex((each) => each.path === chosen.path);
      this.#waiting.splice(first, 1)[0].run();
    });
  }
}
