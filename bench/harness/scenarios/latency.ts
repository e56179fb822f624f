/** End-to-end latency at fixed rates, and the search for the highest rate that meets an SLO. */

import { CommandError } from '#features/common/command-error.ts';
import type { BenchTarget } from '../cluster/target.ts';
import { limits } from '../limits.ts';
import { Histogram } from '../load/histogram.ts';
import type { Workload } from '../load/workload.ts';
import { formatNumber } from '../results/figures.ts';
import { summaryOf } from '../results/summary.ts';
import type { Runner, ScenarioResult } from './runner.ts';

const loadShares = [0.5, 0.9];
/** The search ends when it knows the rate to within this factor. */
const searchPrecision = 1.07;
const maxTrials = 12;
/** If the SLO is missed at this fraction of the highest rate, load is not the cause. */
const minShare = 1 / 1000;
/** A rate that passed one round may fail the full set, and is then lowered up to this many times. */
const confirmation = { attempts: 4, factor: 0.8 };

export interface Slo {
  readonly percent: number;
  readonly maxMs: number;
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
      await searchOn(runner, target, workload, slo, (passes) => highestPassing(maxRates[index], passes));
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

/** Whether a rate meets the SLO, in a single round or, finally, over all rounds. */
type Trial = (rate: number, isFinal: boolean) => Promise<boolean>;

export async function searchOn(
  runner: Runner,
  target: BenchTarget,
  workload: Workload,
  slo: Slo,
  search: (passes: Trial) => Promise<number | null>,
): Promise<void> {
  const { measurements, failures } = runner.session;
  const goal = `p${slo.percent} ≤ ${formatNumber(slo.maxMs)} ms`;
  const passes = async (rate: number, isFinal: boolean): Promise<boolean> => {
    const name = isFinal ? `Highest rate with ${goal}` : `Searching for ${goal}`;
    const rounds = isFinal ? runner.timing.rounds : 1;
    const scenario = { name, kind: 'end-to-end', workload: { ...workload, rate }, rounds, warmUpSeconds: 0 } as const;
    const [measured] = await runner.measure(scenario, [target]);
    const isMet = meetsSlo(measured, slo);
    measurements.push({ ...measured.measurement, ...(isFinal && isMet ? { isSearched: true } : { isTrial: true }) });
    return isMet;
  };
  if ((await search(passes)) === null) {
    failures.push(`${target.facts.name} did not meet ${goal} at any of the rates that were tried.`);
  }
}

function meetsSlo({ measurement, isSustained }: ScenarioResult, { percent, maxMs }: Slo): boolean {
  return isSustained && Histogram.of(measurement.latency!.endToEnd).percentileMs(percent) <= maxMs;
}

/** Quadruples the rate until it fails, and searches below that. */
export async function highestPassingFrom(firstRate: number, passes: Trial): Promise<number | null> {
  let [low, high] = [0, firstRate];
  while (high <= limits.rate && (await passes(high, false))) [low, high] = [high, 4 * high];
  return highestPassing(high, passes, low);
}

/** Bisects on a logarithmic scale with single rounds, then confirms the result. Null if no rate passes. */
export async function highestPassing(maxRate: number, passes: Trial, passedRate = 0): Promise<number | null> {
  let [low, high] = [passedRate, maxRate];
  for (let trial = 0; trial < maxTrials && high > searchPrecision * low; trial++) {
    if (high <= Math.max(1, minShare * maxRate)) break;
    const rate = roundedRate(low > 0 ? Math.sqrt(low * high) : high / (trial === 0 ? 2 : 4));
    if (await passes(rate, false)) low = rate;
    else high = rate;
  }
  for (let attempt = 0; low > 0 && attempt < confirmation.attempts; attempt++) {
    const rate = roundedRate(low * confirmation.factor ** attempt);
    if (await passes(rate, true)) return rate;
  }
  return null;
}

function roundedRate(rate: number): number {
  return Math.max(1, Math.round(Number(rate.toPrecision(3))));
}
