import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { clientSideOf } from '#engine/base/tls.ts';
import { listenerMaterial } from '#engine/io/tls/listener-material.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { oid, sequence } from '#features/common/certificates/der-writer.ts';
import { setJavaOptions } from '../../../../support/nodes/java-options.ts';
import { makeTempDir } from '../../../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { type BareCertificate, bareCertificate, extension } from '../../../../support/samples/bare-certificates.ts';
import { serverProperties } from '../../../../support/worlds/controller-fixture.ts';

const load = (properties: Record<string, string>) => loadMaterial(tlsSettings((key) => properties[key] ?? null));

function ofListener(properties: Record<string, string>) {
  const config = parseBrokerConfig(new Map([...serverProperties, ...Object.entries(properties)]));
  return listenerMaterial(resolveBroker(config, noDynamicConfigs), 'SSL');
}

function fileOf(text: string): string {
  const path = join(makeTempDir(), 'store.pem');
  writeFileSync(path, text);
  return path;
}

test('obsolete protocols and cipher suites are skipped with a warning, unless nothing is left', async () => {
  const obsolete = 'TLS_ECDH_RSA_WITH_AES_256_GCM_SHA384';
  const { minVersion, maxVersion, ciphers, warning } = await load({
    'ssl.enabled.protocols': 'TLSv1.2,TLSv1.1,TLSv1',
    'ssl.cipher.suites': `TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,${obsolete}`,
  });
  assert.deepEqual([minVersion, maxVersion, ciphers], ['TLSv1.2', 'TLSv1.2', 'ECDHE-RSA-AES256-GCM-SHA384']);
  assert.match(warning ?? '', /not used: TLSv1.1, TLSv1, ECDH-RSA-AES256-GCM-SHA384$/);
  assert.equal((await load({})).warning, undefined);
  assert.throws(() => load({ 'ssl.enabled.protocols': 'TLSv1.1,TLSv1' }), /has TLSv1.1, TLSv1: only/);
  assert.throws(() => load({ 'ssl.enabled.protocols': 'TLSv1.2,TLSv13' }), /has TLSv13: only/);
  await assert.rejects(load({ 'ssl.cipher.suites': obsolete }), /does not support/);
});

test('a listener and its outbound connections each use the valid key for their purpose, in any order', async () => {
  const forClients = { extensions: [extension('2.5.29.37', sequence(oid('1.3.6.1.5.5.7.3.2')))] };
  const server = bareCertificate('server', { isOnlyForServers: true });
  const client = bareCertificate('client', forClients);
  const expired = bareCertificate('expired', { days: -1 });
  const chosenOf = async (...entries: BareCertificate[]) => {
    const location = fileOf(entries.map(({ key, certificate }) => key + certificate).join(''));
    const material = await ofListener({ 'ssl.keystore.location': location });
    return [material, clientSideOf(material)].map(({ key }) => entries.find((each) => each.key === key)?.name);
  };
  assert.deepEqual(await chosenOf(expired, client, server), ['server', 'client']);
  assert.deepEqual(await chosenOf(server, client, expired), ['server', 'client']);
  assert.deepEqual(await chosenOf(server), ['server', 'server']);
  assert.deepEqual(await chosenOf(bareCertificate('first'), bareCertificate('second')), ['first', 'first']);
});

test('the trust store of the JVM replaces the public CAs for clients and for servers', async (t) => {
  const { authority, trustStore } = new TestCertificates();
  setJavaOptions(t, `-Djavax.net.ssl.trustStore=${trustStore}`);
  const required = { 'ssl.client.auth': 'required' };
  const material = await ofListener(required);
  assert.deepEqual(material.trusted, [authority.certificate]);
  assert.deepEqual(clientSideOf(material).trusted, [authority.certificate]);
  process.env.KAFKA_OPTS = `-Djavax.net.ssl.trustStore=${fileOf('no certificates')}`;
  await assert.rejects(ofListener(required), /is not in PEM/);
  await assert.rejects(ofListener({}), /is not in PEM/);
  // Java falls back to its own CAs too.
  process.env.KAFKA_OPTS = '-Djavax.net.ssl.trustStore=/absent';
  assert.equal((await ofListener(required)).trusted, null);
});
