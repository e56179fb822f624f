/** Shared code for crash scenarios. Each is recorded once, and then checked in every possible crash state. */

import { SeededRandom } from '../../support/samples/seeded-random.ts';
import {
  type CrashOptions,
  type CrashState,
  crashStates,
  kills,
  type Recorded,
} from '../../support/worlds/recording-disk.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';
import type { StoreImage } from '../../support/worlds/simulated-store.ts';

export interface RecordedWorkload<M> {
  readonly start: StoreImage;
  readonly recorded: readonly Recorded<M>[];
  /** Recovers from a crash state, and throws if any durability guarantee is violated. */
  check(state: CrashState<M>): Promise<void>;
  /**
   * Restarts on the disk of a killed process, and flushes everything that it finds. Returns the guarantees that hold
   * from then on.
   */
  restart(disk: SimulatedDisk, marks: readonly M[]): Promise<M>;
}

/** Records a crash scenario from a seed. */
export type CrashWorkload<M> = (seed: number) => Promise<RecordedWorkload<M>>;

export interface ExplorationResult {
  readonly states: number;
  /** The number of crash states in which the process was killed, restarted, and then lost power. */
  readonly killed: number;
  readonly steps: number;
  /** The maximum number of changes that a crash could have lost at one step. */
  readonly maxPending: number;
}

/** A sample of states spread over the steps. */
export const sampled = { maxDropped: 3, dropsPerStep: 2, everyNthStep: 4 } as const;
/** Covers every step and every subset of up to three changes, sampling randomly where there are too many. */
export const exhaustive = { maxDropped: 3, dropsPerStep: 60, allSubsetsUpTo: 12 } as const;

export async function explore<M>(
  name: string,
  life: CrashWorkload<M>,
  seed: number,
  choices: Omit<CrashOptions, 'random'>,
): Promise<ExplorationResult> {
  const { start, recorded, check, restart } = await life(seed);
  const random = new SeededRandom(seed);
  let states = 0;
  let maxPending = 0;
  for (const state of crashStates(start, recorded, { ...choices, random })) {
    states++;
    maxPending = Math.max(maxPending, state.pendingChanges);
    try {
      await check(state);
    } catch (error) {
      throw new Error(`${name}, MILLRACE_SEED=${seed}, state ${states}: ${state.description}`, { cause: error });
    }
  }
  let killed = 0;
  for (const { store, marks, description } of kills(start, recorded, choices.everyNthStep ?? 1)) {
    killed++;
    const disk = new SimulatedDisk({ store });
    const inOneLine = `${name}, MILLRACE_SEED=${seed}, ${description}, started again, then nothing unsynced kept`;
    try {
      const mark = await restart(disk, marks);
      const image = store.crashed({ survives: () => false });
      await check({ image, marks: [mark], pendingChanges: 0, description });
    } catch (error) {
      throw new Error(inOneLine, { cause: error });
    }
  }
  const steps = recorded.filter((entry) => entry.kind !== 'mark').length;
  return { states, killed, steps, maxPending };
}
