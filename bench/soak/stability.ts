/** Evaluates a soak test: whether each series stayed stable, and whether the tasks succeeded. */
import { formatNumber, spread } from '../harness/results/figures.ts';
import type { Timeline } from './soak.ts';
import { keptBeats } from './soak-environment.ts';

export interface Series {
  readonly name: string;
  readonly points: readonly (readonly [atMs: number, value: number])[];
  /** The medians of the run's second and last quarters. Caches and logs are still filling in the first quarter. */
  readonly early: number;
  readonly late: number;
  readonly isStable: boolean;
}

/** In a shorter run, logs are still filling after the first quarter. */
export const minRunBeats = 12 * keptBeats;
/** The fraction of task runs that may fail, since restarts interrupt some of them. */
const maxFailedShare = 0.1;

/**
 * The allowed growth, as a factor and an amount, by the suffix of the series name. Linear growth from zero gives a
 * factor of 2.3. Timings also depend on other load on the machine.
 */
const allowances: readonly (readonly [ending: string, factor: number, amount: number])[] = [
  [', MB', 1.1, 0],
  [', ms', 2, 5],
  [', %', 1.5, 1],
  [', KB', 1.3, 4],
  ['', 1.2, 5],
];

export function seriesOf({ samples }: Pick<Timeline, 'samples'>): Series[] {
  const endMs = samples.at(-1)?.atMs ?? 0;
  return [...new Set(samples.flatMap(({ values }) => Object.keys(values)))].map((name) => {
    const points = samples.flatMap(({ atMs, values }) => (name in values ? [[atMs, values[name]] as const] : []));
    const [early, late] = [1, 3].map((quarter) => {
      const within = points.filter(([atMs]) => atMs > (quarter * endMs) / 4 && atMs <= ((quarter + 1) * endMs) / 4);
      return spread(within.map(([, value]) => value));
    });
    const [, factor, amount] = allowances.find(([ending]) => name.endsWith(ending))!;
    // A value that oscillates slowly counts as stable while it stays within its earlier range.
    const isStable = late.median <= Math.max(factor * early.median + amount, early.high);
    return { name, points, early: early.median, late: late.median, isStable };
  });
}

export function isLongEnough({ samples, beatMs }: Timeline): boolean {
  return (samples.at(-1)?.atMs ?? 0) >= minRunBeats * beatMs;
}

/** Empty if all is well. Growth counts only in a run that is long enough. */
export function problemsOf(timeline: Timeline): string[] {
  const growing = isLongEnough(timeline) ? seriesOf(timeline).filter(({ isStable }) => !isStable) : [];
  const failing = Object.entries(timeline.tallies).filter(([, { done, failed }]) => {
    return done === 0 || failed > 2 + maxFailedShare * (done + failed);
  });
  return [
    ...growing.map(({ name, early, late }) => `${name} grows from ${formatNumber(early)} to ${formatNumber(late)}`),
    ...failing.map(([name, { done, failed, lastSetback }]) => {
      return `${name} failed ${failed} of ${done + failed} times, at last with: ${lastSetback}`;
    }),
  ];
}

export function verdictOf(timeline: Timeline): string {
  const allWell = isLongEnough(timeline) ? 'nothing grows' : 'the run was too short to judge growth';
  return problemsOf(timeline).join('; ') || allWell;
}

/** A human-readable summary of the series and tasks. */
export function summaryOf(timeline: Timeline): string {
  const row = (name: string, first: string, second: string, note = ''): string =>
    `${name.padEnd(36)}${first.padStart(14)}${second.padStart(14)}  ${note}`.trimEnd();
  const verdict = (isStable: boolean): string => (isLongEnough(timeline) ? (isStable ? 'level' : 'GROWS') : '');
  return [
    row('median', '2nd quarter', '4th quarter'),
    ...seriesOf(timeline).map(({ name, early, late, isStable }) =>
      row(name, formatNumber(early), formatNumber(late), verdict(isStable)),
    ),
    '',
    row('chore', 'done', 'failed'),
    ...Object.entries(timeline.tallies).map(([name, { done, failed, lastSetback }]) => {
      return row(name, String(done), String(failed), lastSetback);
    }),
    '',
  ].join('\n');
}
