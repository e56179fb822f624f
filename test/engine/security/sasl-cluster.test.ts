/** Millrace and Apache Kafka nodes authenticate to each other and renew their sessions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type Member, TestCluster } from '../../support/nodes/cluster.ts';
import { startOauthProvider } from '../../support/nodes/oauth-provider.ts';
import { admin, jaas, ownAuthentication, saslNode } from '../../support/nodes/sasl-properties.ts';
import { eventually } from '../../support/nodes/until.ts';

const user = `SCRAM-SHA-256=[name=${admin.username},password=${admin.password}]`;
/** Nodes renew a session in its last seventh, and must have time for that on a busy machine. */
const shortSessionMs = '10000';
/** Settings that only Apache Kafka needs, because Millrace has one way to do this. */
const ofApache = {
  'listener.name.plaintext.scram-sha-512.sasl.jaas.config': jaas('SCRAM-SHA-512', admin),
  'listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class':
    'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
  'listener.name.plaintext.oauthbearer.sasl.login.callback.handler.class':
    'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler',
};

test('Millrace and Apache Kafka nodes authenticate with every mechanism, and continue after their sessions expire', async (t) => {
  if (!requireApacheKafka(t)) return;
  const oauth = await startOauthProvider(t);
  const urls = `${oauth.keysUrl},${oauth.tokenUrl}`;
  const properties = {
    ...saslNode(oauth),
    'connections.max.reauth.ms': shortSessionMs,
    'sasl.oauthbearer.token.endpoint.url': oauth.tokenUrl,
    'org.apache.kafka.sasl.oauthbearer.allowed.urls': urls,
    'listener.name.plaintext.scram-sha-256.sasl.jaas.config': jaas('SCRAM-SHA-256', admin),
    'listener.name.plaintext.oauthbearer.sasl.jaas.config': jaas('OAUTHBEARER', {
      clientId: admin.username,
      clientSecret: 'any',
    }),
  };
  const member = (id: number, of: Member['of'], mechanism: string): Member => ({
    id,
    of,
    roles: 'broker,controller',
    properties: {
      ...properties,
      ...(of === 'apache' ? ofApache : {}),
      'sasl.mechanism.inter.broker.protocol': mechanism,
    },
  });
  process.env.MILLRACE_LOG_LEVEL = 'debug';
  const members = [
    member(1, 'millrace', 'PLAIN'),
    member(2, 'millrace', 'OAUTHBEARER'),
    member(3, 'apache', 'SCRAM-SHA-256'),
  ];
  process.env.JAVA_TOOL_OPTIONS = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${urls}`;
  const cluster = await TestCluster.start(members, t, ['--add-scram', user]);
  await using client = await connect({
    bootstrap: cluster.bootstrap(1),
    authenticate: ownAuthentication('SCRAM-SHA-256'),
  });
  await client.admin.createTopic({ name: 'shared', partitions: 3, replicationFactor: 3 });
  const areInSync = async (): Promise<true | undefined> => {
    const { topics } = await client.call(apiKey.Metadata, { topics: [{ name: 'shared', topicId: zeroUuid }] });
    return topics[0]?.partitions.every(({ isrNodes }) => isrNodes.length === 3) === true ? true : undefined;
  };
  await eventually(areInSync, 'all replicas are in sync');
  const events = (id: number, event: string): string[] =>
    cluster.node(id).running.lines.filter((line) => line.includes(event));
  const renewed = 'has re-authenticated';
  await eventually(
    async () => (events(1, renewed).length > 3 && events(2, renewed).length > 3 ? true : undefined),
    renewed,
  );
  await using producer = client.producer({ acks: 'all' });
  for (let partition = 0; partition < 3; partition++) await producer.send({ topic: 'shared', partition, value: 'x' });
  await eventually(areInSync, 'all replicas are still in sync');
  const logins = [...events(1, 'has authenticated'), ...events(2, 'has authenticated')].join();
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256', 'OAUTHBEARER']) assert.match(logins, new RegExp(`"${mechanism}"`));
  for (const id of [1, 2])
    assert.doesNotMatch(cluster.node(id).running.output(), /authentication failed|SASL session expired/);
});
