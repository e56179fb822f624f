import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { readReport } from '#bench/harness/results/read-report.ts';
import { scalingRows } from '#tools/figures/rows.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

test("the sizing guide's command measures each kind of request on one shard and on several", async (t) => {
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const flags = '--shards 2 --no-peer --warm 0 --first-rounds 0 --rounds 2 --seconds 0.1'.split(' ');
  const args = ['--results', results, '--log-root', directory, ...flags];
  await promisify(execFile)(process.execPath, [join(repositoryRoot, 'bench/scaling/main.ts'), ...args]);
  const { measurements } = readReport(results);
  // The mixed cluster needs Apache Kafka.
  const names = new Set(scalingRows.map(({ measurement }) => measurement));
  const expected = [...names].filter((name) => !name.startsWith('mixed'));
  assert.deepEqual(measurements.map(({ name }) => name).sort(), expected.sort());
  for (const { figures } of measurements.flatMap(({ rounds }) => rounds))
    assert.ok(figures['busiest thread CPU µs/request'] > 0 && figures['requests/s'] > 0, JSON.stringify(figures));
});
