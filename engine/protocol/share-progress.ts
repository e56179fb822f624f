import { JsonField } from './own-fields.ts';

/** What only the leader of a share partition knows: the records that are on their way. */
export interface ShareProgress {
  readonly startOffset: number;
  /** The first offset that was never handed out. */
  readonly endOffset: number;
  readonly lockedCount: number;
  /** Records below `endOffset` that the next fetch can get. */
  readonly waitingCount: number;
  /** Records in the pause before their next delivery. */
  readonly pausedCount: number;
  /** Records on their way to the dead-letter topic. */
  readonly deadLetterCount: number;
  /** Finished records above `startOffset`. */
  readonly doneCount: number;
  /** At index n: the number of unfinished records that were delivered n times. */
  readonly deliveries: readonly number[];
  readonly members: readonly { readonly memberId: string; readonly lockedCount: number }[];
  /** Why dead letters cannot be written at the moment. */
  readonly deadLetterProblem: string | null;
}

/**
 * A tagged field of ShareAcknowledge that only Millrace knows. The request asks with an empty field and needs no
 * session; each partition of the response has the answer. Other brokers refuse the request for its empty member id.
 * A partition has no field if no member uses it, so nothing is locked.
 */
export const progressField = new JsonField<ShareProgress>(0x4d53);
