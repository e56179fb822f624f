/** A minimal end-to-end run of the bench suite against a Millrace node and the sink. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { parseLines, roundValues } from '#bench/harness/results/suite-lines.ts';
import { isInMemory } from '#bench/memory-disk.ts';
import { readOptions } from '#bench/options.ts';
import { Progress } from '#bench/progress.ts';
import { readPublished } from '#bench/published/runs.ts';
import { resultTables } from '#tools/figures/rows.ts';
import { renderResults } from '#tools/figures/tables.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { runStall } from './stall-load.ts';

const main = resolve(import.meta.dirname, '../../bench/main.ts');
const bench = (...args: string[]) => runCommand(process.execPath, [main, ...args]);

test('a tiny run against Millrace and the sink yields result lines, a comparison and a page', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const { code, stdout, stderr } = await bench(
    ...['--workload', 'produce-1', '--workload', 'produce-10', '--no-peer', '--json'],
    ...['--rounds', '2', '--first-rounds', '0', '--seconds', '0.2', '--warm-up', '0.05', '--ballast-gb', '0'],
    ...['--results', results, '--log-root', directory],
  );
  assert.equal(code, 0, stderr);
  const lines = readFileSync(results, 'utf8');
  assert.equal(stdout, lines);
  const runs = parseLines(lines);
  assert.deepEqual(
    runs.map(({ workload }) => workload),
    ['produce-1', 'produce-10'],
  );
  assert.equal(runs[0].suite, runs[1].suite);
  for (const run of runs) {
    for (const target of ['ours', 'sink'] as const) {
      const values = roundValues(run, target, 'records/s');
      assert.ok(values.length === 2 && values.every((value) => value > 0), `${run.workload}, ${target}: ${values}`);
    }
  }
  assert.doesNotMatch(stderr, /Warning/);
  assert.match(stderr, /^Step 1 of 2: produce-1\nStep 2 of 2: produce-10/);

  const compared = await bench('compare', results, results, '--alpha', '1', '--all');
  assert.equal(compared.code, 0, compared.stderr);
  assert.match(compared.stdout, / 0 better, 0 worse, /);
  const page = join(directory, 'page.html');
  assert.equal((await bench('report', results, '--out', page)).code, 0);
  assert.match(readFileSync(page, 'utf8'), /<svg[\s\S]*produce-10/);
});

test('a stalled log directory delays produces but not heartbeats', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  // Delays caused by the stalls recur in every attempt, whereas machine noise does not.
  for (let attempt = 1; ; attempt++) {
    const options = readOptions(['--no-peer', '--warm', '0', '--rounds', '1', '--log-root', directory], 'host')!;
    using progress = new Progress(process.stderr);
    const [{ figures }] = (await runStall(options, progress)).rounds;
    const names = ['longest in the stalling directory ms', 'p99 us', 'longest heartbeat ms'];
    const [stalled, other, beat] = names.map((name) => figures[name] ?? Number.NaN);
    assert.ok(stalled > 250, `${stalled} ms`);
    assert.ok(other > 0 && beat > 0, `${other} us, ${beat} ms`);
    // A heartbeat that waits for a stall arrives just after it begins, so it too is a little faster than the write.
    if (beat < stalled / 2) break;
    assert.ok(attempt < 5, `a heartbeat took ${beat} ms, the longest write ${stalled} ms`);
  }
});

test('the file-backed sink serves produces and fetches, and leaves nothing behind', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const { code, stderr } = await bench(
    ...[
      '--workload',
      'produce-1',
      '--workload',
      'fetch',
      '--sink-stores',
      '--no-peer',
      '--no-ours',
      '--results',
      results,
    ],
    ...['--rounds', '1', '--first-rounds', '0', '--seconds', '0.2', '--warm-up', '0.05', '--ballast-gb', '0'],
    ...['--log-root', directory],
  );
  assert.equal(code, 0, stderr);
  const runs = parseLines(readFileSync(results, 'utf8'));
  assert.deepEqual(
    runs.map(({ workload }) => workload),
    ['produce-1 sink=stores', 'fetch sink=stores'],
  );
  for (const run of runs) assert.ok(roundValues(run, 'sink', 'MB/s')[0] > 0, run.workload);
  assert.deepEqual(readdirSync(directory), ['results.jsonl']);
});

test('a tiny run against a Millrace cluster measures load, failover and latency', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const times = ['--rounds', '1', '--first-rounds', '0', '--warm', '0', '--seconds', '0.3', '--warm-up', '0.1'];
  const small = ['--no-peer', ...times];
  for (const only of ['produce-64k partitions', 'failover controller', 'latency']) {
    const ran = await bench('cluster', '--only', only, ...small, '--results', results, '--log-root', directory);
    assert.equal(ran.code, 0, ran.stderr);
  }
  const runs = parseLines(readFileSync(results, 'utf8'));
  const [produced] = roundValues(runs[0], 'ours', 'records/s');
  const [failedOver] = roundValues(runs[1], 'ours', 'controller killed, topic made ms');
  assert.ok(produced > 0 && failedOver > 0, `${produced} records/s, ${failedOver} ms`);
});

test('the group benchmarks measure offset commits, and rebalances with both protocols', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const { code, stderr } = await bench(
    ...['commits', 'group', 'group-200-consumer'].flatMap((name) => ['--workload', name]),
    ...['--members', '6', '--no-peer', '--results', results, '--log-root', directory],
    ...['min.heartbeat.interval.ms', 'heartbeat.interval.ms', 'assignment.interval.ms'].flatMap((key) => {
      return ['--property', `group.consumer.${key}=50`];
    }),
    ...['--rounds', '2', '--first-rounds', '0', '--seconds', '0.2', '--warm-up', '0.05', '--ballast-gb', '0'],
  );
  assert.equal(code, 0, stderr);
  const [commits, group, consumers] = parseLines(readFileSync(results, 'utf8'));
  for (const [run, figure] of [
    [commits, 'commits/s'],
    [group, 'stable after ms'],
    [consumers, 'stable after ms'],
  ] as const) {
    const values = roundValues(run, 'ours', figure);
    assert.ok(values.length === 2 && values.every((value) => value > 0), `${figure}: ${values}`);
  }
});

test('micro-benchmarks are a workload of the suite, and can be compared like the others', async (t) => {
  const results = join(tempDirFor(t), 'results.jsonl');
  const ran = await bench(
    ...['--workload', 'micro', '--rounds', '2', '--seconds', '0.04', '--ballast-gb', '0', '--results', results],
  );
  assert.equal(ran.code, 0, ran.stderr);
  const [run] = parseLines(readFileSync(results, 'utf8'));
  assert.equal(run.workload, 'micro');
  const figures = Object.keys(run.rounds![0].figures);
  for (const part of ['crc32c', 'Produce request', 'descriptor', 'a Fetch of one partition']) {
    const figure = figures.find((name) => name.includes(part));
    assert.ok(figure?.endsWith(' ns') && roundValues(run, 'ours', figure).length === 2, `${part}: ${figures}`);
  }
  const compared = await bench('compare', results, results, '--alpha', '1');
  assert.match(compared.stdout, new RegExp(` ${figures.length} figures: 0 better, 0 worse`));
});

test('an error gives one line and status 2, and a regression gives status 1 on request', async (t) => {
  for (const args of [
    ['--workload', 'none'],
    ['compare', 'a', 'b'],
    ['compare'],
    ['report', 'absent'],
    ['--only', 'x'],
    ['figures', 'nothing'],
  ]) {
    const { code, stderr } = await bench(...args);
    assert.equal(code, 2, args.join(' '));
    assert.doesNotMatch(stderr, /\n {4}at /);
  }
  const directory = tempDirFor(t);
  const [before, after] = [10, 5].map((value) => {
    const file = join(directory, `${value}.jsonl`);
    const figures = { 'MB/s': value };
    const summary = { ours: { 'MB/s': { median: value, low: value, high: value, rounds: 7 } } };
    const rounds = Array.from({ length: 7 }, () => ({ target: 'ours', figures }));
    const machine = { cpu: 'A CPU', cores: 2, memoryMb: 1024, system: 'linux', node: 'v26' };
    writeFileSync(
      file,
      `${JSON.stringify({ at: '2026', workload: 'fetch', commit: 'abc', machine, summary, rounds })}\n`,
    );
    return file;
  });
  assert.equal((await bench('compare', before, after)).code, 0);
  assert.equal((await bench('compare', before, after, '--fail')).code, 1);
  assert.equal((await bench('compare', after, before, '--fail')).code, 0);
});

test('`bench figures` stores a report for the results page, and --go-on skips that benchmark afterwards', async (t) => {
  const directory = tempDirFor(t);
  const words = ['figures', 'start', '--no-peer', '--rounds', '1', '--to', directory, '--disk', directory];
  const { code, stderr } = await bench(...words);
  if (isInMemory(directory)) return assert.match(stderr, /is in memory/);
  assert.equal(code, 0, stderr);
  const table = renderResults(resultTables[0], readPublished(directory));
  assert.match(table, /^\| Startup.* \| [\d,.]+ ms \| not measured \|/m);
  assert.match((await bench(...words, 'fleet', '--go-on', '--list')).stdout, /^fleet .*\n$/);
});
