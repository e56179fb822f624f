import { type SimulationResult, simulate } from './simulate.ts';

/** Minimizes a failure by removing one fault at a time, as long as the seed still fails. */
export async function shrink(failed: SimulationResult): Promise<Set<number>> {
  const { seed, kind } = failed;
  const without = new Set<number>();
  for (const { number } of failed.plan.toReversed()) {
    without.add(number);
    const { failure } = await simulate({ ...kind, seed, without });
    if (failure === null) without.delete(number);
  }
  return without;
}
