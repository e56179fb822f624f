/** A minimal end-to-end run of the shards benchmark. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { startBroker } from '#bench/brokers.ts';
import { parseLines, roundValues } from '#bench/harness/results/suite-lines.ts';
import { readOptions } from '#bench/options.ts';
import { requireKcat } from '../support/clients/kcat.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const root = resolve(import.meta.dirname, '../..');
const shards = (...args: string[]) =>
  runCommand(process.execPath, [join(root, 'bench/main.ts'), 'shards', '--rounds', '1', '--seconds', '0.1', ...args]);

test('two shard counts are benchmarked in turn, and only the results file remains', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const rows = ['rest', 'produce', 'one-record', 'latency'];
  const { code, stdout, stderr } = await shards(
    ...['--shards', `1,2@${root}`, '--rows', rows.join(), '--warm', '0.01'],
    ...['--ballast-gb', '0', '--results', results, '--log-root', directory],
  );
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^produce\n +shards=1 +shards=2@.*\n +broker CPU \(s\/GB\) .*[\d.,]+× +inconclusive$/m);
  const text = readFileSync(results, 'utf8');
  assert.ok(!text.includes(directory) && !text.includes(`"${root}`) && !text.includes(`@${root}`), text);
  const runs = parseLines(text);
  assert.deepEqual(
    runs.map(({ workload }) => workload.split('@')[0]),
    rows.flatMap((row) => [`fixed-load ${row} shards=1`, `fixed-load ${row} shards=2`]),
  );
  for (const [run, unit] of [
    [runs[3], 's/GB'],
    [runs[5], 'us'],
  ] as const) {
    const [total, busiest, main] = ['broker', 'busiest thread', 'main thread'].map(
      (part) => roundValues(run, 'ours', `${part} CPU ${unit}`)[0],
    );
    assert.ok(total >= busiest && busiest >= main && busiest > 0, `${run.workload}: ${[total, busiest, main]}`);
    assert.ok(run.warmth?.ours !== undefined);
  }
  assert.ok(roundValues(runs[1], 'ours', 'RSS MB')[0] > 0 && roundValues(runs[7], 'ours', 'p99 ms')[0] > 0);
  assert.deepEqual(readdirSync(directory), ['results.jsonl']);
});

test('the kcat benchmark runs against an external broker without storing results', async (t) => {
  if (!requireKcat(t)) return;
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const { target } = await startBroker('ours', readOptions(['--log-root', directory, '--shards', '2'], 'host')!);
  try {
    const { code, stdout, stderr } = await shards(
      ...['--port', String(target.port), '--pid', String(target.pid)],
      ...['--rows', 'kcat', '--warm', '0', '--results', results],
    );
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^kcat\n +external\n +broker CPU \(s\/GB\) +[\d.]*[1-9]/m);
    assert.ok(!existsSync(results));
  } finally {
    await target.stop();
  }
});
