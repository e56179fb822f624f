import { type CorruptRange, CorruptRanges } from '../segments/corrupt-ranges.ts';
import type { Segment } from '../segments/segment.ts';

/** A cleaning of the log, for operations that must not run concurrently with one. */
export interface ActiveCleaning {
  /** Asks the cleaning to end soon. */
  stop(): void;
  /** Callbacks for the end of the cleaning. */
  readonly whenEnded: (() => void)[];
}

/** A retention run, which appends may have to wait for. */
export interface ActiveRetention {
  /** The log end offset when retention was requested. */
  readonly fromOffset: number;
  /** Callbacks for the end of retention. */
  readonly whenEnded: (() => void)[];
}

/** The work that removes or replaces a log's segments while appends continue: cleaning, retention and repair. */
export class Maintenance {
  cleaning: ActiveCleaning | null = null;
  /** The number of operations that have paused cleaning, apart from repairs. */
  pauseCount = 0;
  repairCount = 0;
  /** Null unless a verification has found corruption. */
  corruption: CorruptRanges | null = null;
  /** The retention run that is queued or in progress. */
  retention: ActiveRetention | null = null;
  /** Why retention last deleted segments. */
  deletionReason = '';

  get isCleaningPaused(): boolean {
    return this.pauseCount + this.repairCount > 0;
  }

  beginCleaning(cleaning: ActiveCleaning): void {
    this.cleaning = cleaning;
  }

  endCleaning(): void {
    const { whenEnded } = this.cleaning!;
    this.cleaning = null;
    for (const run of whenEnded) run();
  }

  /** Keeps cleanings away until `resumeCleaning`. Calls `paused` when the one in progress, if any, has stopped. */
  pauseCleaning(paused = () => {}): void {
    this.pauseCount++;
    if (this.cleaning === null) paused();
    else {
      this.cleaning.whenEnded.push(paused);
      this.cleaning.stop();
    }
  }

  resumeCleaning(): void {
    this.pauseCount--;
  }

  async repair<T>(work: () => Promise<T>): Promise<T> {
    this.repairCount++;
    try {
      return await work();
    } finally {
      this.repairCount--;
      if (this.corruption?.isEmpty === true) this.corruption = null;
    }
  }

  quarantine(segment: Segment, ranges: readonly CorruptRange[]): void {
    this.corruption ??= new CorruptRanges();
    this.corruption.set(segment, ranges);
  }

  /** Returns the function that ends the run. Appends wait only for the earliest of several runs. */
  beginRetention(fromOffset: number): () => void {
    const retention: ActiveRetention = { fromOffset, whenEnded: [] };
    this.retention ??= retention;
    return () => {
      if (this.retention === retention) this.retention = null;
      for (const resume of retention.whenEnded) resume();
    };
  }

  noteDeletion(reason: string): void {
    this.deletionReason = reason;
  }
}
