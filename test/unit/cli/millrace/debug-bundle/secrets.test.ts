import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { metricsAddress, metricsListenerIn } from '#cli/millrace/debug-bundle/cluster-parts.ts';
import { logTail } from '#cli/millrace/debug-bundle/local-parts.ts';
import { Secrets } from '#cli/millrace/debug-bundle/secrets.ts';
import { nodeKeys } from '#engine/metadata/config/definitions.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

test('all passwords are redacted, including per-listener ones, as are unknown configs', () => {
  const passwords = [...nodeKeys.values()].filter(({ type }) => type === 'PASSWORD').map(({ name }) => name);
  const names = [
    ...passwords,
    ...passwords.map((name) => `listener.name.outside.${name}`),
    'config.providers.vault.param.token',
  ];
  const jaas = 'PlainLoginModule required username="admin" password="hush one" user_bob="hush two";';
  const secrets = new Secrets();
  const shown = secrets.withoutSecrets(
    new Map([
      ...names.map((name, at) => [name, `hush-${at}`] as const),
      ['listener.name.outside.plain.sasl.jaas.config', jaas],
      ['MIIEvQhushANBgkqhkiG9w0BAQEFAASC', ''],
      ['listener.name.outside.ssl.keystore.location', '/keys/a.p12'],
      ['our.number', '1000000'],
    ]),
  );
  assert.ok(passwords.length > 5);
  assert.doesNotMatch(JSON.stringify(shown), /hush/);
  assert.equal(shown['listener.name.outside.ssl.keystore.location'], '/keys/a.p12');
  assert.equal(secrets.clean('hush two, hush-12 and 1000000'), '[hidden], [hidden] and 1000000');
});

test('values that look like secrets are redacted, and JSON stays valid', () => {
  const texts = [
    'https://me:hush@example.com/keys',
    'https://example.com/token?client_secret=hush',
    'authorization: Bearer hush.hush.hush',
    'eyJhushGciOiJ.eyJhushWIiOiI.hush',
    'Module required password="hush hush";',
    'ssl.key.password=hush and more',
    '-----BEGIN ENCRYPTED PRIVATE KEY-----\nhush\nhush==\n-----END ENCRYPTED PRIVATE KEY-----',
  ];
  for (const text of texts) {
    assert.doesNotMatch(new Secrets().clean(text), /hush/);
    assert.doesNotMatch(JSON.parse(new Secrets().clean(JSON.stringify({ text, password: 'hush' }))).text, /hush/);
  }
});

test('the tail of a long log starts at a line boundary, and a directory is not read as a log', (t) => {
  const home = tempDirFor(t);
  writeFileSync(join(home, 'log'), `${'x'.repeat(9 * 1024 * 1024)}\r\nlast\r\n`);
  assert.equal(logTail(join(home, 'log')), 'last\r\n');
  assert.throws(() => logTail(home), /is not a file/);
});

test("metrics are fetched from the broker's host, never from the local loopback instead", () => {
  assert.equal(metricsAddress('http://0.0.0.0:9644', 'b1.example.com'), 'http://b1.example.com:9644');
  assert.equal(metricsAddress('http://[::]:9644', 'fd00::1'), 'http://[fd00::1]:9644');
  assert.equal(metricsAddress('http://127.0.0.1:9644', 'localhost'), 'http://127.0.0.1:9644');
  assert.throws(() => metricsAddress('http://127.0.0.1:9644', 'b1.example.com'), /run the command there/);
  assert.throws(() => metricsAddress('', 'localhost'), /reports no metrics address/);
});

test('the default metrics listener is assumed if a broker does not report that config', () => {
  assert.equal(metricsListenerIn([]), 'http://127.0.0.1:9644');
  assert.equal(metricsListenerIn([{ name: 'millrace.metrics.listener', value: '' }]), '');
});
