import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListenerSettingsCache } from '#engine/connections/listener-settings.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues, protocolOf, protocolWarnings, usesSasl, usesTls } from '#engine/security/protocols.ts';

const fixed = parseBrokerConfig(
  new Map([
    ...builtInProperties(),
    ['listeners', 'Outer://127.0.0.1:9092,OTHER://127.0.0.1:9094,CONTROLLER://127.0.0.1:9093'],
    ['advertised.listeners', 'Outer://127.0.0.1:9092'],
    ['inter.broker.listener.name', 'OUTER'],
    ['listener.security.protocol.map', 'outer:sasl_ssl,OTHER:SASL_SSL,CONTROLLER:SSL'],
    ['ssl.client.auth', 'required'],
    ['listener.name.outer.ssl.client.auth', 'requested'],
    ['listener.name.outer.sasl.jaas.config', 'a;'],
    ['listener.name.outer.scram-sha-256.sasl.jaas.config', 'b;'],
  ]),
);

test('each listener gets its protocol from the map, case-insensitively', () => {
  assert.equal(protocolOf(fixed.protocolMap, 'OUTER'), 'SASL_SSL');
  assert.equal(protocolOf(fixed.protocolMap, 'CONTROLLER'), 'SSL');
  const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
  assert.deepEqual(protocols.map(usesTls), [false, true, false, true]);
  assert.deepEqual(protocols.map(usesSasl), [false, false, true, true]);
});

test('listener settings override general ones, and mechanism settings override both', () => {
  const config = resolveBroker(fixed, noDynamicConfigs);
  assert.equal(listenerValues(config, 'CONTROLLER').text('ssl.client.auth'), 'required');
  assert.equal(listenerValues(config, 'OUTER').text('ssl.client.auth'), 'requested');
  assert.equal(listenerValues(config, 'OUTER', 'PLAIN').text('sasl.jaas.config'), 'a;');
  assert.equal(listenerValues(config, 'OUTER', 'SCRAM-SHA-256').text('sasl.jaas.config'), 'b;');
  assert.equal(listenerValues(config, 'CONTROLLER', 'SCRAM-SHA-256').textOrNull('sasl.jaas.config'), null);
});

test('ssl.client.auth without a listener prefix does not apply to SASL clients', () => {
  assert.equal(listenerValues(resolveBroker(fixed, noDynamicConfigs), 'OTHER').text('ssl.client.auth'), 'none');
  const [warning, ...others] = protocolWarnings(fixed);
  assert.match(
    warning!,
    /^ssl.client.auth=required does not apply to OTHER, .* set listener.name.other.ssl.client.auth /,
  );
  assert.deepEqual(others, []);
});

test('invalid certificate mapping rules do not lock out other clients', () => {
  const config = resolveBroker(
    parseBrokerConfig(
      new Map([
        ...builtInProperties(),
        ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:SSL'],
        ['ssl.principal.mapping.rules', 'RULE:('],
      ]),
    ),
    noDynamicConfigs,
  );
  assert.equal(new ListenerSettingsCache(() => config).of('PLAINTEXT').protocol, 'PLAINTEXT');
  assert.throws(() => new ListenerSettingsCache(() => config).of('CONTROLLER'), /Invalid rule/);
});

test('settings for an unknown listener or mechanism are reported', () => {
  const wrong = ['listener.name.OTHER.ssl.client.auth', 'listener.name.other.PLAIN.sasl.jaas.config'];
  const right = ['listener.name.other.plain.sasl.jaas.config', 'listener.name.other.sasl.jaas.config'];
  const config = parseBrokerConfig(
    new Map([
      ...builtInProperties(),
      ['listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,OTHER:SSL'],
      ...[...right, ...wrong].map((key) => [key, 'none'] as const),
    ]),
  );
  const [warning, ...others] = protocolWarnings(config);
  assert(warning?.endsWith(`in lower case): ${wrong.join(', ')}`), warning);
  assert.deepEqual(others, []);
});

test("a broker's dynamic setting replaces the one in the file, unless it is invalid", () => {
  const ofBroker = (text: string) =>
    resolveBroker(fixed, {
      clusterWide: new Map(),
      ofBroker: new Map([
        ['listener.name.outer.ssl.client.auth', text],
        ['ssl.client.auth', 'requested'],
      ]),
    });
  assert.equal(listenerValues(ofBroker('required'), 'OUTER').text('ssl.client.auth'), 'required');
  assert.equal(listenerValues(ofBroker('perhaps'), 'OUTER').text('ssl.client.auth'), 'requested');
  assert.equal(listenerValues(ofBroker('required'), 'CONTROLLER').text('ssl.client.auth'), 'requested');
});
