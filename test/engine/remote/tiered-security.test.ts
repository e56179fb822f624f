/** The tiered storage thread is a client of its own cluster, so it must authenticate on secured listeners. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace } from '../../support/nodes/millrace.ts';
import { jaas } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir, tempDirFor } from '../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../support/nodes/test-certificates.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../../support/nodes/tiered-topic.ts';

const certificates = new TestCertificates();
const clientPrefix = 'rlmm.config.remote.log.metadata.common.client.';

const withCertificate = { 'inter.broker.listener.name': 'CLOSED' };
const withPassword = {
  'inter.broker.listener.name': 'PLAINTEXT',
  'remote.log.metadata.manager.listener.name': 'login',
  [`${clientPrefix}sasl.mechanism`]: 'PLAIN',
  [`${clientPrefix}sasl.jaas.config`]: jaas('PLAIN', { username: 'tier', password: 'tier-secret' }),
};

for (const keys of [withPassword, withCertificate]) {
  test(`a single node tiers over TLS with a ${keys === withPassword ? 'password' : 'certificate'}`, async (t) => {
    const [port, controllerPort, closedPort, loginPort] = await freePorts(4);
    const store = tempDirFor(t);
    const listeners = `PLAINTEXT://127.0.0.1:${port},CLOSED://127.0.0.1:${closedPort},LOGIN://127.0.0.1:${loginPort}`;
    const properties = {
      listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
      'advertised.listeners': listeners,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CLOSED:SSL,LOGIN:SASL_SSL,CONTROLLER:PLAINTEXT',
      'listener.name.closed.ssl.client.auth': 'required',
      'listener.name.login.sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.login.plain.sasl.jaas.config': jaas('PLAIN', { user_tier: 'tier-secret' }),
      ...certificates.properties(certificates.keyStore('node', ['127.0.0.1'])),
      ...tieringProperties(store),
      ...keys,
    };
    await using node = await new Millrace({ properties }, [port, controllerPort], makeTempDir()).serving();
    await using client = await connect({ bootstrap: `127.0.0.1:${port}` });
    await client.admin.createTopic({ name: 'secured', configs: tieredAtOnce });
    const topic = new TieredTopic(client, 'secured', store);
    await topic.write(10);
    await topic.untilOnlyRemote();
    await topic.assertReadable();
    assert.doesNotMatch(node.output(), /tier-secret/);
  });
}
