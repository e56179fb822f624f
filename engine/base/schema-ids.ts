/** How a record refers to its schema: by ID or by 16-byte GUID. */
export type SchemaName = number | Uint8Array;

/** Slots in the table, a power of two. Pages of it that are never written take no memory. */
const slotCount = 1 << 19;
const maxPairs = slotCount * 0.75;
/** Two words hold the pair's hash. The third is 1 + the number of versions with that pair, or 0 in an unused slot. */
const slotWords = 3;
const word = { wanted: 0, isRead: 1, changes: 2, address: 3, isTopicRefused: 5, slots: 6 } as const;

/**
 * The schema IDs and GUIDs of each subject, in shared memory. One thread writes them from the registry's topic, and
 * shards read them directly. Each (subject, ID) pair is stored as a 64-bit hash. Slots are never reassigned, so there
 * are no torn reads.
 */
export class SchemaIds {
  private readonly words: Int32Array;
  private pairs = 0;
  private low = 0;
  private high = 0;

  constructor(memory: SharedArrayBuffer) {
    this.words = new Int32Array(memory);
  }

  static allocate(): SharedArrayBuffer {
    return new SharedArrayBuffer((word.slots + slotCount * slotWords) * Int32Array.BYTES_PER_ELEMENT);
  }

  /** Signals that at least one topic needs the schema IDs. */
  want(): void {
    if (Atomics.exchange(this.words, word.wanted, 1) === 0) Atomics.notify(this.words, word.wanted);
  }

  async whenWanted(): Promise<void> {
    await Atomics.waitAsync(this.words, word.wanted, 0).value;
  }

  /** Whether the table has everything that was in the registry's topic when reading began. */
  get isRead(): boolean {
    return Atomics.load(this.words, word.isRead) === 1;
  }

  /** Whether the last check found that the schema topic can expire or has lost records. */
  get isTopicRefused(): boolean {
    return Atomics.load(this.words, word.isTopicRefused) === 1;
  }

  set isTopicRefused(isRefused: boolean) {
    Atomics.store(this.words, word.isTopicRefused, Number(isRefused));
  }

  /** A number that changes with the content. */
  get changes(): number {
    return Atomics.load(this.words, word.changes);
  }

  /** The name of the channel where the writing thread serves requests about schemas. */
  get address(): string {
    return `millrace-schemas-${this.words[word.address]}-${this.words[word.address + 1]}`;
  }

  /**
   * Sets the channel address from two random numbers, which are unique among this process's nodes. It persists when the
   * writing thread is replaced.
   */
  setAddress([first, second]: readonly [number, number]): void {
    if (this.words[word.address] !== 0) return;
    this.words[word.address + 1] = second;
    this.words[word.address] = first;
  }

  has(subject: string, schema: SchemaName): boolean {
    const at = this.find(subject, schema);
    return at >= 0 && Atomics.load(this.words, at + 2) > 1;
  }

  /** Only for the writing thread: removes the entries of its predecessor. */
  clear(): void {
    if (this.changes === 0) return;
    Atomics.store(this.words, word.isRead, 0);
    this.words.fill(0, word.slots);
    this.pairs = 0;
    this.changed();
  }

  markLoaded(): void {
    if (this.isRead) return;
    Atomics.store(this.words, word.isRead, 1);
    this.changed();
  }

  /** Counts another version of the subject with this id or GUID. False if there is no room. */
  add(subject: string, schema: SchemaName): boolean {
    let at = this.find(subject, schema);
    if (at < 0) {
      if (this.pairs === maxPairs) return false;
      this.pairs++;
      at = ~at;
      Atomics.store(this.words, at, this.low);
      Atomics.store(this.words, at + 1, this.high);
      Atomics.store(this.words, at + 2, 1);
    }
    Atomics.add(this.words, at + 2, 1);
    this.changed();
    return true;
  }

  /** Undoes one `add`. */
  remove(subject: string, schema: SchemaName): void {
    const at = this.find(subject, schema);
    if (at < 0 || Atomics.load(this.words, at + 2) < 2) return;
    Atomics.sub(this.words, at + 2, 1);
    this.changed();
  }

  private changed(): void {
    Atomics.add(this.words, word.changes, 1);
  }

  /** The position of the pair's slot, or the complement of the position for a new slot. */
  private find(subject: string, schema: SchemaName): number {
    this.hash(subject, schema);
    const { words, low, high } = this;
    for (let slot = low & (slotCount - 1); ; slot = (slot + 1) & (slotCount - 1)) {
      const at = word.slots + slot * slotWords;
      if (Atomics.load(words, at + 2) === 0) return ~at;
      if (Atomics.load(words, at) === low && Atomics.load(words, at + 1) === high) return at;
    }
  }

  private hash(subject: string, schema: SchemaName): void {
    const isId = typeof schema === 'number';
    let low = isId ? schema ^ 0x2545f491 : wordOf(schema, 0) ^ Math.imul(wordOf(schema, 8), 0x5bd1e995);
    let high = isId
      ? Math.imul(schema, 0x5bd1e995) ^ 0x41c6ce57
      : wordOf(schema, 4) ^ Math.imul(wordOf(schema, 12), 0x2c1b3c6d);
    for (let index = 0; index < subject.length; index++) {
      const code = subject.charCodeAt(index);
      low = Math.imul(low ^ code, 0x9e3779b1);
      high = Math.imul(high ^ code, 0x5f356495);
      low ^= low >>> 15;
      high ^= high >>> 13;
    }
    low = Math.imul(low ^ (low >>> 16), 0x85ebca6b);
    high = Math.imul(high ^ (high >>> 16), 0xc2b2ae35);
    this.low = low ^ (low >>> 13);
    this.high = high ^ (high >>> 16);
  }
}

function wordOf(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
