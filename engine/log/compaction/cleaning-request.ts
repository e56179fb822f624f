import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import type { ProducerKey } from '../producers/producer-key.ts';

/** A sealed segment that is to be cleaned. */
export interface SourceSegment {
  readonly baseOffset: number;
  /** Base offset of the segment after it. */
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** Records are missing if its batches end before this offset. */
  readonly requiredEndOffset?: number;
}

/** Identifies the batch to retain for an active producer: the one at its last offset, or the marker with its epoch. */
export interface LastRecord {
  /** -1: the producer has appended nothing in its epoch. */
  readonly lastOffset: number;
  readonly epoch: number;
}

/** The node's log cleaner settings. */
export interface CleaningSettings {
  /** The memory for the offset map. */
  readonly mapBytes: number;
  readonly loadFactor: number;
  /** The initial size of the read buffer. */
  readonly readBytes: number;
  /** The limit for reading and writing together. */
  readonly bytesPerSecond: number;
  /** 4 random words. */
  readonly hashKey: Uint32Array;
  /** Tombstones and markers from this offset on are kept for a replica that is copying the log. */
  readonly retainedOffset?: number;
}

/** The cleaning of one log, as plain data for another thread. */
export interface CleaningRequest extends CleaningSettings {
  /** The partition's directory in its log directory. */
  readonly directory: string;
  /** From the log's first segment up to the first that may not be cleaned. */
  readonly segments: readonly SourceSegment[];
  /** Records below this offset were cleaned before. */
  readonly firstDirtyOffset: number;
  /** The wall-clock time against which tombstones expire. */
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  /** Tombstones and markers from this offset on are kept even after their delete horizon. */
  readonly purgeLimitOffset: number;
  /** The offsets at which leader epochs begin. */
  readonly epochStartOffsets: ReadonlySet<number>;
  readonly segmentBytes: number;
  readonly segmentIndexBytes: number;
  readonly indexIntervalBytes: number;
  readonly aborted: readonly AbortedTransaction[];
  readonly lastRecords: ReadonlyMap<ProducerKey, LastRecord>;
}

/** A segment whose `.cleaned` files are durable, ready to replace its source segments. */
export interface CleanedSegment {
  readonly baseOffset: number;
  /** Base offsets of the segments that it replaces, ascending; the first is its own. */
  readonly sources: readonly number[];
  readonly sizeBytes: number;
  /** The offset after its last batch. */
  readonly endOffset: number;
  readonly maxTimestampMs: number;
  readonly offsetOfMaxTimestamp: number;
  readonly hasAborts: boolean;
}

/** What compaction has relied on for a segment, and what it has purged from it. */
export interface CompactedSegment extends CleanedSegment {
  /** The offset after the records whose keys were mapped. */
  readonly mappedOffset: number;
  /** Some of those records are in a transaction whose marker lies beyond them. */
  readonly hasOpenTransaction: boolean;
  /** The offsets after the last purged tombstone and marker; 0 if there is none. */
  readonly purgedTombstoneOffset: number;
  readonly purgedMarkerOffset: number;
}

/** The outcome of a swap: it succeeded, the source segments no longer exist, or the cleaning must stop. */
export type ReplaceVerdict = 'replaced' | 'gone' | 'stop';

export interface CleaningReport {
  /** `unreadable`: a bad sector or transaction index. `failed`: another disk or thread error. Also see CleaningError. */
  readonly status: 'cleaned' | 'stopped' | 'corrupt' | 'too-large' | 'unreadable' | 'failed';
  /** What went wrong. */
  readonly detail: string;
  /** Everything below is clean now; -1 unless `cleaned`. */
  readonly cleanedOffset: number;
  readonly bytesRead: number;
  readonly bytesWritten: number;
}

/** Runs cleanings outside the thread that owns the log. */
export interface CleaningJobs {
  /**
   * Begins a cleaning in the log directory `root`. `replace` is called for each cleaned segment, and the next one
   * begins when it has returned its verdict. `done` is called once, at the end.
   */
  clean(
    root: string,
    request: CleaningRequest,
    replace: (cleaned: CompactedSegment, respond: (verdict: ReplaceVerdict) => void) => void,
    done: (report: CleaningReport) => void,
  ): CleaningJob;
}

export interface CleaningJob {
  /** Asks the cleaning to end soon; `done` is called when it has. */
  stop(): void;
}
