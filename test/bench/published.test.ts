/** The commands behind the published figures, scaled down and without Apache Kafka. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renewRun } from '#bench/published/renew.ts';
import { publishedRuns, readPublished } from '#bench/published/runs.ts';
import { resultTables } from '#tools/figures/rows.ts';
import { renderResults } from '#tools/figures/tables.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

/** The test runner uses standard output for its own messages. */
const output = process.stderr.fd;
const scaledDown = {
  keyed: '--warm-up 0 --nodes 1 --partitions 3 --max-disk 100MB',
  fleet: '--warm-up 0 --topics 1 --partitions 3',
  produce: '--warm-up 0 --max-disk 100MB',
  'partitions-3': '--in-use 6 --steps 1',
  'partitions-written': '--in-use 3 --override millrace.partition.idle.ms=1000',
};
const timedStepsOf: Record<string, number> = { 'partitions-3': 5, 'partitions-written': 9 };

for (const [name, options] of Object.entries(scaledDown)) {
  test(`the published benchmark ${name} yields a figure for each of its table rows`, (t) => {
    const to = tempDirFor(t);
    const run = publishedRuns.find((each) => each.name === name)!;
    const command = `${run.command.replace(/200000+/, '6')} ${options}`;
    assert.ok(renewRun({ ...run, command }, { to, disk: to, 'no-peer': true, rounds: '1', seconds: '1' }, output));
    const rows = resultTables.flatMap((table) => table.rows).filter((row) => row.run === name);
    assert.ok(rows.length > 0);
    const table = renderResults({ rows, peer: 'Apache Kafka' }, readPublished(to));
    assert.equal(table.match(/^\|[^|]+\| [\d,.]+ \S+ [|(]/gm)?.length, rows.length, table);
    const timedSteps = process.platform === 'linux' ? timedStepsOf[name] : undefined;
    assert.equal(table.match(/\(CPU [\d.]+ \+ [\d.]+ \+ [\d.]+\)/g)?.length, timedSteps, table);
  });
}

test('a published benchmark that fails or has no readable result stores nothing and does not throw', (t) => {
  const to = tempDirFor(t);
  for (const command of ['main.ts --only nothing', 'main.ts --workload start --list']) {
    assert.equal(renewRun({ ...publishedRuns[0], command }, { to }, output), false);
  }
  assert.equal(readPublished(to).size, 0);
});
