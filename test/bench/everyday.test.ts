import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { readReport } from '#bench/harness/results/read-report.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

test('each kind of everyday load finishes its work, and reports its CPU time', async (t) => {
  const names = [
    'recompress-zstd-small',
    'fetch-small',
    'large-records',
    'compact-lz4-large',
    'compact-offsets',
    'retention',
    'coordinator-load',
    'tls-catch-up',
    'tls-acls',
  ];
  const directory = tempDirFor(t);
  const results = join(directory, 'results.jsonl');
  const flags = '--no-peer --warm 0 --first-rounds 0 --rounds 2 --seconds 0.2 --max-gb 0.01'.split(' ');
  const args = ['--only', names.join(), '--results', results, '--log-root', directory, ...flags];
  await promisify(execFile)(process.execPath, [join(repositoryRoot, 'bench/everyday/main.ts'), ...args]);
  const { measurements } = readReport(results);
  assert.deepEqual(
    measurements.map(({ name, rounds }) => [name, rounds.length]),
    names.map((name) => [name, 2]),
  );
  for (const { figures } of measurements.flatMap(({ rounds }) => rounds))
    assert.ok(Number.isFinite(figures['broker CPU ms'] ?? figures['broker CPU µs/request']), JSON.stringify(figures));
});
