import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import '../../../../support/nodes/no-cloud-credentials.ts';

function testListener(options: readonly string[], variables: Readonly<Record<string, string>>): void {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const file = join(import.meta.dirname, 'listener.test.ts');
  const run = spawnSync(process.execPath, [...options, '--test', file], {
    env: { ...env, ...variables, MILLRACE_REQUIRE_PEERS: '' },
    encoding: 'utf8',
  });
  assert.equal(run.status, 0, run.stdout);
  assert.match(run.stdout, /pass \d\d/);
}

test('without native sockets, connections behave the same over Node streams', () => {
  testListener([], { MILLRACE_NATIVE: 'off' });
});

test('native sockets do not depend on the other native code', () => {
  const missing = `
    import { registerHooks } from 'node:module';
    registerHooks({
      resolve(specifier, context, next) {
        if (specifier.endsWith('/descriptors.node')) throw new Error('it was not compiled');
        return next(specifier, context);
      },
    });
  `;
  testListener(['--import', `data:text/javascript,${encodeURIComponent(missing)}`], {});
});
