import assert from 'node:assert/strict';
import { test } from 'node:test';
import { affectedTests, changedPaths, changedTests } from '#tools/test/changed-tests.ts';
import { isUnitTest } from '#tools/test/rotation.ts';
import { allTestFiles } from '#tools/test/selection.ts';

const files = allTestFiles().filter((file) => !isUnitTest(file));
const testsOf = (...changed: string[]) => changedTests(files, changed, {});

test('a file counts as edited if it changes, or a module that declares some of its tests', () => {
  assert.deepEqual(testsOf(), { required: [], related: [] });
  assert.deepEqual(testsOf('test/crash/limits.test.ts'), { required: ['test/crash/limits.test.ts'], related: [] });
  assert.deepEqual(testsOf('test/cli/beside-apache/share-requests.ts').required, ['test/cli/beside-apache.test.ts']);
  assert.deepEqual(testsOf('test/crash/deleted.test.ts'), { required: [], related: [] });
});

test('an edit affects the unit tests that load the file, but not those that only use its types', () => {
  const [holds, cleaning] = ['replica/leading/purge-holds', 'log/compaction/cleaning-model'].map(
    (name) => `test/unit/engine/${name}.test.ts`,
  );
  const affectedBy = (...changed: string[]) => affectedTests([holds, cleaning], changed);
  assert.deepEqual(affectedBy(), []);
  assert.deepEqual(affectedBy(holds), [holds]);
  assert.deepEqual(affectedBy('engine/replica/leading/purge-holds.ts'), [holds]);
  assert.deepEqual(affectedBy('engine/log/compaction/batch-filter.ts'), [cleaning]);
  assert.deepEqual(affectedBy('engine/replica/partition/partition.ts'), []);
  const elections = 'test/unit/engine/replica/copying/elections.test.ts';
  assert.deepEqual(affectedTests([holds, elections], ['engine/protocol/schemas/api/01-fetch.schema']), [elections]);
});

test('a change concerns the tests that import it or name it, and those in the folder of its feature', () => {
  for (const [changed, file] of [
    ['test/crash/states/log-workload.ts', 'test/crash/crash-states.test.ts'],
    ['test/support/nodes/kdc.ts', 'test/engine/security/kerberos.test.ts'],
    ['test/golden/behaviour/script.txt', 'test/golden/behaviour/behaviour.test.ts'],
    ['docs/operations/tuning.md', 'test/engine/broker/memory-formula.test.ts'],
    ['features/backup/a-new-file.ts', 'test/features/backup/restore/restore.test.ts'],
    ['engine/groups/classic/a-new-file.ts', 'test/engine/groups/late-commits.test.ts'],
    ['docker/Dockerfile', 'test/packaging/shipped.test.ts'],
    ['cli/millrace/a-new-file.ts', 'test/cli/millrace-command.test.ts'],
  ]) {
    const { required, related } = testsOf(changed);
    assert.deepEqual([required, related.includes(file)], [[], true], changed);
    assert.ok(related.length < files.length / 4, `${changed} concerns ${related.length} files`);
  }
});

test('a base commit that the repository lacks is an error, and not an empty change', () => {
  assert.throws(() => changedPaths('0'.repeat(40)), /bad object/);
});
