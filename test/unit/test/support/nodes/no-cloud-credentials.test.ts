import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { importsOf, readSource, repositoryRoot } from '#tools/source-files.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

const guard = 'test/support/nodes/no-cloud-credentials.ts';

test("every test file that can load AWS's provider or start a process disables the metadata service", () => {
  const importers = new Map<string, string[]>();
  const tests = globSync('test/**/*.test.ts', { cwd: repositoryRoot });
  const files = new Set(tests);
  for (const file of files) {
    for (const { specifier, target } of importsOf(file, readSource(file))) {
      if (target?.endsWith('.ts') && existsSync(join(repositoryRoot, target))) files.add(target);
      importers.set(target ?? specifier, [...(importers.get(target ?? specifier) ?? []), file]);
    }
  }
  const reaching = (...modules: string[]): Set<string> => {
    const found = new Set(modules);
    for (const file of found) for (const importer of importers.get(file) ?? []) found.add(importer);
    return found;
  };
  const starters = importers.get('node:child_process')!.filter((file) => /^(test|embed|cli)\//.test(file));
  const exposed = reaching('@aws-sdk/credential-provider-node', ...starters);
  const guarded = reaching(guard);
  assert.ok(exposed.has('test/unit/engine/buckets/settings.test.ts'));
  assert.deepEqual(
    tests.filter((file) => exposed.has(file) && !guarded.has(file)),
    [],
  );
});

test("the guard replaces the AWS variables of the user's shell", () => {
  const env = { AWS_EC2_METADATA_DISABLED: 'false', AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: '/role', AWS_PROFILE: 'a' };
  const words = ['--import', join(repositoryRoot, guard), '-p', 'JSON.stringify(process.env)'];
  const left = Object.entries(JSON.parse(execFileSync(process.execPath, words, { env, encoding: 'utf8' })));
  assert.deepEqual(Object.fromEntries(left.filter(([name]) => name.startsWith('AWS_'))), {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
  });
});
