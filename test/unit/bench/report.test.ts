import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from '#bench/options.ts';
import { lineOf } from '#bench/report.ts';
import '../../support/nodes/no-cloud-credentials.ts';

test('a result records its flags, but no local paths', () => {
  const paths = ['--results', '/private/results.jsonl', '--log-root', import.meta.dirname];
  const options = readOptions([...paths, '--rounds', '3'], 'host');
  const line = JSON.stringify(lineOf({ workload: 'fetch', rounds: [], details: {} }, options!, 'suite'));
  assert.match(line, /"flags":\{.*"rounds":3/);
  assert.doesNotMatch(line, /private|unit/);
});

test('a ratio compares the medians, and its spread compares opposite quartiles', () => {
  const side = (target: 'ours' | 'peer', values: number[]) => values.map((ms) => ({ target, figures: { ms } }));
  const rounds = [...side('ours', [4, 8, 12]), ...side('peer', [0, 4, 6])];
  const line = lineOf({ workload: 'fetch', rounds, details: {} }, readOptions([], 'host')!, 'suite');
  assert.partialDeepStrictEqual(line, { ratios: { 'to peer': { ms: { median: 2, low: 1.2, high: 5 } } } });
});
