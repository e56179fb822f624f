import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unauthenticatedListeners, unsupported } from '#engine/coordinator/supported.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';

function withProperties(changes: Readonly<Record<string, string>>): ReturnType<typeof parseBrokerConfig> {
  return parseBrokerConfig(new Map([...builtInProperties(), ...Object.entries(changes)]));
}

test('the built-in configuration uses no unsupported feature', () => {
  assert.deepEqual(unsupported(withProperties({})), []);
});

test('unsupported settings that are unsafe to ignore are reported', () => {
  const secured = withProperties({
    listeners: 'OUTER://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093',
    'advertised.listeners': 'OUTER://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093',
    'inter.broker.listener.name': 'OUTER',
    'listener.security.protocol.map': 'OUTER:SASL_SSL,CONTROLLER:SSL',
  });
  // Apache Kafka uses GSSAPI if no mechanism is set.
  const [ofClients, ofNode] = unsupported(secured);
  assert.match(ofClients!, /^listener OUTER: GSSAPI \(Kerberos\), the default SASL mechanism, needs .*Krb5LoginModule/);
  assert.match(ofNode!, /^sasl.mechanism.inter.broker.protocol, for the listener OUTER of other nodes: .*GSSAPI/);
  assert.match(unsupported(withProperties({ 'authorizer.class.name': 'Other' })).join('; '), /authorizer\.class\.name/);
});

test('a Java security plugin is rejected, unless it is an Apache Kafka class that Millrace implements', () => {
  const builder = 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder';
  const set = {
    'principal.builder.class': builder,
    'listener.name.plaintext.principal.builder.class': ` ${builder}`,
    'create.topic.policy.class.name': '',
    'sasl.oauthbearer.jwt.retriever.class': 'org.apache.kafka.common.security.oauthbearer.FileJwtRetriever',
    'metric.reporters': 'com.example.Reporter',
    // Apache Kafka only logs an error if these classes are missing.
    'security.providers': 'com.example.Fips, com.example.Other',
  };
  assert.deepEqual(unsupported(withProperties(set)), []);
  const foreign = [
    ...['alter.config.policy.class.name', 'client.quota.callback.class', 'create.topic.policy.class.name'],
    ...['principal.builder.class', 'listener.name.plaintext.principal.builder.class', 'ssl.engine.factory.class'],
    ...['sasl.login.class', 'listener.name.plaintext.plain.sasl.login.callback.handler.class'],
    ...['sasl.oauthbearer.jwt.validator.class', 'listener.name.plaintext.plain.sasl.server.callback.handler.class'],
  ];
  for (const key of foreign) {
    const [problem, ...others] = unsupported(withProperties({ ...set, [key]: 'com.example.Own' }));
    assert.ok(problem?.startsWith(`${key}=com.example.Own: Java classes cannot be loaded`), `${key}: ${problem}`);
    assert.deepEqual(others, []);
  }
});

test('CVE-2026-110985, 110952: OAUTHBEARER does not start without keys, issuer and audience', () => {
  const url = 'https://issuer.example/keys';
  const steps: readonly (readonly [key: string, value: string, lacking: RegExp])[] = [
    ['sasl.enabled.mechanisms', 'OAUTHBEARER', /needs sasl.oauthbearer.jwks.endpoint.url/],
    [
      'sasl.oauthbearer.jwks.endpoint.url',
      url,
      /is a URL that is not in org.apache.kafka.sasl.oauthbearer.allowed.urls/,
    ],
    ['org.apache.kafka.sasl.oauthbearer.allowed.urls', url, /needs sasl.oauthbearer.expected.issuer/],
    ['sasl.oauthbearer.allow.unverified.issuer', 'true', /needs sasl.oauthbearer.expected.audience/],
  ];
  const set: Record<string, string> = {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': 'a.B required username="a" password="b";',
  };
  for (const [key, value, lacking] of steps) {
    set[key] = value;
    const [problem, ...others] = unsupported(withProperties(set));
    assert.match(problem!, lacking);
    assert.deepEqual(others, []);
  }
  set['sasl.oauthbearer.expected.audience'] = 'kafka';
  assert.deepEqual(unsupported(withProperties(set)), []);
});

test('a broker that cannot authenticate to the controllers is refused', () => {
  const broker = withProperties({
    'process.roles': 'broker',
    listeners: 'PLAINTEXT://127.0.0.1:9092',
    'advertised.listeners': 'PLAINTEXT://127.0.0.1:9092',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_SSL',
  });
  assert.match(unsupported(broker).join('; '), /^sasl.mechanism.controller.protocol, for the listener CONTROLLER/);
});

test('externally reachable listeners without authentication are detected', () => {
  const config = withProperties({
    listeners: 'PLAINTEXT://0.0.0.0:9092,OPEN://:9094,CLOSED://:9095,CONTROLLER://127.0.0.1:9093',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OPEN:SSL,CLOSED:SSL,CONTROLLER:PLAINTEXT',
    'listener.name.closed.ssl.client.auth': 'required',
  });
  assert.deepEqual(
    unauthenticatedListeners(config).map(({ listener }) => listener),
    ['PLAINTEXT', 'OPEN'],
  );
});

test('a certificate from a public CA does not give full access because a truststore was left out', () => {
  const problems = (more: Readonly<Record<string, string>>) =>
    unsupported(
      withProperties({
        'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
        'ssl.client.auth': 'required',
        ...more,
      }),
    );
  assert.match(problems({}).join(), /^listener PLAINTEXT: without a truststore or an authorizer/);
  for (const [key, value] of [
    ['ssl.truststore.location', 'a.pem'],
    ['listener.name.plaintext.ssl.truststore.certificates', 'a'],
    ['authorizer.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'],
    ['ssl.client.auth', 'none'],
  ])
    assert.deepEqual(problems({ [key]: value }), [], key);
});
