/** What an operator sees when certificates expire, or keep a follower from replicating. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { surveyHealth } from '#features/gateway/console/health/survey.ts';
import { conditionWarnings } from '#features/health/conditions.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { getPage, scrape } from '../../support/nodes/read-metrics.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { until } from '../../support/nodes/until.ts';
import { bareCertificate } from '../../support/samples/bare-certificates.ts';

test('a node reports an expiring certificate everywhere, and fetches OAuth keys before any login', async (t) => {
  const certificates = new TestCertificates();
  const provider = await startOauthProvider(t);
  const [port, controller, secure, metrics, https] = await freePorts(5);
  const store = join(certificates.directory, 'soon.pem');
  const { key, certificate } = bareCertificate('soon', { days: 10 });
  writeFileSync(store, key + certificate);
  const listeners = `PLAINTEXT://127.0.0.1:${port},APPS://127.0.0.1:${secure},CONTROLLER://127.0.0.1:${controller}`;
  const properties = {
    ...certificates.properties(store),
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,APPS:SASL_SSL,CONTROLLER:PLAINTEXT',
    'millrace.metrics.listener': `http://127.0.0.1:${metrics}`,
    'millrace.http.listeners': `https://127.0.0.1:${https}`,
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': provider.keysUrl,
    'sasl.oauthbearer.expected.issuer': provider.issuer,
    'sasl.oauthbearer.expected.audience': provider.audience,
    'org.apache.kafka.sasl.oauthbearer.allowed.urls': provider.keysUrl,
  };
  const node = await startMillrace({ properties, without: ['controller.quorum.bootstrap.servers'] }, t);
  await until(() => provider.keyRequests() > 0);
  const warning = /the certificate of CN=soon in the keystore of APPS, http expires at/;
  assert.match(node.output(), warning);
  assert.doesNotMatch(node.output(), /CN=authority/);
  const page = await scrape(metrics);
  const secondsLeft = (labels: Record<string, string>): number =>
    page.sum('millrace_certificate_expiry_timestamp_seconds', { listener: 'APPS', ...labels }) - Date.now() / 1000;
  assert.equal(Math.round(secondsLeft({ store: 'keystore', subject: 'CN=soon' }) / 86_400), 10);
  assert.equal(Math.round(secondsLeft({ store: 'truststore', subject: 'CN=authority' }) / 86_400), 3650);
  assert.match((await getPage(metrics, '/healthz')).text, warning);
  const cli = new InProcessCli(`127.0.0.1:${port}`);
  for (const command of ['status', 'status --check', 'doctor']) assert.match(await cli.run(command, 0), warning);
  const { warnings } = JSON.parse(await cli.run('status --check --format json', 0));
  assert.deepEqual(warnings.map(Object.keys), [['what', 'advice']]);
});

test('only a certificate that is still valid is an advance notice', () => {
  const lasting = (subject: string, ms: number) => {
    return { listener: 'SSL', store: 'keystore', serial: '1', subject, notAfterMs: Date.now() + ms };
  };
  const certificates = [lasting('CN=soon', 86_400_000), lasting('CN=old', -1)];
  assert.deepEqual(
    conditionWarnings(1, { stalledReplicas: 1, certificates }).map(({ what, isAdvanceNotice = false }) => [
      /cannot replicate|expire[sd]/.exec(what)?.[0],
      isAdvanceNotice,
    ]),
    [
      ['cannot replicate', false],
      ['expired', false],
      ['expires', true],
    ],
  );
});

test('a follower that does not trust its leader logs why, counts it, and does not look healthy', async (t) => {
  const certificates = new TestCertificates();
  const store = certificates.keyStore('node', ['another.example.test']);
  const ports = await freePorts(8);
  const members = [1, 2].map((id) => {
    const [plain, secure, metrics] = ports.slice(3 * id - 3);
    const listeners = `PLAINTEXT://127.0.0.1:${plain},SSL://127.0.0.1:${secure},CONTROLLER://127.0.0.1:${ports[5 + id]}`;
    const properties = {
      ...certificates.properties(store),
      listeners,
      'advertised.listeners': listeners,
      'controller.quorum.voters': `1@127.0.0.1:${ports[6]},2@127.0.0.1:${ports[7]}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'SSL',
      'replica.lag.time.max.ms': '600000',
      'millrace.metrics.listener': `http://127.0.0.1:${metrics}`,
    };
    return { id, of: 'millrace', roles: 'broker,controller', properties } as const;
  });
  const cluster = await TestCluster.start(members, t);
  const bootstrap = `127.0.0.1:${ports[0]}`;
  await using client = await connect({ bootstrap });
  await client.admin.createTopic({ name: 'orders', partitions: 2, replicationFactor: 2 });
  await using producer = client.producer({ acks: 1 });
  for (const partition of [0, 1]) await producer.send({ topic: 'orders', partition, value: 'a' });
  await until(async () => (await scrape(ports[5])).value('millrace_stalled_replicas') === 1);
  assert.ok((await scrape(ports[5])).sum('millrace_peer_failures_total', { peer: 'node' }) > 1);
  assert.match(
    cluster.node(2).running.output(),
    new RegExp(`"node":1,"address":"127.0.0.1:${ports[1]}","reason":".*altnames`),
  );
  const cli = new InProcessCli(bootstrap);
  await until(async () => /Broker 2 cannot replicate 1 partition/.test(await cli.run('status', 0)));
});

test('status, doctor and the console name the expiring certificate or rejected store of a controller-only node', async (t) => {
  const certificates = new TestCertificates();
  const store = join(certificates.directory, 'soon.pem');
  const ports = await freePorts(2);
  const listeners = `CONTROLLER://127.0.0.1:${ports[0]},SECURE://127.0.0.1:${ports[1]}`;
  const common = { 'controller.quorum.voters': `1@127.0.0.1:${ports[0]}` };
  const properties = {
    ...common,
    ...certificates.properties(store),
    listeners,
    'advertised.listeners': listeners,
    'controller.listener.names': 'CONTROLLER,SECURE',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,SECURE:SSL',
  };
  const { key, certificate } = bareCertificate('soon', { days: 10 });
  writeFileSync(store, key + certificate);
  const cluster = await TestCluster.start(
    [
      { id: 1, roles: 'controller', properties },
      { id: 2, roles: 'broker', properties: common },
    ],
    t,
  );
  const cli = new InProcessCli(cluster.bootstrap());
  const warning = /On controller 1, the certificate of CN=soon in the keystore of SECURE expires at/;
  await until(async () => warning.test(await cli.run('status', 0)));
  assert.doesNotMatch(await cli.run('status --check', 0), /On broker/);
  assert.match(await cli.run('doctor', 0), warning);
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  assert.match(JSON.stringify((await surveyHealth(client, '_schemas')).problems), warning);
  const renewed = bareCertificate('soon');
  writeFileSync(store, renewed.key + renewed.certificate);
  await until(async () => !warning.test(await cli.run('status', 0)));
  writeFileSync(store, key + certificate.slice(0, 200));
  const rejection = /On controller 1, the new certificates of SECURE cannot be used/;
  await until(async () => rejection.test(await cli.run('status', 0)));
  assert.doesNotMatch(await cli.run('status --check', 1), /On broker/);
  assert.match(await cli.run('doctor', 0), rejection);
  writeFileSync(store, renewed.key + renewed.certificate);
  await until(async () => !rejection.test(await cli.run('status', 0)));
});

test('the gateway refuses a wrong password with 401, although a further listener has another CA', async (t) => {
  const [own, outside] = [new TestCertificates(), new TestCertificates()];
  const [port, controller, further, http] = await freePorts(4);
  const listeners = `PLAINTEXT://127.0.0.1:${port},OUTSIDE://127.0.0.1:${further},CONTROLLER://127.0.0.1:${controller}`;
  const properties = {
    ...own.properties(outside.keyStore('node', ['127.0.0.1'])),
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,OUTSIDE:SASL_SSL,CONTROLLER:PLAINTEXT',
    'millrace.http.listeners': `http://127.0.0.1:${http}`,
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.jaas.config': 'PlainLoginModule required username="a" password="right" user_a="right";',
  };
  const node = await startMillrace({ properties, without: ['controller.quorum.bootstrap.servers'] }, t);
  await until(() => /REST proxy on/.test(node.output()));
  for (const [password, status] of [
    ['wrong', 401],
    ['right', 200],
  ]) {
    const response = await fetch(`http://127.0.0.1:${http}/subjects`, {
      headers: { authorization: `Basic ${btoa(`a:${password}`)}` },
    });
    assert.equal(response.status, status, await response.text());
  }
});
