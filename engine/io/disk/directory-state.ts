import { DirectoryHealth } from '../../base/directory-health.ts';

/**
 * One word of shared memory for each log directory, so that all threads see at once that it went offline. It never
 * comes back while the process lives.
 */
export class DirectoryState {
  readonly #word: Int32Array;
  /** It lies in the following words. Undefined if there are none, because the directory is not monitored. */
  readonly health: DirectoryHealth | undefined;

  /** `word[0]` must be in a SharedArrayBuffer if more than one thread uses the directory. */
  constructor(word: Int32Array = new Int32Array(new SharedArrayBuffer(4))) {
    this.#word = word;
    this.health = word.length > DirectoryHealth.wordsFor(0) ? new DirectoryHealth(word.subarray(1)) : undefined;
  }

  /** The memory for a directory that is monitored. */
  static allocate(threads: number): SharedArrayBuffer {
    return new SharedArrayBuffer(4 * (1 + DirectoryHealth.wordsFor(threads)));
  }

  isOnline(): boolean {
    return Atomics.load(this.#word, 0) === 0;
  }

  /**
   * Only the first caller among all threads calls `tell`, and does so before other threads are woken: the process may end
   * because of them, and the reason must be in the log by then.
   */
  takeOffline(tell: () => void): void {
    if (Atomics.compareExchange(this.#word, 0, 0, 1) !== 0) return;
    tell();
    Atomics.notify(this.#word, 0);
  }

  /** Resolves when the directory is offline, whichever thread noticed it. */
  async whenOffline(): Promise<void> {
    await Atomics.waitAsync(this.#word, 0, 0).value;
  }
}
