import { assert } from '../base/assert.ts';
import { descriptorWords, ringBytes, ringWord } from './layout.ts';

/**
 * A single-producer, single-consumer ring of descriptors. Indexes are wrapping int32s, whose differences are taken
 * modulo 2^32. Descriptor words are non-atomic: storing `tail` publishes them, and storing `head` releases them.
 */
export function createRing(slots: number, firstIndex = 0): SharedArrayBuffer {
  assert(slots >= 2 && slots <= 1 << 20 && (slots & (slots - 1)) === 0, 'ring slots must be a power of two');
  const buffer = new SharedArrayBuffer(ringBytes(slots));
  const words = new Int32Array(buffer);
  words[ringWord.slots] = slots;
  words[ringWord.tail] = firstIndex | 0;
  words[ringWord.head] = firstIndex | 0;
  return buffer;
}

/** A consumer always holds fewer than this many descriptors that it has read and not yet released. */
export function releaseEvery(slots: number): number {
  return Math.max(1, slots >> 3);
}

export class RingProducer {
  readonly words: Int32Array;
  readonly slots: number;
  private readonly mask: number;
  private tail: number;
  private publishedTail: number;
  private seenHead: number;

  constructor(buffer: SharedArrayBuffer) {
    this.words = new Int32Array(buffer);
    this.slots = this.words[ringWord.slots];
    this.mask = this.slots - 1;
    this.tail = this.words[ringWord.tail];
    this.publishedTail = this.tail;
    this.seenHead = this.words[ringWord.head];
  }

  /**
   * Returns the next descriptor's word position, or -1 if the ring is full. It never blocks. The words are not cleared,
   * and the consumer sees nothing before `publish`.
   */
  reserve(): number {
    if (((this.tail - this.seenHead) | 0) >= this.slots) {
      this.refresh();
      if (((this.tail - this.seenHead) | 0) >= this.slots) return -1;
    }
    const position = ringWord.descriptors + (this.tail & this.mask) * descriptorWords;
    this.tail = (this.tail + 1) | 0;
    return position;
  }

  /** Makes all reserved descriptors visible to the consumer. Returns false if there were none. */
  publish(): boolean {
    if (this.tail === this.publishedTail) return false;
    Atomics.store(this.words, ringWord.tail, this.tail);
    this.publishedTail = this.tail;
    return true;
  }

  /** Descriptors that could be reserved now. */
  freeSlots(): number {
    this.refresh();
    return this.slots - ((this.tail - this.seenHead) | 0);
  }

  /** Index (int32) that the next reserved descriptor gets. */
  nextIndex(): number {
    return this.tail;
  }

  /** The last observed index (int32) below which the consumer has released all slots. */
  returnedIndex(): number {
    return this.seenHead;
  }

  /** Reads again how far the consumer has released slots. */
  refresh(): void {
    const head = Atomics.load(this.words, ringWord.head);
    const used = (this.tail - head) | 0;
    assert(used >= 0 && used <= this.slots, 'ring: head ran past tail');
    this.seenHead = head;
  }
}

export class RingConsumer {
  readonly words: Int32Array;
  readonly slots: number;
  private readonly mask: number;
  private readonly releaseEvery: number;
  private head: number;
  private releasedHead: number;
  private seenTail: number;

  constructor(buffer: SharedArrayBuffer) {
    this.words = new Int32Array(buffer);
    this.slots = this.words[ringWord.slots];
    this.mask = this.slots - 1;
    this.releaseEvery = releaseEvery(this.slots);
    this.head = this.words[ringWord.head];
    this.releasedHead = this.head;
    this.seenTail = this.head;
  }

  /** Returns the oldest descriptor's word position, or -1 if the ring is empty. Its words are valid until `advance`. */
  peek(): number {
    if (this.head === this.seenTail) {
      this.release();
      const tail = Atomics.load(this.words, ringWord.tail);
      const used = (tail - this.head) | 0;
      assert(used >= 0 && used <= this.slots, 'ring: tail ran past its slots');
      if (used === 0) return -1;
      this.seenTail = tail;
    }
    return ringWord.descriptors + (this.head & this.mask) * descriptorWords;
  }

  /** Consumes the descriptor that `peek` returned. Slots are released in batches, or by `release`. */
  advance(): void {
    assert(this.head !== this.seenTail, 'ring: advance without peek');
    this.head = (this.head + 1) | 0;
    if (((this.head - this.releasedHead) | 0) >= this.releaseEvery) this.release();
  }

  /** Releases all consumed slots to the producer. This happens automatically when the ring is drained. */
  release(): void {
    if (this.head === this.releasedHead) return;
    Atomics.store(this.words, ringWord.head, this.head);
    this.releasedHead = this.head;
  }
}
