/** Whether two sets of rounds differ by more than their noise. */

import { lowerIsBetter, type Spread, spread } from './figures.ts';
import { minPValue, rankTest } from './rank-test.ts';
import type { Measurement } from './report.ts';
import { summaryOf, valuesOf } from './summary.ts';
import { welchTest } from './welch-test.ts';

export interface Significance {
  /** The significance level. */
  readonly alpha: number;
  /** The medians must also differ by at least this share. */
  readonly threshold: number;
}

export const defaultSignificance: Significance = { alpha: 0.01, threshold: 0.05 };

/** `same`: the rounds exclude a large difference. `unclear`: they neither show a difference nor exclude a large one. */
export type Verdict = 'better' | 'worse' | 'same' | 'unclear';

export const verdictTexts = {
  better: 'better',
  worse: 'worse',
  same: 'within noise',
  unclear: 'inconclusive',
} as const;

export interface Judgement {
  readonly before: Spread;
  readonly after: Spread;
  /** The relative change of the median: 0.1 is a 10% increase. */
  readonly change: number;
  readonly chance: number;
  readonly verdict: Verdict;
  /** Whether the verdict is `worse`, or a large regression cannot be ruled out. */
  readonly mayBeWorse: boolean;
}

/** The exact test is too slow for more rounds than this. */
const maxRounds = 50;
/** The ratio at which a difference counts as large, and the one-sided significance level for ruling it out. */
const large = { ratio: 1.5, alpha: 0.05 };
/** These describe the load, not the cluster. */
const unjudgedFigures = /^(generator|client|compression ratio|sent MB)/;
/** These figures depend on a few records, so their rounds are rarely conclusive. */
const extremeFigures = /\b(max|p99\.9)\b/;

/** The verdict on `afterRounds`. Neither list may be empty. */
export function judge(
  beforeRounds: readonly number[],
  afterRounds: readonly number[],
  isLowerBetter: boolean,
  { alpha, threshold }: Significance,
): Judgement {
  const [before, after] = [spread(beforeRounds), spread(afterRounds)];
  const change = before.median === after.median ? 0 : after.median / before.median - 1;
  const [a, b] = [downsample(beforeRounds), downsample(afterRounds)];
  const facts = { before, after, change, chance: rankTest(a, b) };
  if (Math.min(a.length, b.length) < 2) return { ...facts, verdict: 'unclear', mayBeWorse: true };
  const above = (ratio: number): number => welchTest(beforeRounds, afterRounds, ratio);
  const ratio = Math.max(large.ratio, 1 + threshold);
  const [mayBeHigher, mayBeLower] = [above(ratio) > large.alpha, 1 - above(1 / ratio) > large.alpha];
  const mayBeWorse = isLowerBetter ? mayBeHigher : mayBeLower;
  // Even with too few rounds for a verdict, a large regression may be ruled out.
  if (minPValue(a.length, b.length) > alpha) return { ...facts, verdict: 'unclear', mayBeWorse };
  // With five rounds, a single overlap defeats the rank test and a single outlier defeats the t-test, so accept either
  // test.
  const chance = Math.min(facts.chance, 2 * (change > 0 ? 1 - above(1) : above(1)));
  if (chance <= alpha && change !== 0 && Math.abs(change) >= threshold) {
    const isWorse = change > 0 === isLowerBetter;
    return { ...facts, chance, verdict: isWorse ? 'worse' : 'better', mayBeWorse: isWorse };
  }
  const verdict = mayBeHigher || mayBeLower ? 'unclear' : 'same';
  return { ...facts, chance, verdict, mayBeWorse };
}

function downsample(rounds: readonly number[]): number[] {
  return rounds.filter((_, index) => index % Math.ceil(rounds.length / maxRounds) === 0);
}

export interface FigureVerdict extends Judgement {
  readonly figure: string;
  /** The ratio of the values shown in the tables. */
  readonly ratio: number;
}

/** The verdict on one figure of `own`, or null if that figure is not comparable. */
export function judgeFigure(
  own: Measurement,
  other: Measurement,
  figure: string,
  significance = defaultSignificance,
): FigureVerdict | null {
  const [value, otherValue] = [summaryOf(own)[figure], summaryOf(other)[figure]];
  if (value === undefined || otherValue === undefined || unjudgedFigures.test(figure)) return null;
  // Two searches end at different rates, so only those rates are comparable.
  if (own.isSearched === true && !figure.endsWith('/s')) return null;
  const ratio = value === otherValue ? 1 : value / otherValue;
  const advantage = lowerIsBetter(figure) ? 1 / ratio : ratio;
  const isLarge = Math.max(ratio, 1 / ratio) >= Math.max(large.ratio, 1 + significance.threshold);
  // Merged results have no percentiles for single rounds.
  const roundsOf = (each: Measurement, whole: number) =>
    valuesOf(each, figure).length > 0 ? valuesOf(each, figure) : [whole];
  const judged = judge(roundsOf(other, otherValue), roundsOf(own, value), lowerIsBetter(figure), significance);
  // A stall in one round shifts the overall percentiles, but barely affects the tests.
  const isContradicted = { same: isLarge, better: advantage <= 1, worse: advantage >= 1, unclear: false }[
    judged.verdict
  ];
  // All rounds of a search run at the rate that it found, so they do not show the variance between searches.
  const isImprecise = own.isSearched === true && !isLarge;
  const verdict = isContradicted || isImprecise ? 'unclear' : judged.verdict;
  const isSuspect = (judged.mayBeWorse || (isLarge && advantage < 1)) && !extremeFigures.test(figure);
  return { ...judged, figure, ratio, verdict, mayBeWorse: verdict === 'worse' || isSuspect };
}

/** Such as `2.4× better` or `within noise`. */
export function verdictText({ verdict, ratio }: FigureVerdict): string {
  const factor = Math.max(ratio, 1 / ratio);
  const hasFactor = (verdict === 'better' || verdict === 'worse') && Number.isFinite(factor);
  return `${hasFactor ? `${factor.toFixed(1)}× ` : ''}${verdictTexts[verdict]}`;
}
