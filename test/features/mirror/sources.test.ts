/** The ways in which brokers authenticate to the source of a mirror. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect } from '#client/client.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { startBroker } from '#features/embed/index.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Kdc, kerberosClient, requireKdc } from '../../support/nodes/kdc.ts';
import { Millrace, propertiesText } from '../../support/nodes/millrace.ts';
import { startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { jaas, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';

type Properties = Readonly<Record<string, string>>;

/** Mirrors and promotes a topic of a node with these properties. With `beforeRestart`, the destination restarts in between. */
async function migrate(
  t: TestContext,
  ofNode: Properties,
  ofClient: string,
  beforeRestart?: () => void,
): Promise<void> {
  const [port, controllerPort] = await freePorts(2);
  const properties = {
    'advertised.listeners': `PLAINTEXT://localhost:${port},CONTROLLER://localhost:${controllerPort}`,
    'controller.quorum.bootstrap.servers': `localhost:${controllerPort}`,
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '1',
    ...ofNode,
  };
  const file = join(tempDirFor(t), 'source.properties');
  writeFileSync(file, ofClient);
  await using _source = await new Millrace({ properties }, [port, controllerPort], tempDirFor(t)).serving();
  await using target = await startBroker({ logLevel: 'error' });
  const ours = new InProcessCli(target.address);
  {
    await using client = await connect({ ...clientSettings(readPropertiesFile(file)), bootstrap: `localhost:${port}` });
    await client.admin.createTopic({ name: 'orders', partitions: 1 });
    await using producer = client.producer();
    await producer.send({ topic: 'orders', value: 'first' });
  }
  const flags = `--from localhost:${port} --source-config ${file} --topics orders`;
  await ours.run(`mirror check ${flags}`);
  await ours.run(`mirror create old ${flags}`);
  if (beforeRestart !== undefined) {
    beforeRestart();
    await target.node.stop();
    await target.node.start();
  }
  await ours.run('mirror promote old --quiet-period 0s');
  assert.deepEqual(
    (await target.read('orders')).map(({ value }) => value),
    ['first'],
  );
}

test('properties may have a BOM, CRLF and trailing blanks', async (t) => {
  const text = propertiesText(saslClient('PLAIN')).replaceAll('\n', ' \r\n');
  await migrate(t, saslNode(), `\uFEFF${text}`);
});

test('brokers get OAUTHBEARER tokens from the provider', async (t) => {
  const oauth = await startOauthProvider(t);
  const ofClient = {
    ...saslClient('OAUTHBEARER'),
    'sasl.jaas.config': jaas('OAUTHBEARER', { clientId: 'mirror', clientSecret: 'any' }),
    'sasl.oauthbearer.token.endpoint.url': oauth.tokenUrl,
    'org.apache.kafka.sasl.oauthbearer.allowed.urls': oauth.tokenUrl,
  };
  await migrate(t, saslNode(oauth), propertiesText(ofClient));
});

test('brokers get Kerberos tickets with a keytab', async (t) => {
  if (!requireKdc(t)) return;
  const kdc = await Kdc.start();
  t.after(() => kdc.stop());
  for (const name of ['kafka/localhost', 'mirror']) kdc.add(name);
  await migrate(t, kdc.nodeProperties(), propertiesText(kerberosClient(kdc.jaas('mirror'))));
});

test('brokers need neither the PKCS12 keystore nor the JKS truststore as a file', async (t) => {
  if (!requireApacheKafka(t)) return;
  const certificates = new TestCertificates();
  const [keystore, truststore] = ['client.p12', 'trusted.jks'].map((name) => join(certificates.directory, name));
  const run = (program: string, line: string) => execFileSync(program, line.split(' '), { stdio: 'pipe' });
  run('openssl', `pkcs12 -export -in ${certificates.keyStore('mirror')} -out ${keystore} -passout pass:key-secret`);
  run(
    'keytool',
    `-importcert -noprompt -file ${certificates.trustStore} -keystore ${truststore} -storetype JKS -storepass trust-secret`,
  );
  const ofNode = {
    'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    'ssl.client.auth': 'required',
    ...certificates.properties(certificates.keyStore('node', ['localhost'])),
  };
  const ofClient = {
    'security.protocol': 'SSL',
    'ssl.keystore.type': 'PKCS12',
    'ssl.keystore.location': keystore,
    'ssl.keystore.password': 'key-secret',
    'ssl.truststore.location': truststore,
    'ssl.truststore.password': 'trust-secret',
  };
  await migrate(t, ofNode, propertiesText(ofClient), () => {
    for (const file of [keystore, truststore]) rmSync(file);
  });
});
