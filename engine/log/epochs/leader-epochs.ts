import { type EpochStart, formatEpochs, parseEpochs } from './epoch-checkpoint.ts';

export interface EpochEndOffset {
  /** The largest known epoch at or below the one asked for, or -1. */
  readonly epoch: number;
  /** First offset after that epoch's records, or -1. */
  readonly endOffset: number;
}

const undefinedEpochEnd: EpochEndOffset = { epoch: -1, endOffset: -1 };

/** The offsets at which leader epochs begin: the contents of `leader-epoch-checkpoint` (KIP-101, KIP-279). */
export class LeaderEpochs {
  #entries: EpochStart[] = [];
  /** Copies of the last entry's fields, which every append and fetch reads. */
  #latestEpoch = -1;
  #latestStartOffset = 0;
  /** Something changed since the file was last written. */
  isDirty = false;
  /** How many entries the file has, if it has exactly the first ones; otherwise -1. */
  #storedCount = -1;

  /** The newest epoch, or -1 if there is none. */
  get latestEpoch(): number {
    return this.#latestEpoch;
  }

  entries(): readonly EpochStart[] {
    return this.#entries;
  }

  /**
   * Notes that `epoch` begins at `startOffset`, and drops entries that contradict this. Negative epochs are ignored.
   */
  assign(epoch: number, startOffset: number): void {
    if (epoch < 0 || epoch === this.latestEpoch) return;
    let keep = this.#entries.length;
    while (keep > 0 && (this.#entries[keep - 1].epoch >= epoch || this.#entries[keep - 1].startOffset >= startOffset)) {
      keep--;
    }
    this.#entries.length = keep;
    this.#entries.push({ epoch, startOffset });
    this.#changed(keep >= this.#storedCount);
  }

  /**
   * Whether a log that ends at `endOffset` needs the file to be written. Loading drops an epoch without records, so an
   * election alone changes nothing on disk.
   */
  needsWrite(endOffset: number): boolean {
    return (
      this.isDirty && (this.#storedCount <= 0 || (this.#entries[this.#storedCount]?.startOffset ?? -1) < endOffset)
    );
  }

  /** `earlier` must end before the first entry, or within that entry's epoch. */
  prepend(earlier: readonly EpochStart[]): void {
    const own = this.#entries;
    this.#entries = [...earlier];
    this.#changed();
    for (const { epoch, startOffset } of own) this.assign(epoch, startOffset);
  }

  /** End of the largest epoch at or below `epoch`, as in OffsetForLeaderEpoch. */
  endOffsetFor(epoch: number, logEndOffset: number): EpochEndOffset {
    if (epoch < 0 || this.#entries.length === 0) return undefinedEpochEnd;
    if (epoch === this.latestEpoch) return { epoch, endOffset: logEndOffset };
    const above = this.#entries.findIndex((entry) => entry.epoch > epoch);
    if (above < 0) return undefinedEpochEnd;
    const endOffset = this.#entries[above].startOffset;
    return { epoch: above === 0 ? epoch : this.#entries[above - 1].epoch, endOffset };
  }

  /** Epoch of the record at `offset`, or -1 if it is not known. */
  epochForOffset(offset: number): number {
    if (offset >= this.#latestStartOffset) return this.#latestEpoch;
    for (let i = this.#entries.length - 1; i >= 0; i--) {
      if (this.#entries[i].startOffset <= offset) return this.#entries[i].epoch;
    }
    return -1;
  }

  /** Drops the epochs that begin at or after `endOffset`. */
  truncateFromEnd(endOffset: number): void {
    let keep = this.#entries.length;
    while (keep > 0 && this.#entries[keep - 1].startOffset >= endOffset) keep--;
    if (keep === this.#entries.length) return;
    this.#entries.length = keep;
    this.#changed();
  }

  /** Drops the epochs that ended before `startOffset`; the epoch that contains it begins there from now on. */
  truncateFromStart(startOffset: number): void {
    let first = this.#entries.length;
    for (let i = 0; i < this.#entries.length; i++) {
      if (this.#entries[i].startOffset > startOffset) {
        first = i;
        break;
      }
    }
    if (first === 0) return;
    const holder = this.#entries[first - 1];
    if (first === 1 && holder.startOffset === startOffset) return;
    this.#entries = [{ epoch: holder.epoch, startOffset }, ...this.#entries.slice(first)];
    this.#changed();
  }

  clear(): void {
    if (this.#entries.length === 0) return;
    this.#entries = [];
    this.#changed();
  }

  replaceWith(entries: readonly EpochStart[], isDirty: boolean): void {
    this.#entries = [...entries];
    this.#changed();
    this.setDirty(isDirty);
  }

  setDirty(isDirty: boolean): void {
    this.isDirty = isDirty;
    this.#storedCount = isDirty ? -1 : this.#entries.length;
  }

  #changed(keepsStored = false): void {
    if (!keepsStored) this.#storedCount = -1;
    const last = this.#entries.at(-1);
    this.#latestEpoch = last?.epoch ?? -1;
    this.#latestStartOffset = last?.startOffset ?? 0;
    this.isDirty = true;
  }

  toFile(): Uint8Array {
    return formatEpochs(this.#entries);
  }

  /** Returns null if the file is malformed, or its epochs are out of order. */
  static fromFile(bytes: Uint8Array): LeaderEpochs | null {
    const entries = parseEpochs(bytes);
    if (entries === null) return null;
    for (let i = 1; i < entries.length; i++) {
      if (entries[i].epoch <= entries[i - 1].epoch || entries[i].startOffset < entries[i - 1].startOffset) return null;
    }
    const epochs = new LeaderEpochs();
    epochs.replaceWith(entries, false);
    return epochs;
  }
}
