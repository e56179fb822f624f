import type { SeededRandom } from '../../support/samples/seeded-random.ts';

export interface CaseOutcome {
  /** Whether the input was decoded successfully. */
  readonly decoded: boolean;
}

/** The state of one round, created afresh each time. The same seed and round number produce the same cases. */
export interface FuzzRound {
  /** Throws FuzzFailure, or whatever the code under test threw. */
  run(random: SeededRandom): CaseOutcome | Promise<CaseOutcome>;
  /** Runs the checks that are only possible at the end of a round. */
  end?(): void | Promise<void>;
  /** Releases the round's memory, even after a failure. */
  close?(): void;
}

export interface FuzzTarget {
  readonly name: string;
  /** The target's relative share of the cases. */
  readonly weight: number;
  readonly casesPerRound: number;
  begin(random: SeededRandom): FuzzRound | Promise<FuzzRound>;
}

/** Signals behaviour that no input should be able to cause. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
}

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
}
