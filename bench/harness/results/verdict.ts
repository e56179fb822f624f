/** Whether two sets of rounds differ by more than their noise. */

import { formatNumber, lowerIsBetter, type Spread, spread } from './figures.ts';
import { minPValue, rankTest } from './rank-test.ts';
import { PairedRatio, type RatioInterval } from './ratios.ts';
import type { Figures, Measurement } from './report.ts';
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
  /** Only for rounds that took turns: their ratio, with its interval at the significance level. */
  readonly paired?: RatioInterval | undefined;
}

/** The exact test is too slow for more rounds than this. */
const maxRounds = 50;
/** The ratio at which a difference counts as large, and the one-sided significance level for ruling it out. */
const large = { ratio: 1.5, alpha: 0.05 };
/** These describe the load, not the cluster. */
const unjudgedFigures = /^(generator|client|compression ratio|sent MB)/;
/** These figures depend on a few records, so their rounds are rarely conclusive. */
const extremeFigures = /\b(max|p99\.9)\b/;

/** Fewer pairs of rounds say too little about their own noise. */
const minPairs = 5;
/**
 * Rounds stop early only at a tenth of the significance level, so that the repeated looks add little to the error of
 * the final verdict (the Haybittle–Peto rule). The interval must then be within `ratio`, or within `shareOfEffect` of
 * the difference, on a logarithmic scale.
 */
const precise = { alpha: defaultSignificance.alpha / 10, ratio: 1.1, shareOfEffect: 0.5 };

/** Whether more rounds of two sides that take turns would add little to any of their verdicts. */
export function areRatiosPrecise(own: readonly Figures[], other: readonly Figures[]): boolean {
  if (own.length < minPairs) return false;
  const isWatched = (figure: string): boolean =>
    !unjudgedFigures.test(figure) && !extremeFigures.test(figure) && [...own, ...other].every((each) => figure in each);
  return Object.keys(own[0])
    .filter(isWatched)
    .every((figure) => {
      const [a, b] = [own, other].map((rounds) => rounds.map((figures) => figures[figure]));
      const { ratio, high } = new PairedRatio(a, b).interval(precise.alpha);
      const tolerance = Math.max(Math.log(precise.ratio), precise.shareOfEffect * Math.abs(Math.log(ratio)));
      return Math.log(high / ratio) <= tolerance;
    });
}

/** The verdict on `afterRounds`, each of which ran next to the round with the same index in `beforeRounds`. */
function judgePairs(
  beforeRounds: readonly number[],
  afterRounds: readonly number[],
  isLowerBetter: boolean,
  { alpha, threshold }: Significance,
): Judgement {
  const pairs = new PairedRatio(afterRounds, beforeRounds);
  const paired = pairs.interval(alpha);
  const change = paired.ratio - 1;
  const facts = { before: spread(beforeRounds), after: spread(afterRounds), change, chance: pairs.chance, paired };
  if (facts.chance <= alpha && Math.abs(change) >= threshold) {
    const isWorse = change > 0 === isLowerBetter;
    return { ...facts, verdict: isWorse ? 'worse' : 'better', mayBeWorse: isWorse };
  }
  const { low, high } = pairs.interval(2 * large.alpha);
  const ratio = Math.max(large.ratio, 1 + threshold);
  const [mayBeHigher, mayBeLower] = [high > ratio, low < 1 / ratio];
  const verdict = mayBeHigher || mayBeLower ? 'unclear' : 'same';
  return { ...facts, verdict, mayBeWorse: isLowerBetter ? mayBeHigher : mayBeLower };
}

/** The verdict on `afterRounds`, which ran at another time than `beforeRounds`. Neither list may be empty. */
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
  summarize = summaryOf,
): FigureVerdict | null {
  const [value, otherValue] = [summarize(own)[figure], summarize(other)[figure]];
  if (value === undefined || otherValue === undefined || unjudgedFigures.test(figure)) return null;
  // Two searches end at different rates, so only those rates are comparable.
  if (own.isSearched === true && !figure.endsWith('/s')) return null;
  const ratio = value === otherValue ? 1 : value / otherValue;
  const advantage = lowerIsBetter(figure) ? 1 / ratio : ratio;
  const isLarge = Math.max(ratio, 1 / ratio) >= Math.max(large.ratio, 1 + significance.threshold);
  // Merged results have no percentiles for single rounds.
  const roundsOf = (each: Measurement, whole: number) =>
    valuesOf(each, figure).length > 0 ? valuesOf(each, figure) : [whole];
  const [before, after] = [roundsOf(other, otherValue), roundsOf(own, value)];
  const isPaired = [own, other].every(({ isPaired, rounds }) => isPaired === true && rounds.length === after.length);
  const test = isPaired && before.length === after.length && after.length >= minPairs ? judgePairs : judge;
  const judged = test(before, after, lowerIsBetter(figure), significance);
  // A stall in one round shifts the overall percentiles, but barely affects the tests.
  const isContradicted = { same: isLarge, better: advantage <= 1, worse: advantage >= 1, unclear: false }[
    judged.verdict
  ];
  // All rounds of a search run at the rate that it found, so they do not show the variance between searches.
  const isImprecise = own.isSearched === true && !isLarge;
  const verdict = isContradicted || isImprecise ? 'unclear' : judged.verdict;
  const isSuspect = (judged.mayBeWorse || (isLarge && advantage < 1)) && !extremeFigures.test(figure);
  // An interval that the overall figures contradict would hide the stall.
  const paired = isContradicted ? undefined : judged.paired;
  return { ...judged, figure, ratio, verdict, paired, mayBeWorse: verdict === 'worse' || isSuspect };
}

/** By what factor the first side is better. Below 1, it is worse. */
export function advantageOf({ figure, ratio, paired }: FigureVerdict, at: keyof RatioInterval = 'ratio'): number {
  return (paired?.[at] ?? ratio) ** (lowerIsBetter(figure) ? -1 : 1);
}

/** The factor between two values, whichever is larger. */
export function factorText(ratio: number): string {
  const factor = Math.max(ratio, 1 / ratio);
  return factor < 10 ? factor.toFixed(factor < 1.1 ? 2 : 1) : formatNumber(Math.round(factor));
}

const advantageText = (advantage: number): string => `${factorText(advantage)}× ${advantage < 1 ? 'worse' : 'better'}`;
const isDecided = ({ verdict }: Judgement): boolean => verdict === 'better' || verdict === 'worse';

/** Such as `2.1–2.8`, or `1.9× worse to 1.3× better` if it decides nothing. Null if the rounds have no interval. */
export function intervalText(judged: FigureVerdict): string | null {
  if (judged.paired === undefined || !Number.isFinite(Math.log(judged.ratio))) return null;
  const ends = [advantageOf(judged, 'low'), advantageOf(judged, 'high')].sort((a, b) => a - b);
  if (!isDecided(judged)) return ends.map(advantageText).join(' to ');
  return (advantageOf(judged) < 1 ? ends.toReversed() : ends).map(factorText).join('–');
}

/** Such as `2.4× better (2.1–2.8)`, or `about 1.2× worse (1.9× worse to 1.3× better)` if the interval decides nothing. */
export function verdictText(judged: FigureVerdict): string {
  const [text, interval] = [advantageText(advantageOf(judged)), intervalText(judged)];
  if (interval !== null) return `${isDecided(judged) ? '' : 'about '}${text} (${interval})`;
  return isDecided(judged) && Number.isFinite(Math.log(judged.ratio)) ? text : verdictTexts[judged.verdict];
}
