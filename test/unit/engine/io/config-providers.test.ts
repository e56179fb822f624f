import assert from 'node:assert/strict';
import fs, { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readSettings } from '#engine/coordinator/settings.ts';
import { withProvidedValues } from '#engine/io/config-providers.ts';
import { builtInProperties } from '#engine/metadata/config/broker-config.ts';
import { readBrokerConfig, readPropertiesAsWritten, readPropertiesFile } from '#features/common/properties-file.ts';
import { propertiesText } from '../../../support/nodes/millrace.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { providersIn } from '../../../support/worlds/config-providers.ts';

process.env.MILL_ZONE = `north $& \${env:MILL_ID}`;
process.env.MILL_ID = '7';

function setUp(t: TestContext) {
  const home = tempDirFor(t);
  const settings = providersIn(home);
  const fill = (text: string) => withProvidedValues(new Map([...settings, ['value', text]])).get('value');
  return { home, settings, fill };
}

test('values come from the environment, a file or a directory, and are not expanded recursively', (t) => {
  const { home, fill } = setUp(t);
  assert.equal(fill(`a \${env:MILL_ZONE}, \${env::MILL_ID}}`), `a north $& \${env:MILL_ID}, 7}`);
  assert.equal(fill(`\${file:${home}/open/a.properties:word}`), 'für dich');
  assert.equal(fill(`\${file:${home}/open/a.properties:with:colon}`), '2');
  assert.equal(fill(`\${dir:${home}/open:line}`), 'with its end\n');
  for (const text of [`\${vault:a}`, `\${env}`, `\${env:MILL_ID`, '']) assert.equal(fill(text), text);
});

test('a variable without a value is refused, with the key and the reason', (t) => {
  const { home, settings, fill } = setUp(t);
  const errors: readonly (readonly [string, RegExp])[] = [
    ['env:MILL_NONE', /^value cannot be resolved by the provider env: the environment variable MILL_NONE is not set$/],
    ['env:PATH', /PATH does not match allowlist\.pattern/],
    ['env:a:MILL_ID', /cannot have a path/],
    ['file:word', /needs a path and a key/],
    [`file:${home}/open/a.properties:other`, /has no key other/],
    [`file:${home}/open/none:word`, /ENOENT/],
    [`file:${home}/open/inner:word`, /is not a file/],
    [`file:${home}/open-not/a.properties:word`, /is not in allowed\.paths/],
    [`file:${home}/open/../open-not/a.properties:word`, /is not in allowed\.paths/],
    [`file:${home}/open/link:word`, /is not in allowed\.paths/],
    [`dir:${home}/open:../open-not/a.properties`, /has no file/],
    [`dir:${home}/open:none`, /has no file none/],
    [`dir:${home}/open:`, /has no file/],
    [`dir:${home}/open:..`, /is not a file/],
  ];
  for (const [variable, message] of errors) {
    assert.throws(() => fill(`\${${variable}}`), { name: 'ConfigError', message }, variable);
  }
  settings.set('config.providers.env.class', 'org.example.Vault');
  assert.throws(() => fill(`\${env:MILL_ID}`), /config\.providers\.env\.class must be one of .*EnvVarConfigProvider/);
  assert.equal(fill('plain'), 'plain', 'a provider that nothing needs does no harm');
});

test('large files are rejected, as are many variables with a large total size', (t) => {
  const { home, fill } = setUp(t);
  writeFileSync(join(home, 'open/large'), 'x'.repeat(5 << 20));
  writeFileSync(join(home, 'open/medium'), 'x'.repeat(1 << 20));
  assert.throws(() => fill(`\${dir:${home}/open:large}`), /has more than 4194304 bytes/);
  assert.throws(() => fill(`\${dir:${home}/open:medium}`.repeat(1000)), /too long/);
  writeFileSync(join(home, 'open/comments'), `a=1\n#${'x'.repeat(3 << 20)}`);
  const spellings = Array.from({ length: 100 }, (_, index) => `\${file:${home}/open/${'./'.repeat(index)}comments:a}`);
  assert.equal(fill(spellings.slice(0, 5).join('')), '11111');
  assert.throws(() => fill(spellings.join('')), /all files together have more than 16777216 bytes/);
  const unclosed = `\${env:`.repeat(200_000);
  assert.equal(fill(unclosed), unclosed);
});

test('a file is read once, however many variables refer to it', (t) => {
  const { home, fill } = setUp(t);
  const reads = t.mock.method(fs, 'readFileSync');
  syncBuiltinESMExports();
  t.after(() => {
    reads.mock.restore();
    syncBuiltinESMExports();
  });
  assert.equal(fill(`\${file:${home}/open/a.properties:with:colon}`.repeat(100)), '2'.repeat(100));
  assert.equal(reads.mock.callCount(), 1);
});

test('the node and the CLI commands resolve variables identically, including in overrides', (t) => {
  const { home, settings } = setUp(t);
  const file = join(home, 'server.properties');
  const rack = `\${file:${home}/open/a.properties:word}`;
  writeFileSync(file, propertiesText(Object.fromEntries([...builtInProperties(), ...settings, ['broker.rack', rack]])));
  const override = ['num.partitions', `\${env:MILL_ID}`] as const;
  const { config } = readSettings([file, '--override', override.join('=')]);
  for (const { values } of [config, readBrokerConfig(file, [override])]) {
    assert.deepEqual([values.text('broker.rack'), values.number('num.partitions')], ['für dich', 7]);
  }
  assert.deepEqual([config.unknownKeys, config.inertKeys], [[], []]);
  assert.equal(readPropertiesFile(file).get('broker.rack'), 'für dich');
  assert.equal(readPropertiesAsWritten(file).get('broker.rack'), rack);
});
