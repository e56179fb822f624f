import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { firstStreamsSeed } from './cluster/setup.ts';
import { describeFailure, range, runSeeds } from './run-seeds.ts';
import { streamsPaths } from './workload/streams-process.ts';

const last = firstStreamsSeed + byLength(2, 300) - 1;

test(`no streams task runs twice, and every task eventually runs: seeds ${firstStreamsSeed} to ${last}`, async () => {
  const { failures, coverage } = await runSeeds(range(firstStreamsSeed, last), () => {}, { withData: true });
  assert.deepEqual(failures.map(describeFailure), []);
  if (byLength(false, true)) assert.deepEqual(coverage.missing(streamsPaths), []);
  else assert.ok(coverage.of(streamsPaths[0]) > 0);
});
