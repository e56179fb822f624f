import { doorbellPosition } from './doorbell.ts';
import { doorbellSendersWord } from './layout.ts';

/** Threads whose indexes differ by a multiple of this share a bit. */
export const senderBits = 32;

function senderBitOf(thread: number): number {
  return thread % senderBits;
}

/**
 * A bitmap of the inbound rings of a thread that may have descriptors, so that a turn does not look at the others. A
 * sender publishes, then sets its bit, then rings the doorbell. The receiver clears the bits before it reads the rings.
 */
export class ReadyRings {
  private readonly words: Int32Array;
  private readonly ownAt: number;
  private readonly ownMask: number;
  /**
   * The rings to check again. Initially that is all of them, because this thread's predecessor may have cleared their
   * bits.
   */
  private kept = -1;

  constructor(doorbells: Int32Array, self: number) {
    this.words = doorbells;
    this.ownAt = doorbellPosition(doorbells, self) + doorbellSendersWord;
    this.ownMask = 1 << senderBitOf(self);
  }

  /** This thread has published descriptors for `receiver`. */
  announce(receiver: number): void {
    Atomics.or(this.words, doorbellPosition(this.words, receiver) + doorbellSendersWord, this.ownMask);
  }

  get hasAny(): boolean {
    return this.kept !== 0 || Atomics.load(this.words, this.ownAt) !== 0;
  }

  /** The bits of the rings to read now. */
  take(): number {
    // A load leaves the cache line shared, which an exchange does not.
    const announced = Atomics.load(this.words, this.ownAt) === 0 ? 0 : Atomics.exchange(this.words, this.ownAt, 0);
    const ready = this.kept | announced;
    this.kept = 0;
    return ready;
  }

  /** The ring from `sender` is to be read in the next turn, even without an announcement. */
  keep(sender: number): void {
    this.kept |= 1 << senderBitOf(sender);
  }
}
