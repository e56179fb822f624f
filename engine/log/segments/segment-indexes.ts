import type { PlainData } from '../common/plain-data.ts';
import { fileSuffix } from '../files/file-names.ts';
import type { EntryTable, TableData } from '../indexes/entry-table.ts';
import { OffsetIndex } from '../indexes/offset-index.ts';
import { TimeIndex } from '../indexes/time-index.ts';
import { TransactionIndex } from '../indexes/transaction-index.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';

/** The three indexes of a segment. */
export interface SegmentIndexes {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
  readonly transactions: TransactionIndex;
}

const indexNames = ['offsets', 'times', 'transactions'] as const;

export function emptyIndexes(baseOffset: number): SegmentIndexes {
  return {
    offsets: new OffsetIndex(baseOffset),
    times: new TimeIndex(baseOffset),
    transactions: new TransactionIndex(),
  };
}

export type NamedTable = readonly [suffix: string, table: EntryTable];

/** The offset and time index, which every segment has, and which can be rebuilt from its batches. */
export function sparseTables({ offsets, times }: SegmentIndexes): NamedTable[] {
  return [
    [fileSuffix.offsetIndex, offsets.table],
    [fileSuffix.timeIndex, times.table],
  ];
}

/** Whether there are entries that are not in the files yet. */
export function hasTail(indexes: SegmentIndexes): boolean {
  return indexNames.some((name) => indexes[name].table.persistedCount < indexes[name].table.count);
}

/** `tables` is null if the indexes are to be loaded from disk on demand. */
export type IndexStateData = Omit<PlainData<IndexState>, 'loaded' | 'abortCount'> & {
  readonly tables: readonly TableData[] | null;
};

/** A segment's indexes while they are in memory, and what is known about their files also while they are not. */
export class IndexState {
  /** The active segment always has them, and sealed ones load them when needed. */
  loaded: SegmentIndexes | null = null;
  bytesSinceEntry = 0;
  /** False if the segment certainly has no aborted transaction. */
  mayHaveAborts = false;
  /** The transaction index may lack entries, so it is not used until a verification has compared it with the markers. */
  mayLackAborts = false;
  /** Entries were written while the segment was active, and are not durable yet. */
  hasUnflushedEntries = false;
  /** How many entries the transaction index must have while it is not loaded. */
  storedAbortCount = 0;

  /** An incomplete index does not lower it, or the manifest would forget that entries are missing. */
  get abortCount(): number {
    const count = this.loaded?.transactions.table.count ?? this.storedAbortCount;
    return this.mayLackAborts ? Math.max(count, this.storedAbortCount) : count;
  }

  /** The indexes are in files, which are read when they are needed. `abortCount` is null without a transaction index. */
  found(abortCount: number | null): void {
    this.loaded = null;
    this.mayHaveAborts = abortCount !== null;
    this.storedAbortCount = abortCount ?? 0;
  }

  /** Begins with empty indexes, to which every batch and every abort is then added. */
  begin(baseOffset: number): SegmentIndexes {
    this.bytesSinceEntry = 0;
    this.confirmAborts(0);
    this.loaded = emptyIndexes(baseOffset);
    return this.loaded;
  }

  /** What is left of a truncated segment takes over its indexes. */
  continueFrom(truncated: PlainData<IndexState>): void {
    Object.assign(this, truncated);
  }

  load(indexes: SegmentIndexes): void {
    this.loaded = indexes;
  }

  unload(): void {
    this.storedAbortCount = this.abortCount;
    this.loaded = null;
  }

  /** The next batch begins this many bytes after the last entry of the offset index. */
  resumeAfter(bytesSinceEntry: number): void {
    this.bytesSinceEntry = bytesSinceEntry;
  }

  /** Counts a batch, and returns whether it gets an entry in the offset index. */
  countBatch(sizeBytes: number, indexIntervalBytes: number): boolean {
    const isDue = this.bytesSinceEntry > indexIntervalBytes;
    this.bytesSinceEntry = (isDue ? 0 : this.bytesSinceEntry) + sizeBytes;
    return isDue;
  }

  /** Adds the transaction that a staged marker aborts. */
  addAbort(transaction: AbortedTransaction): void {
    this.loaded!.transactions.append(transaction);
    this.mayHaveAborts = true;
  }

  /** Adds a transaction that a replay has found, unless the loaded index has it already. */
  restoreAbort(transaction: AbortedTransaction): void {
    this.loaded!.transactions.appendNewer(transaction);
    this.mayHaveAborts = true;
  }

  doubtAborts(): void {
    this.mayHaveAborts = this.mayLackAborts = true;
  }

  /** The transaction index is known to be complete. Without aborts, readers need not expect its file. */
  confirmAborts(abortCount: number): void {
    this.mayHaveAborts = abortCount > 0;
    this.mayLackAborts = false;
    this.storedAbortCount = abortCount;
  }

  /** A write of the index files begins. A durable one also covers the earlier ones. */
  noteWrite(isDurable: boolean): void {
    this.hasUnflushedEntries = !isDurable;
  }

  /** Leaves out the entries if the files have them all, unless they `areNeeded` at once. */
  export(areNeeded: boolean): IndexStateData {
    const { loaded, ...fields } = this;
    const hasTables = loaded !== null && (areNeeded || hasTail(loaded));
    return {
      ...fields,
      storedAbortCount: this.abortCount,
      tables: hasTables ? indexNames.map((name) => loaded[name].table.export()) : null,
    };
  }

  import(baseOffset: number, { tables, ...fields }: IndexStateData): void {
    if (tables !== null) {
      const loaded = this.begin(baseOffset);
      for (const [at, name] of indexNames.entries()) loaded[name].table.import(tables[at]);
    }
    Object.assign(this, fields);
  }
}
