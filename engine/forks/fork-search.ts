/**
 * Replication assumes that equal offsets and leader epochs imply equal records. Controllers that were restored or
 * emptied use epochs again, so that two logs can *fork*: they have different records at one offset and epoch. The
 * metadata log and partitions both find forks with this search (docs/internals/recovery.md).
 */
import { assert } from '../base/assert.ts';
import type { LeaderEpoch } from '../base/brands.ts';

/** What tells a batch apart from another one at its offset. */
export interface BatchIdentity {
  readonly epoch: LeaderEpoch;
  readonly crc: number;
}

/** What the peer has at the offset of a local batch. */
export type BatchMatch =
  | 'same'
  /** Another batch of the same epoch. */
  | 'forked'
  | 'earlier-epoch'
  /** The peer's log has ended, or is in a later epoch. */
  | 'absent'
  /** One of the two batches is deleted, compacted or unreadable. */
  | 'unknown';

/** A local batch. One leader writes all batches of an epoch, so a few of them stand for the others. */
export interface EpochSample {
  readonly epoch: LeaderEpoch;
  readonly isFirstOfEpoch: boolean;
}

/** The search gives up after this many samples that cannot be compared. */
const maxUnknownCount = 32;

/** Both batches must be intact, and as their leaders wrote them. */
export function compareBatches(ours: BatchIdentity, theirs: BatchIdentity): BatchMatch {
  if (theirs.epoch === ours.epoch) return theirs.crc === ours.crc ? 'same' : 'forked';
  // No checksum covers the epoch, so it may be corrupt.
  if (theirs.crc === ours.crc) return 'unknown';
  return theirs.epoch < ours.epoch ? 'earlier-epoch' : 'absent';
}

/**
 * Goes back through the samples until the peer has one of them. The two logs share that epoch and everything before it,
 * so that the usual truncation by leader epochs (KIP-101) is right again once the later epochs are removed.
 */
export class ForkSearch<S extends EpochSample> {
  /** The local records of this epoch and of all later ones are not the peer's. */
  unsharedEpoch: LeaderEpoch | undefined;
  /** A fork is proven. Otherwise the unshared epochs may be those of leaders that committed nothing. */
  isFork = false;
  private remaining: S[];
  private unknownCount = 0;

  /** @param samples in the order of the log. */
  constructor(samples: readonly S[]) {
    this.remaining = [...samples];
  }

  /** The sample to compare; undefined when the search has ended. */
  get next(): S | undefined {
    return this.remaining.at(-1);
  }

  /** Makes this the next sample. It must follow the remaining ones in the log. */
  insert(sample: S): void {
    this.remaining.push(sample);
  }

  record(match: BatchMatch): void {
    const sample = this.remaining.pop();
    assert(sample !== undefined, 'a fork search that has ended takes no result');
    if (match === 'forked') this.isFork = true;
    if (match === 'same' || (match === 'unknown' && ++this.unknownCount === maxUnknownCount)) this.remaining = [];
    else if (match === 'absent' ? sample.isFirstOfEpoch : match !== 'unknown') this.unsharedEpoch = sample.epoch;
  }
}
