/** End-to-end latency at fixed rates, and the search for the highest rate that meets an SLO. */

import { CommandError } from '#features/common/command-error.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { limits } from '../limits.ts';
import { Histogram } from '../load/histogram.ts';
import type { Workload } from '../load/workload.ts';
import { formatNumber } from '../results/figures.ts';
import type { Measurement } from '../results/report.ts';
import { summaryOf } from '../results/summary.ts';
import { sustainedShare } from './figures.ts';
import type { Runner } from './runner.ts';

const loadShares = [0.5, 0.9];
/** The search ends when it knows the rate to within this factor. */
const searchPrecision = 1.07;
const maxTrials = 12;
/** If the SLO is missed at this fraction of the highest rate, load is not the cause. */
const minShare = 1 / 1000;
/** A rate that passed its trial may fail the full set of rounds, and is then lowered, at first in small steps. */
const confirmation = { smallSteps: 3, smallFactor: 0.8, largeFactor: 0.25 };

export interface Slo {
  readonly percent: number;
  readonly maxMs: number;
}

/** The number of steps of `measureLatency`. */
export function latencyStepCount({ rate }: Workload, slo: Slo | undefined, clusterCount: number): number {
  if (rate !== null) return 1;
  return 1 + (slo === undefined ? loadShares.length : clusterCount);
}

export async function measureLatency(runner: Runner, workload: Workload, slo: Slo | undefined): Promise<void> {
  if (workload.rate !== null) {
    await runner.add({ name: `Latency at ${formatNumber(workload.rate)} records/s`, kind: 'end-to-end', workload });
    return;
  }
  // Consumers also use cluster capacity, so the load levels are fractions of this rate instead of the produce rate.
  const saturated = await runner.add({ name: 'Highest end-to-end rate', kind: 'end-to-end', workload });
  const maxRates = saturated.map((measurement) => summaryOf(measurement)['records/s']);
  if (maxRates.includes(0)) throw new CommandError('no record reached a consumer');
  if (slo !== undefined) {
    for (const [index, target] of runner.session.targets.entries()) {
      const search = () => highestPassing(maxRates[index], trialOn(runner, target, workload, slo));
      if ((await runner.session.step(search)) === null) {
        runner.session.failures.push(failureOf(target, slo));
      }
    }
    return;
  }
  // Latencies of two clusters are only comparable at the same rate.
  const base = maxRates.length > 1 ? 'the slower cluster’s highest rate' : 'the highest rate';
  for (const share of loadShares) {
    const rate = roundedRate(share * Math.min(...maxRates));
    await runner.add({
      name: `Latency at ${100 * share}% of ${base}`,
      kind: 'end-to-end',
      workload: { ...workload, rate },
    });
  }
}

/** Whether a rate meets the SLO, in a short trial or, finally, over all rounds. */
type Trial = (rate: number, isFinal: boolean) => Promise<boolean>;

const goalOf = ({ percent, maxMs }: Slo): string => `p${percent} ≤ ${formatNumber(maxMs)} ms`;
const failureOf = ({ facts }: BenchTarget, slo: Slo): string =>
  `${facts.name} did not meet ${goalOf(slo)} at any of the rates that were tried.`;

/** Searches between the `fixed` rates that have been measured, so that the result agrees with them. */
export async function searchAround(
  runner: Runner,
  target: BenchTarget,
  workload: Workload,
  slo: Slo,
  fixed: ReadonlyMap<number, Measurement>,
): Promise<void> {
  const { measurements, failures } = runner.session;
  const isMet = ([rate, measurement]: [number, Measurement]): boolean =>
    meetsSlo(measurement, slo) && summaryOf(measurement)['records/s'] >= sustainedShare * rate;
  const known = new Map([...fixed].map((entry) => [entry[0], isMet(entry)]));
  const rate = await highestPassingAround(known, trialOn(runner, target, workload, slo));
  if (rate === null) failures.push(failureOf(target, slo));
  else if (fixed.has(rate)) {
    const name = `Highest rate with ${goalOf(slo)}`;
    // Its records have already been counted.
    measurements.push({ ...fixed.get(rate)!, name, isSearched: true, isPaired: false, verified: undefined });
  }
}

function trialOn(runner: Runner, target: BenchTarget, workload: Workload, slo: Slo): Trial {
  const once: Trial = async (rate, isFinal) => {
    const name = `${isFinal ? 'Highest rate with' : 'Searching for'} ${goalOf(slo)}`;
    const rounds = isFinal ? runner.timing.rounds : 1;
    const scenario = { name, kind: 'end-to-end', workload: { ...workload, rate }, rounds, warmUpSeconds: 0 } as const;
    const [{ measurement, isSustained }] = await runner.measure(scenario, [target]);
    const isMet = isSustained && meetsSlo(measurement, slo);
    runner.session.measurements.push({
      ...measurement,
      ...(isFinal && isMet ? { isSearched: true } : { isTrial: true }),
    });
    return isMet;
  };
  // Fewer rounds ask for a quick answer.
  return runner.timing.rounds < 3 ? once : despiteNoise(once);
}

function meetsSlo({ latency }: Measurement, { percent, maxMs }: Slo): boolean {
  return Histogram.of(latency!.endToEnd).percentileMs(percent) <= maxMs;
}

/**
 * Keeps one noisy round from deciding a search. Two of three rounds decide a trial. One stall can also fail all rounds
 * of a confirmation, so the first confirmation that fails is repeated.
 */
export function despiteNoise(once: Trial): Trial {
  let mayRepeat = true;
  return async (rate, isFinal) => {
    const isMet = await once(rate, isFinal);
    if (!isFinal) return isMet === (await once(rate, false)) ? isMet : once(rate, false);
    if (isMet || !mayRepeat) return isMet;
    mayRepeat = false;
    return once(rate, true);
  };
}

/**
 * `known` says whether each of some rates met the SLO over all rounds. The result is at least the highest that did, and
 * below the next that did not. If there is no such rate, the search first quadruples the rate until it fails.
 */
export async function highestPassingAround(known: ReadonlyMap<number, boolean>, passes: Trial): Promise<number | null> {
  const confirmed = Math.max(0, ...[...known.keys()].filter((rate) => known.get(rate)));
  let [low, high] = [confirmed, Math.min(...[...known.keys()].filter((rate) => rate > confirmed))];
  if (!Number.isFinite(high)) {
    for (high = 4 * low; high <= limits.rate && (await passes(high, false)); high *= 4) low = high;
  }
  return highestPassing(high, passes, low, confirmed);
}

/** Bisects on a logarithmic scale with short trials, then confirms the result. Null if no rate passes. */
export async function highestPassing(
  maxRate: number,
  passes: Trial,
  passedRate = 0,
  confirmedRate = 0,
): Promise<number | null> {
  const minRate = Math.max(1, minShare * maxRate);
  let [low, high] = [passedRate, maxRate];
  for (let trial = 0; trial < maxTrials && high > searchPrecision * low; trial++) {
    if (high <= minRate) break;
    const rate = roundedRate(low > 0 ? Math.sqrt(low * high) : high / (trial === 0 ? 2 : 4));
    if (rate <= low || rate >= high) break;
    if (await passes(rate, false)) low = rate;
    else high = rate;
  }
  for (let step = 0; low > confirmedRate; step++) {
    const rate = roundedRate(low);
    if (rate <= confirmedRate) break;
    if (await passes(rate, true)) return rate;
    if (rate <= minRate) break;
    low *= step < confirmation.smallSteps ? confirmation.smallFactor : confirmation.largeFactor;
  }
  return confirmedRate > 0 ? confirmedRate : null;
}

function roundedRate(rate: number): number {
  return Math.max(1, Math.round(Number(rate.toPrecision(3))));
}
