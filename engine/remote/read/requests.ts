/** The shards' requests to the remote thread for tiered records. */

import type { EpochStart } from '../../log/epochs/epoch-checkpoint.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import type { OffsetAndTimestamp } from '../../log/read/offset-lookup.ts';
import type { Service } from '../../threads/link.ts';
import type { Lineage } from '../lineage.ts';
import type { TieredPartition } from '../segment-metadata.ts';

/** The requesting replica. */
export interface RequestingLog extends TieredPartition, Lineage {
  readonly logStartOffset: number;
  readonly localLogStartOffset: number;
}

/** The extra bytes that a read fetches, for the batches between an index entry and the requested offset. */
export const searchBytes = 8 * 1024;

export interface TieredPageRequest {
  readonly log: RequestingLog;
  readonly offset: number;
  /** The exclusive upper bound on the offsets to read. */
  readonly bound: number;
  /** The first batch is read however large it is. */
  readonly maxBytes: number;
  /** How much the reader is expected to ask for after this page. */
  readonly aheadBytes: number;
  readonly readsCommitted: boolean;
  /** Shared memory for the page, which belongs to the remote thread until it responds. Otherwise the page is copied. */
  readonly into: Uint8Array | null;
}

/** All batches from the offset that was asked for up to `upTo`. Compaction may have left none. */
export interface ReadPage {
  readonly bytes: Uint8Array;
  readonly upTo: number;
  readonly hasDelayMarks: boolean;
  readonly aborted: readonly AbortedTransaction[];
  /** Markers in the local log from this offset on may abort more of the page; -1 if none can. */
  readonly markersFrom: number;
}

/**
 * - `absent`: the segment with this offset was deleted.
 * - `loading`: `__remote_log_metadata` is not read yet.
 * - `busy`: remote.log.reader.max.pending.tasks reads wait already, or the segment was just replaced.
 * - `throttled`: the fetch quota is used up.
 * - `failed`: the store has failed, its bytes are damaged, or no segment with this offset is listed.
 */
export interface ReadRejection {
  readonly error: 'absent' | 'loading' | 'busy' | 'throttled' | 'failed';
}

export interface TimeRequest {
  readonly log: RequestingLog;
  readonly timestampMs: number;
  /** Looks for the greatest timestamp, if that is at least `timestampMs`. */
  readonly isGreatest: boolean;
}

export interface BeginningRequest extends TieredPartition {
  /** A record of the leader's log, and its epoch. */
  readonly offset: number;
  readonly epoch: number;
}

/** The log's state at the end of the segment that contains the requested record. */
export interface TierBeginning {
  readonly localLogStartOffset: number;
  readonly epochs: readonly EpochStart[];
  readonly producerSnapshot: Uint8Array;
}

export const pageService: Service<TieredPageRequest, ReadPage | ReadRejection> = { name: 'read.page' };
/** Returns offset -1 if no record below the local log start offset matches the timestamp. */
export const timeService: Service<TimeRequest, OffsetAndTimestamp | ReadRejection> = { name: 'read.time' };
export const beginningService: Service<BeginningRequest, TierBeginning | ReadRejection> = { name: 'read.beginning' };
/** The highest offset in the tier; -1 if it has none. */
export const highestService: Service<RequestingLog, { readonly offset: number } | ReadRejection> = {
  name: 'read.highest',
};
/** Returns the maximum timestamp of the segment that contains an offset, without accessing the store. */
export const ageService: Service<
  { readonly log: RequestingLog; readonly offset: number },
  { readonly timestampMs: number } | ReadRejection
> = { name: 'read.age' };
