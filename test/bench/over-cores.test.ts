/** The benchmarks over shards and over emulated cores, with very short rounds. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parseReport } from '#bench/harness/results/read-report.ts';
import { summaryOf } from '#bench/harness/results/summary.ts';
import { SlowCores } from '#bench/hosts/slow-cores.ts';
import { renewRun } from '#bench/published/renew.ts';
import { publishedRuns, readPublished } from '#bench/published/runs.ts';
import { run } from '#cli/millrace/main.ts';
import { hostRows } from '#tools/figures/rows.ts';
import { renderResults } from '#tools/figures/tables.ts';
import { runOurs } from '../support/apache/same-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const bench = (words: string) => runOurs(run, ['bench', ...words.split(' ')], '');

/** Skips the test where cores cannot be emulated. */
function slowCoresFor(t: TestContext): SlowCores | null {
  try {
    return new SlowCores(2, 0.05);
  } catch (error) {
    assert.match((error as Error).message, /^Cores cannot be emulated here/);
    t.skip((error as Error).message);
    return null;
  }
}

test('the scaling benchmark prints each result before its next step, and charts them all', async (t) => {
  const out = join(tempDirFor(t), 'run');
  const brief = '--nodes 1 --partitions 4 --seconds 0.2 --rounds 1 --warm-up 0 --max-disk 100MB';
  const { code, stdout, stderr } = await bench(`scaling --shards 1,2 ${brief} --out ${out}`);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /Step 1 of 2: .*1 shard\n.*1 shard on Millrace: records\/s \d[\s\S]*Step 2 of 2: .*2 shards\n/);
  assert.match(stdout, /over shards\n.*\n +Millrace +1 .*█.*\n +Millrace +2 .*█/);
  assert.match(readFileSync(`${out}.html`, 'utf8'), /Throughput over shards/);
  const { measurements, timelines } = parseReport(readFileSync(`${out}.json`, 'utf8'), out);
  const steps = measurements.map((each) => `${each.shardCount} ${summaryOf(each)['generator threads ×']}`);
  assert.deepEqual(steps, ['1 2', '2 2']);
  const samples = timelines.flatMap((each) => each.samples.flatMap(({ figures }) => Object.values(figures)));
  assert.ok(samples.length > 0 && Math.min(...samples) >= 0, `${samples}`);
});

test('the help of a benchmark does not promise the default server, which other commands use', async () => {
  for (const words of ['--help', 'produce --help', 'partitions --help']) {
    assert.match(
      (await bench(words)).stdout.replace(/\s+/g, ' '),
      /--server <host:port> the cluster to measure \(default: nodes/,
    );
  }
  assert.doesNotMatch((await bench('scaling --help')).stdout, /^ +--(server|against|start-at) /m);
  assert.match((await runOurs(run, ['status', '--help'], '')).stdout, /127\.0\.0\.1:9092/);
});

test('each thread gets one slow core and its process all of them, and no cgroup remains', async (t) => {
  const slowCores = slowCoresFor(t);
  if (slowCores === null) return;
  const child = spawn(process.execPath, ['-e', 'for (;;);']);
  const host = join(slowCores.directory, `${child.pid}`);
  const thread = join(host, `${child.pid}`);
  const read = (group: string, file: string): string => readFileSync(join(group, file), 'utf8').trim();
  const quotas = () =>
    [host, thread].map((group) => `${read(group, 'cpu.cfs_quota_us')}/${read(group, 'cpu.cfs_period_us')}`);
  try {
    slowCores.limit([child.pid!]);
    assert.deepEqual(quotas(), ['2000/20000', '1000/20000']);
    await until(() => /nr_throttled [1-9]/.test(read(thread, 'cpu.stat')), 'the busy thread is throttled');
    const threads = () => readdirSync(`/proc/${child.pid}/task`);
    await until(
      () => threads().length > 1 && threads().every((id) => existsSync(join(host, id))),
      'later threads are placed',
    );
    slowCores.release();
    assert.deepEqual(quotas(), ['-1/20000', '-1/20000']);
  } finally {
    child.kill('SIGKILL');
    await once(child, 'close');
    slowCores[Symbol.dispose]();
  }
  assert.equal(existsSync(slowCores.directory), false);
});

test('the published run on emulated hosts yields the rows for its cores', (t) => {
  {
    using slowCores = slowCoresFor(t);
    if (slowCores === null) return;
  }
  const to = tempDirFor(t);
  const hosts = publishedRuns.find(({ name }) => name === 'hosts')!;
  const command = `${hosts.command} --cores 4 --partitions 3 --warm-up 0`;
  assert.ok(renewRun({ ...hosts, command }, { to, 'no-peer': true, rounds: '1', seconds: '1' }, process.stderr.fd));
  const table = renderResults({ rows: hostRows, peer: 'Apache Kafka' }, readPublished(to), () => true);
  assert.equal(table.match(/4 cores \(emulated, logs in memory\): [\w ]+ \| [\d,.]+ /g)?.length, 2, table);
});
