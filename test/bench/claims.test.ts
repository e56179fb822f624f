/** A scaled-down benchmark of the published claims, with two claims and only Millrace. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parseLines, roundValues } from '#bench/harness/results/suite-lines.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const main = resolve(import.meta.dirname, '../../bench/claims/main.ts');
const claims = (...args: string[]) => runCommand(process.execPath, [main, ...args]);

/** Runs one short measurement of a claim, without a warm-up. */
async function runBriefly(t: TestContext, claim: string) {
  const directory = tempDirFor(t);
  const [results, page] = ['results.jsonl', 'page.html'].map((name) => join(directory, name));
  const { code, stdout, stderr } = await claims(
    ...['--only', claim, '--no-peer', '--rounds', '1', '--seconds', '0.3', '--warm-up', '0.1', '--warm', '0'],
    ...['--on', 'memory', '--memory', directory, '--ballast-gb', '0', '--results', results, '--out', page],
  );
  assert.equal(code, 0, stderr);
  return { runs: parseLines(readFileSync(results, 'utf8')), stdout, page };
}

test('measuring two claims produces a table, a page and result lines', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const { runs, stdout, page } = await runBriefly(t, 'transactions');
  assert.deepEqual(
    runs.map(({ workload }) => workload),
    ['claim transactions', 'claim transactions-100'],
  );
  for (const run of runs) assert.ok(roundValues(run, 'ours', 'transactions/s')[0] > 0, run.workload);
  assert.match(stdout, /^claim transactions\n.*\n +transactions\/s +[\d,.]+$/m);
  assert.match(readFileSync(page, 'utf8'), /<h2>claim transactions-100/);
});

test('a claim with acks=1 reports the replicated rate as well as the accepted rate', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const [run] = (await runBriefly(t, 'producer-acks-1')).runs;
  const [replicated, accepted] = ['records/s', 'accepted records/s'].map((name) => roundValues(run, 'ours', name)[0]);
  assert.ok(replicated > 0 && replicated < accepted, `${replicated} replicated, ${accepted} accepted`);
});

test("a claim at a fixed rate stores the pooled p99, which for one round is that round's", async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const [run] = (await runBriefly(t, 'connections-4')).runs;
  const quotient = run.pooled!.ours!['p99 us'] / roundValues(run, 'ours', 'p99 us')[0];
  // The two histograms round to different ends of a bucket.
  assert.ok(quotient >= 1 && quotient < 1.06, `${quotient}`);
});

test('every claim is listed, and an unknown name exits with a one-line error and status 2', async () => {
  const { code, stdout } = await claims('--list');
  assert.equal(code, 0);
  assert.match(stdout, /^claim growth$[\s\S]*^claim growth disk$/m);
  for (const args of [
    ['--only', 'nothing'],
    ['--on', 'paper'],
  ]) {
    const refused = await claims(...args);
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /^[^\n]+\n$/);
  }
});
