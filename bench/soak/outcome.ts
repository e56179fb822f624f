/** The output of a soak test: a chart, the samples and a verdict. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { countText } from '#features/common/text/count-text.ts';
import { describeCommit } from '#test/support/nodes/commit.ts';
import { describeMachine } from '../harness/cluster/process-stats.ts';
import { formatNumber } from '../harness/results/figures.ts';
import { soakChart } from './chart.ts';
import type { Timeline } from './soak.ts';
import { problemsOf, summaryOf, verdictOf } from './stability.ts';

/** Call it before the soak begins. The function that it returns writes `out`.svg and `out`.json. */
export function saverOf(out: string, title: string): (timeline: Timeline) => void {
  const origin = { at: new Date().toISOString(), ...describeCommit(), machine: describeMachine() };
  const rounded = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 10) / 10 : value);
  mkdirSync(dirname(out), { recursive: true });
  return (timeline) => {
    writeFileSync(`${out}.json`, `${JSON.stringify({ ...origin, ...timeline }, rounded)}\n`);
    writeFileSync(`${out}.svg`, soakChart(title, timeline));
  };
}

/** How far the run is, with the latest sample of the series that a leak raises first. */
export function progressLine({ samples, restartsAtMs }: Timeline, minutes: number): string {
  const { atMs, values } = samples.at(-1)!;
  const [memory, descriptors] = [values['resident memory, MB'], values.descriptors].map(formatNumber);
  const restarts = countText(restartsAtMs.length, 'restart');
  return `Minute ${Math.round(atMs / 60_000)} of ${minutes}: ${memory} MB, ${descriptors} descriptors, ${restarts}`;
}

/** Prints the verdict and sets the exit status. */
export function reportVerdict(timeline: Timeline): void {
  process.stdout.write(`${summaryOf(timeline)}\nVerdict: ${verdictOf(timeline)}.\n`);
  if (problemsOf(timeline).length > 0) process.exitCode = 1;
}
