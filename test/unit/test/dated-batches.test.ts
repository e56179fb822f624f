import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { readSource, repositoryRoot } from '#tools/source-files.ts';

/** These never read such a batch from a node. */
const harmless = ['test/crash/append-crash-states.test.ts', 'test/engine/log/compaction-differential.test.ts'];
const call = /\btestBatch\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)/g;

test('batches for real nodes have a timestamp, because retention deletes those from 1970 after 30 s', () => {
  const exclude = ['test/unit', 'test/simulation', 'test/support/worlds', 'test/crash/states'];
  const undated = globSync('test/**/*.ts', { cwd: repositoryRoot, exclude }).filter((path) => {
    return (readSource(path).match(call) ?? []).some((text) => !text.includes('timestampMs'));
  });
  assert.deepEqual(undated.sort(), harmless);
});
