import type { SeededRandom } from '../../support/samples/seeded-random.ts';

/** What became of one case. */
export interface CaseOutcome {
  /** The bytes were read as what they claim to be. */
  readonly decoded: boolean;
}

/** One world, recreated for every round: the same seed and number of a round give the same cases in it. */
export interface FuzzRound {
  /** Throws FuzzFailure, or whatever the code under test threw. */
  run(random: SeededRandom): CaseOutcome | Promise<CaseOutcome>;
  /** Looks at what only the end of a round shows. */
  end?(): void | Promise<void>;
  /** Lets its memory go, also after a failure. */
  close?(): void;
}

export interface FuzzTarget {
  readonly name: string;
  /** Its part of all cases. */
  readonly weight: number;
  readonly casesPerRound: number;
  begin(random: SeededRandom): FuzzRound | Promise<FuzzRound>;
}

/** Something happened that no input may bring about. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
}

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
}
