/**
 * The seeds and sizes of randomized tests. They follow the counter in tools/test/rotation.json, so each submission tries
 * new cases, and CI repeats exactly what its author ran. `MILLRACE_SEED` sets the first seed instead, and
 * `MILLRACE_SCALE` multiplies the numbers of seeds and rounds.
 */
import { readRotation, sliceCount, wholeNumberOf } from '#tools/test/rotation.ts';

const { counter } = readRotation();
const chosenSeed = wholeNumberOf(process.env, 'MILLRACE_SEED', 0);
const scale = wholeNumberOf(process.env, 'MILLRACE_SCALE', 1) ?? 1;
/** The runner sets this only for the files that are part of every run. */
const slice = wholeNumberOf(process.env, 'MILLRACE_SLICE', 0);

/** The seed of a test that draws all its cases from one generator. */
export const freshSeed = chosenSeed ?? counter + 1;

/** The number of turns that the current slice has had before this one. */
export const sliceTurn = Math.floor(counter / sliceCount);

/** A number of rounds or cases, which `npm run test:long` multiplies. No assertion may depend on the factor. */
export function scaled(count: number): number {
  return count * scale;
}

/** Consecutive seeds that follow those of the previous counter. */
export function freshSeeds(count: number): number[] {
  const first = chosenSeed ?? counter * scaled(count) + 1;
  return Array.from({ length: scaled(count) }, (_, index) => first + index);
}

/** Yields `count` fresh seeds, or as many as fit into `MILLRACE_MINUTES`, and at least one. */
export function* freshSeedsOrMinutes(count: number): Generator<number> {
  const seeds = freshSeeds(count);
  const minutes = wholeNumberOf(process.env, 'MILLRACE_MINUTES', 1);
  if (minutes === undefined) return yield* seeds;
  const endMs = performance.now() + 60_000 * minutes;
  for (let seed = seeds[0]; performance.now() < endMs; seed++) yield seed;
}

/** The parameters of a fast-check property whose cases follow the counter. */
export function freshRuns(count: number): { seed: number; numRuns: number } {
  return { seed: freshSeed, numRuns: scaled(count) };
}

/**
 * Whether the case with this index is checked now. A routine run checks an eighth of the cases, and the next seven counters
 * check the others. Any other run checks them all.
 */
export function isInSlice(index: number): boolean {
  return slice === undefined || index % sliceCount === slice;
}
