/** What a soak leaves: a chart, its samples, and a verdict. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describeCommit, describeMachine } from '../process-stats.ts';
import { soakChart } from './chart.ts';
import { complaintsOf, summaryOf, verdictOf } from './level.ts';
import type { Course } from './soak.ts';

/** Call it before the soak begins. The function that it returns writes `out`.svg and `out`.json. */
export function saverOf(out: string, title: string): (course: Course) => void {
  const origin = { at: new Date().toISOString(), ...describeCommit(), machine: describeMachine() };
  const rounded = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 10) / 10 : value);
  mkdirSync(dirname(out), { recursive: true });
  return (course) => {
    writeFileSync(`${out}.json`, `${JSON.stringify({ ...origin, ...course }, rounded)}\n`);
    writeFileSync(`${out}.svg`, soakChart(title, course));
  };
}

/** Prints the judgement, and sets the exit status. */
export function judge(course: Course): void {
  process.stdout.write(`${summaryOf(course)}\nVerdict: ${verdictOf(course)}.\n`);
  if (complaintsOf(course).length > 0) process.exitCode = 1;
}
