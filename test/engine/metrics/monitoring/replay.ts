/** Real scrapes, played back to promtool. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scrape } from '../../../support/nodes/read-metrics.ts';
import { runCommand } from '../../../support/nodes/run-command.ts';

/** Each node's scrape during one phase, by instance. Null means that the node is down. */
export type Phase = Readonly<Record<string, Scrape | null>>;

/** The duration of each phase, which exceeds every alert's pending period and lookback window. */
export const phaseMinutes = 15;

export interface Expectation {
  readonly expression: string;
  readonly minute: number;
  /** The label sets of the result, whose values must all be 1. */
  readonly labels: readonly string[];
}

/** Evaluates the rules file, and fails unless each expression has the expected result. */
export async function replay(
  rules: string,
  phases: readonly Phase[],
  expected: readonly Expectation[],
  named: string,
): Promise<void> {
  const series = new Map<string, (number | undefined)[]>();
  const note = (name: string, labels: object, phase: number, value: number): void => {
    const pairs = Object.entries({ job: 'millrace', ...labels }).map(([key, text]) => `${key}=${JSON.stringify(text)}`);
    const key = `${name}{${pairs.join(',')}}`;
    series.set(key, (series.get(key) ?? phases.map(() => undefined)).with(phase, value));
  };
  for (const [at, phase] of phases.entries()) {
    for (const [instance, page] of Object.entries(phase)) {
      note('up', { instance }, at, Number(page !== null));
      const samples = page?.samples.filter(({ name }) => named.includes(name)) ?? [];
      for (const { name, labels, value } of samples) note(name, { instance, ...labels }, at, value);
    }
  }
  const held = (value: number | undefined) =>
    value === undefined ? `stale _x${phaseMinutes - 1}` : `${value}+0x${phaseMinutes - 1}`;
  const test = {
    interval: '1m',
    input_series: [...series].map(([name, values]) => ({ series: name, values: values.map(held).join(' ') })),
    promql_expr_test: expected.map(({ expression, minute, labels }) => ({
      expr: expression,
      eval_time: `${minute}m`,
      exp_samples: labels.map((each) => ({ labels: each, value: 1 })),
    })),
  };
  const file = join(rules, '../replay.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: '1m', tests: [test] }));
  await promtool('test', 'rules', file);
}

export async function promtool(...words: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await runCommand('promtool', words);
  assert.equal(code, 0, `${stdout}${stderr}`);
}
