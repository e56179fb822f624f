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
 */
const word = { condition: 0, isFull: 1, takenPages: 2, limitPages: 3, reservePages: 4, areWritesHung: 5 } as const;
/** The header has its own cache line, and so do each thread's cells. */
const strideWords = 16;
const pageBytes = 4096;
const maxPages = 2 ** 30;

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
    return this.words[word.reservePages] > 0 && (this.words[word.isFull] === 1 || this.availablePages <= 0);
  }

  /** 0 if there is no reserve, or the free space has not been measured. */
  get reserveBytes(): number {
    return this.words[word.reservePages] * pageBytes;
  }

  /** Whether `bytes` fit when they may use `reserveShare` of the reserve. The rest is for the broker's own records. */
  fits(bytes: number, reserveShare = 1 / 2): boolean {
    const { reserveBytes } = this;
    return reserveBytes === 0 || bytes <= this.availablePages * pageBytes + reserveBytes * reserveShare;
  }

  /** Deducts the space for a file of `sizeBytes` that is about to grow by `bytes`. */
  take(sizeBytes: number, bytes: number): void {
    const pages = Math.ceil((sizeBytes + bytes) / pageBytes) - Math.ceil(sizeBytes / pageBytes);
    if (pages > 0) Atomics.add(this.words, word.takenPages, pages);
  }

  /**
   * Like `take`, for work that is retried, such as compaction. It stops short of the reserve unless the directory is
   * already full. Otherwise, every oversized attempt would cause rejected produces and leader changes.
   */
  tryTake(sizeBytes: number, bytes: number): boolean {
    if (!this.fits(bytes, this.isFull ? 1 / 2 : -1 / 16)) return false;
    this.take(sizeBytes, bytes);
    return true;
  }

  /** Only the monitor calls this. The returned function stores the measurement, less any appends since it began. */
  beginMeasurement(): (usableBytes: number, reserveBytes: number, isFull: boolean) => void {
    const takenPages = Atomics.load(this.words, word.takenPages);
    return (usableBytes, reserveBytes, isFull) => {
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

  private get availablePages(): number {
    return (this.words[word.limitPages] - this.words[word.takenPages]) | 0;
  }
}

function pagesOf(bytes: number): number {
  return Math.max(-maxPages, Math.min(maxPages, Math.ceil(bytes / pageBytes)));
}
