import { type SimulationResult, simulate } from './simulate.ts';

/** Minimizes a failure by removing one fault at a time, as long as the seed still fails. */
export async function shrink(failed: SimulationResult): Promise<Set<number>> {
  const { seed, withData, withTransactions, withDelays, withShares, withTier, withHosts, withDamage, withHandoffs } =
    failed;
  const kind = {
    withData,
    withTransactions,
    withDelays,
    withShares,
    withTier,
    withDisks: failed.withDisks,
    withFlips: failed.withFlips,
    withHosts,
    withDamage,
    withHandoffs,
    withMirror: failed.withMirror,
  };
  const without = new Set<number>();
  for (const { number } of failed.plan.toReversed()) {
    without.add(number);
    const { failure } = await simulate({ seed, ...kind, without });
    if (failure === null) without.delete(number);
  }
  return without;
}
