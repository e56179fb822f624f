import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { environmentConfigFor, toolSettings } from '#cli/kit/tool-connection.ts';

test("the environment's properties apply only if every address is of its cluster", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tool-connection-'));
  const file = join(folder.path, 'admin.properties');
  writeFileSync(file, '');
  const environment = { MILLRACE_SERVER: 'host1:9092,host2:9092', MILLRACE_COMMAND_CONFIG: file };
  assert.equal(environmentConfigFor('host4:9092', environment), undefined);
  const nodes = [{ host: 'host4' }, { host: '::1' }];
  writeFileSync(join(folder.path, 'cluster.json'), JSON.stringify({ port: 9092, nodes }));
  for (const own of ['host2:9092', 'HOST1:9092, host4:9092', 'SASL_SSL://host4:9093', '[::1]:9092'])
    assert.equal(environmentConfigFor(own, environment), file, own);
  for (const other of ['other:9092', 'host1:9092,other:9092', 'host1:19092', 'host4:9094', 'host1', ''])
    assert.equal(environmentConfigFor(other, environment), undefined, other);
  assert.equal(environmentConfigFor('host1:9092', { ...environment, MILLRACE_COMMAND_CONFIG: '' }), undefined);
});

test('an explicit PLAINTEXT is a security setting, and a timeout is not', () => {
  assert.equal(toolSettings(new Map([['security.protocol', 'PLAINTEXT']])).hasOwnSecurity, true);
  assert.equal(toolSettings(new Map([['request.timeout.ms', '1']])).hasOwnSecurity, undefined);
});
