import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { skipForWant } from '../../../../support/nodes/skip.ts';

test('a missing program skips a test locally, and fails it in CI', (t) => {
  const before = process.env.MILLRACE_REQUIRE_PEERS;
  t.after(() => {
    if (before === undefined) delete process.env.MILLRACE_REQUIRE_PEERS;
    else process.env.MILLRACE_REQUIRE_PEERS = before;
  });
  const said: (string | undefined)[] = [];
  const one = { skip: (message?: string) => void said.push(message) };
  delete process.env.MILLRACE_REQUIRE_PEERS;
  assert.equal(skipForWant(one, 'kcat'), false);
  assert.match(said[0]!, /kcat is not installed/);
  const script = readFileSync(join(import.meta.dirname, '../../../../../.ci/run'), 'utf8');
  const [, value] = /^export MILLRACE_REQUIRE_PEERS=(\S+)$/m.exec(script) ?? [];
  process.env.MILLRACE_REQUIRE_PEERS = value;
  assert.throws(() => skipForWant(one, 'kcat'), /kcat is required here/);
  assert.equal(said.length, 1);
});
