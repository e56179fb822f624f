/** The output of a soak test: a chart, the samples and a verdict. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describeCommit } from '#test/support/nodes/commit.ts';
import { describeMachine } from '../harness/cluster/process-stats.ts';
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

/** Prints the verdict and sets the exit status. */
export function reportVerdict(timeline: Timeline): void {
  process.stdout.write(`${summaryOf(timeline)}\nVerdict: ${verdictOf(timeline)}.\n`);
  if (problemsOf(timeline).length > 0) process.exitCode = 1;
}
