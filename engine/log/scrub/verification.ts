/** The input and the result of a segment's verification, as plain data, because another thread performs it. */

import type { EpochStart } from '../epochs/epoch-checkpoint.ts';
import type { AbortedTransaction } from '../producers/aborted-transaction.ts';
import type { ProducerKey } from '../producers/producer-key.ts';
import type { CorruptRange, OffsetSpan } from '../segments/corrupt-ranges.ts';

export interface ScrubbedSegment {
  /** The log directory, and the partition's directory in it. */
  readonly root: string;
  readonly directory: string;
  readonly baseOffset: number;
  /** The base offset of the next segment, or the log end offset. */
  readonly nextOffset: number;
  readonly sizeBytes: number;
  readonly logStartOffset: number;
  /** The leader epochs that overlap the segment. */
  readonly epochs: readonly EpochStart[];
  /** The segment is sealed, and its index files are complete. */
  readonly isFlushed: boolean;
  readonly isCompacted: boolean;
  /** The log's own cleaner has made no gaps from this offset on. */
  readonly cleanedOffset: number;
  /** Records are missing if its batches end before this offset. */
  readonly requiredEndOffset: number;
}

/** An intact batch whose header disagrees with the offset index or the leader epoch history. Either may be wrong. */
export interface DisputedHeader {
  readonly field: 'baseOffset' | 'leaderEpoch';
  readonly positionBytes: number;
  readonly crc: number;
  /** The values according to the index and the history. */
  readonly baseOffset: number;
  readonly leaderEpoch: number;
}

/** Transaction state carried over from the log's earlier segments. */
export interface TransactionHistory {
  /** The first offset of each open transaction, in ascending order. */
  readonly open: Map<ProducerKey, number>;
  readonly lastMarkers: Map<ProducerKey, number>;
}

export interface VerificationRequest {
  readonly segment: ScrubbedSegment;
  /** Null if the earlier segments were not read. The transaction index is then not verified. */
  readonly transactions: TransactionHistory | null;
  /** 0 means no limit. */
  readonly bytesPerSecond: number;
  /** Reads through the page cache, as fetches do, instead of directly from disk. */
  readonly usesPageCache: boolean;
  /** Shared memory: the verification fails soon after this word becomes 1. */
  readonly cancelled?: Int32Array;
}

export interface SegmentFindings {
  readonly corrupt: readonly CorruptRange[];
  /** The largest gaps that nothing here explains or shows to be damage. They have no bytes. */
  readonly gaps: readonly CorruptRange[];
  /** The offsets of intact batches in the last corrupt range that reach into the next segment; null if there are none. */
  readonly overlap: OffsetSpan | null;
  /** The position and offset of the offset index's last entry; null if it has none. */
  readonly lastIndexed: { readonly positionBytes: number; readonly offset: number } | null;
  readonly disputed: readonly DisputedHeader[];
  readonly hasCorruptIndex: boolean;
  /** The correct entries of the transaction index, if its file is wrong. */
  readonly aborted: readonly AbortedTransaction[] | null;
  readonly hasTransactions: boolean;
  readonly hasAbortMarkers: boolean;
  /** For the next segment. */
  readonly transactions: TransactionHistory | null;
}

export type VerifySegment = (request: VerificationRequest) => Promise<SegmentFindings>;

export function isHealthy({ corrupt, disputed, hasCorruptIndex }: SegmentFindings): boolean {
  return corrupt.length === 0 && disputed.length === 0 && !hasCorruptIndex;
}

export function noTransactions(): TransactionHistory {
  return { open: new Map(), lastMarkers: new Map() };
}
