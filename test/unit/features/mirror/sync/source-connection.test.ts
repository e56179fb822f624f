import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { portableProperties, sourceSettings } from '#features/mirror/sync/source-connection.ts';
import { jaas } from '../../../../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';

const plain = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN' };

test('key stores are converted to PEM, and irrelevant configs are dropped', async () => {
  const certificates = new TestCertificates();
  const stores = certificates.properties(certificates.keyStore('mirror'));
  const others = { 'ssl.endpoint.identification.algorithm': '', 'sasl.jaas.config': 'unused', 'linger.ms': '5' };
  const properties = await portableProperties({ 'security.protocol': 'ssl', ...stores, ...others });
  rmSync(certificates.directory, { recursive: true });
  assert.deepEqual(Object.keys(properties).sort(), [
    'security.protocol',
    'ssl.endpoint.identification.algorithm',
    'ssl.keystore.certificate.chain',
    'ssl.keystore.key',
    'ssl.truststore.certificates',
  ]);
  const { key, trusted, checksHostNames } = await sourceSettings('source:9093', properties).tls!();
  assert.match(key!, /BEGIN PRIVATE KEY/);
  assert.deepEqual([trusted?.length, checksHostNames], [1, false]);
  await assert.rejects(portableProperties({ 'security.protocol': 'SSL', ...stores }), /^ConfigError: cannot read /);
});

test('the command stores its JAAS config, and a broker never uses local JAAS or token files', async (t) => {
  const file = join(tempDirFor(t), 'jaas.conf');
  writeFileSync(file, `KafkaClient { ${jaas('PLAIN', { username: 'me', password: 'hunter2' })} };`);
  process.env.KAFKA_OPTS = `-Djava.security.auth.login.config=${file}`;
  t.after(() => delete process.env.KAFKA_OPTS);
  assert.match((await portableProperties(plain))['sasl.jaas.config'], /hunter2/);
  assert.throws(() => sourceSettings('source:9092', plain), /PLAIN needs sasl.jaas.config/);
  for (const url of [`file://${file}`, 'https://me:hunter2@provider.test/token']) {
    const oauth = { ...plain, 'sasl.mechanism': 'OAUTHBEARER', 'sasl.oauthbearer.token.endpoint.url': url };
    assert.throws(
      () => sourceSettings('source:9092', oauth),
      /must be an http or https URL without a user or password$/,
    );
  }
});

test('an invalid JAAS config is refused without being quoted', () => {
  for (const text of ['hunter2', 'M hunter2;', 'M required username=me hunter2;', 'M required password="hunter2']) {
    assert.throws(
      () => sourceSettings('source:9092', { ...plain, 'sasl.jaas.config': text }),
      (error: Error) => error.name === 'ConfigError' && !error.message.includes('hunter2'),
    );
  }
});
