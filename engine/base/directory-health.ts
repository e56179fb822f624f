/**
 * The conditions of an online log directory. The numbers are sent in BrokerHeartbeat and DescribeLogDirs.
 * - `recovering`: it was full or hung a short time ago.
 * - `slow`: an operation is overdue, but has not timed out.
 */
export const directoryCondition = { healthy: 0, recovering: 1, slow: 2, full: 3, hung: 4 } as const;

/** Whether replicas in a directory with this condition should yield to other replicas. */
export function isUnwritable(condition: number): boolean {
  return condition === directoryCondition.full || condition === directoryCondition.hung;
}

/**
 * `takenPages` only grows, and wraps around. The directory reaches its reserve when `takenPages` reaches `limitPages`.
 * The same goes for inodes.
 */
const word = {
  condition: 0,
  isFull: 1,
  takenPages: 2,
  limitPages: 3,
  reservePages: 4,
  areWritesHung: 5,
  takenInodes: 6,
  limitInodes: 7,
  reserveInodes: 8,
  /** How many more checks of the monitor an operation that has found no space keeps the directory full. */
  noSpaceChecks: 9,
  isClosing: 10,
  hasLackedDescriptors: 11,
  strayCount: 12,
  /** One bit for each of the latest flushes, which is set if it was slow. */
  slowFlushes: 13,
  slowFlushMs: 14,
  hasFlushed: 15,
} as const;
/** The header has its own cache line, and so do each thread's cells. */
const strideWords = 16;
/** The last of a thread's cells. `OperationWatch` uses the first ones, and clears all when the thread starts. */
const owedPagesCell = strideWords - 1;
const pageBytes = 4096;
const maxPages = 2 ** 30;
/** A first segment with its directory, indexes, snapshot and checkpoints. */
const inodesPerSegment = 8;

/** A spinning disk flushes several times faster than this. */
export const minSlowFlushMs = 50;
/** A directory's flushes count as slow if this many of the latest were. */
const slowFlushWindow = { slowCount: 6, count: 8 };

/** How much of the reserve each kind of write may use. The rest is for the metadata log, checkpoints and deletion. */
export const reserveShares = {
  /** In-sync followers, and work that is retried. */
  replication: 1 / 2,
  /** Offsets, and the state of groups, transactions and share partitions. */
  coordinators: 5 / 8,
  /** The metadata of tiered storage and mirrors, which deletion depends on. */
  internalTopics: 3 / 4,
  /** Transaction markers, and what in-sync followers of internal topics need to commit accepted records. */
  completion: 13 / 16,
} as const;

export interface InodeBudget {
  readonly usable: number;
  readonly reserve: number;
}

/**
 * What all threads know about the free space and the responsiveness of a log directory, in shared memory. Appends
 * deduct their size from the last measurement, so the reserve holds at any write rate (docs/decisions/0057).
 */
export class DirectoryHealth {
  private readonly words: Int32Array;

  constructor(words: Int32Array) {
    this.words = words;
  }

  static wordsFor(threads: number): number {
    return strideWords * (1 + threads);
  }

  get threadCount(): number {
    return this.words.length / strideWords - 1;
  }

  /** The memory of a thread's `OperationWatch`. */
  cellsOf(thread: number): Int32Array {
    return this.words.subarray(strideWords * (1 + thread), strideWords * (2 + thread));
  }

  /** Publishes how much a shard's replicas that are being replicated again have yet to write. */
  setOwedBytes(shard: number, bytes: number): void {
    if (shard < this.threadCount) Atomics.store(this.cellsOf(shard), owedPagesCell, pagesOf(bytes));
  }

  owedBytesExcept(shard: number): number {
    let pages = 0;
    for (let thread = 0; thread < this.threadCount; thread++)
      if (thread !== shard) pages += Atomics.load(this.cellsOf(thread), owedPagesCell);
    return pages * pageBytes;
  }

  /** Returns true only for the first caller on any thread, which tells the operator. */
  noteNoDescriptors(): boolean {
    return Atomics.exchange(this.words, word.hasLackedDescriptors, 1) === 0;
  }

  /** Changes when a stray log is added, so that a listing of the directory can be used until then. */
  get strayCount(): number {
    return Atomics.load(this.words, word.strayCount);
  }

  strayAdded(): void {
    Atomics.add(this.words, word.strayCount, 1);
  }

  /** Notes a flush that producers have waited for. Shards that race may lose a sample, which is harmless. */
  noteFlush(ms: number): void {
    this.words[word.hasFlushed] = 1;
    const isSlow = ms >= minSlowFlushMs;
    this.words[word.slowFlushes] = (this.words[word.slowFlushes] << 1) | Number(isSlow);
    if (isSlow) this.words[word.slowFlushMs] = ms;
  }

  get hasFlushed(): boolean {
    return this.words[word.hasFlushed] === 1;
  }

  /** The duration of the latest slow flush if most are slow, otherwise 0. */
  get slowFlushMs(): number {
    let slowCount = 0;
    for (let bit = 0; bit < slowFlushWindow.count; bit++) slowCount += (this.words[word.slowFlushes] >> bit) & 1;
    return slowCount >= slowFlushWindow.slowCount ? this.words[word.slowFlushMs] : 0;
  }

  get condition(): number {
    return this.words[word.condition];
  }

  get isHung(): boolean {
    return this.condition === directoryCondition.hung;
  }

  /** A directory that is hung because of an fsync or a read may still complete writes. */
  get areWritesHung(): boolean {
    return this.words[word.areWritesHung] === 1;
  }

  /** The free space has fallen to the reserve. */
  get isFull(): boolean {
    if (this.lacksSpace) return true;
    const isAtReserve = this.words[word.isFull] === 1 || this.availablePages <= 0 || !this.hasInodes(0);
    return this.words[word.reservePages] > 0 && isAtReserve;
  }

  /** An operation waits for space, whatever was measured. */
  get lacksSpace(): boolean {
    return this.words[word.noSpaceChecks] > 0;
  }

  /** The node shuts down, so operations no longer wait for space. */
  get isClosing(): boolean {
    return this.words[word.isClosing] === 1;
  }

  /** For the controller. Internal topics stay on a full directory, so one that is about to reject them counts as hung. */
  get reportedCondition(): number {
    const isExhausted =
      this.condition === directoryCondition.full && !this.fits(this.reserveBytes / 32, reserveShares.coordinators);
    return isExhausted ? directoryCondition.hung : this.condition;
  }

  /** 0 if there is no reserve, or the free space has not been measured. */
  get reserveBytes(): number {
    return this.words[word.reservePages] * pageBytes;
  }

  /** Whether `bytes` fit when they may use `reserveShare` of the reserve. The rest is for the broker's own records. */
  fits(bytes: number, reserveShare: number = reserveShares.replication): boolean {
    const { reserveBytes } = this;
    if (this.lacksSpace) return false;
    if (reserveBytes === 0) return true;
    return bytes <= this.availablePages * pageBytes + reserveBytes * reserveShare && this.hasInodes(reserveShare);
  }

  /** Deducts the space for a file of `sizeBytes` that is about to grow by `bytes`. */
  take(sizeBytes: number, bytes: number): void {
    const pages = Math.ceil((sizeBytes + bytes) / pageBytes) - Math.ceil(sizeBytes / pageBytes);
    if (pages > 0) Atomics.add(this.words, word.takenPages, pages);
    if (sizeBytes === 0) Atomics.add(this.words, word.takenInodes, inodesPerSegment);
  }

  /**
   * Like `take`, for work that is retried, such as compaction. It stops short of the reserve unless the directory is
   * already full. Otherwise, every oversized attempt would cause rejected produces and leader changes.
   */
  tryTake(sizeBytes: number, bytes: number): boolean {
    if (!this.fits(bytes, this.isFull ? reserveShares.replication : -1 / 16)) return false;
    this.take(sizeBytes, bytes);
    return true;
  }

  /** Only the monitor calls this. The returned function stores the measurement, less any appends since it began. */
  beginMeasurement(): (usableBytes: number, reserveBytes: number, isFull: boolean, inodes?: InodeBudget) => void {
    const takenPages = Atomics.load(this.words, word.takenPages);
    const takenInodes = Atomics.load(this.words, word.takenInodes);
    return (usableBytes, reserveBytes, isFull, { usable, reserve } = { usable: 0, reserve: 0 }) => {
      Atomics.store(this.words, word.limitInodes, takenInodes + Math.min(maxPages, usable - reserve));
      Atomics.store(this.words, word.reserveInodes, reserve);
      Atomics.store(this.words, word.limitPages, takenPages + pagesOf(usableBytes - reserveBytes));
      Atomics.store(this.words, word.reservePages, pagesOf(reserveBytes));
      Atomics.store(this.words, word.isFull, Number(isFull));
    };
  }

  /** Only the monitor calls this. */
  setCondition(condition: number): void {
    Atomics.store(this.words, word.condition, condition);
  }

  /** Only the monitor calls this. */
  setWritesHung(areHung: boolean): void {
    Atomics.store(this.words, word.areWritesHung, Number(areHung));
  }

  noteNoSpace(): void {
    Atomics.store(this.words, word.noSpaceChecks, 2);
  }

  /** Another thread that still waits notes that again at its next attempt. */
  noteSpace(): void {
    Atomics.store(this.words, word.noSpaceChecks, 0);
  }

  /** Only the monitor calls this, at each check, in case the thread that waited has died. */
  ageNoSpace(): void {
    const checks = this.words[word.noSpaceChecks];
    if (checks > 0) Atomics.compareExchange(this.words, word.noSpaceChecks, checks, checks - 1);
  }

  setClosing(): void {
    Atomics.store(this.words, word.isClosing, 1);
  }

  private hasInodes(reserveShare: number): boolean {
    const reserve = this.words[word.reserveInodes];
    return (
      reserve === 0 || ((this.words[word.limitInodes] - this.words[word.takenInodes]) | 0) + reserve * reserveShare > 0
    );
  }

  private get availablePages(): number {
    return (this.words[word.limitPages] - this.words[word.takenPages]) | 0;
  }
}

function pagesOf(bytes: number): number {
  return Math.max(-maxPages, Math.min(maxPages, Math.ceil(bytes / pageBytes)));
}
