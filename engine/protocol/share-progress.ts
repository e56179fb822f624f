import * as v from 'valibot';
import * as shape from '../base/json-shapes.ts';

/** The state of a share partition's in-flight records, which only its leader knows. */
export interface ShareProgress {
  readonly startOffset: number;
  /** The first offset that has never been delivered. */
  readonly endOffset: number;
  readonly lockedCount: number;
  /** Records below `endOffset` that the next fetch can get. */
  readonly waitingCount: number;
  /** Records waiting out the backoff before their redelivery. */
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

export const shareProgressShape = shape.fields<ShareProgress>({
  startOffset: shape.finite,
  endOffset: shape.finite,
  lockedCount: shape.finite,
  waitingCount: shape.finite,
  pausedCount: shape.finite,
  deadLetterCount: shape.finite,
  doneCount: shape.finite,
  deliveries: v.array(shape.finite),
  members: v.array(shape.fields<ShareProgress['members'][number]>({ memberId: v.string(), lockedCount: shape.finite })),
  deadLetterProblem: v.nullable(v.string()),
});
