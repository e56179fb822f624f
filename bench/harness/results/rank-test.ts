/** The exact Wilcoxon–Mann–Whitney test, with ties. It suits small samples and assumes no particular distribution. */

/** The two-sided p-value for the hypothesis that both samples have the same distribution. 1 if either is empty. */
export function rankTest(a: readonly number[], b: readonly number[]): number {
  const ranks = doubledRanks([...a, ...b]);
  const sum = ranks.slice(0, a.length).reduce((total, rank) => total + rank, 0);
  const ways = waysToSum(ranks, a.length);
  // Doubled ranks again: the mean rank of a sample is (n + 1) / 2.
  const mean = a.length * (ranks.length + 1);
  const distance = Math.abs(sum - mean);
  let [all, asFar] = [0, 0];
  for (const [total, count] of ways.entries()) {
    all += count;
    if (Math.abs(total - mean) >= distance) asFar += count;
  }
  return asFar / all;
}

/** The smallest possible p-value for these sample sizes, reached when the samples do not overlap. */
export function minPValue(aCount: number, bCount: number): number {
  const ranks = Array.from({ length: aCount + bCount }, (_, index) => index);
  return rankTest(ranks.slice(0, aCount), ranks.slice(aCount));
}

/** Twice the rank of each value, starting at 2, so that the mean ranks of ties are integers. */
function doubledRanks(values: readonly number[]): number[] {
  return values.map((value) => {
    const below = values.filter((other) => other < value).length;
    const equal = values.filter((other) => other === value).length;
    return 2 * below + equal + 1;
  });
}

/** Counts the subsets of `chosen` ranks, indexed by their sum. */
function waysToSum(ranks: readonly number[], chosen: number): Float64Array {
  const max = ranks.reduce((sum, rank) => sum + rank, 0);
  const ways = Array.from({ length: chosen + 1 }, () => new Float64Array(max + 1));
  ways[0][0] = 1;
  for (const rank of ranks) {
    for (let count = chosen; count > 0; count--) {
      for (let sum = max; sum >= rank; sum--) ways[count][sum] += ways[count - 1][sum - rank];
    }
  }
  return ways[chosen];
}
