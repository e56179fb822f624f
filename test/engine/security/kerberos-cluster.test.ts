/** Brokers and controllers of Millrace and Apache Kafka authenticate to each other with Kerberos. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import type { ApiKey, RequestOf } from '#client/api.ts';
import { KnownBroker } from '#client/broker.ts';
import { type Client, connect } from '#client/client.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { clientSettings } from '#features/common/connect.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ClusterNode, freeNodePorts, type Place, startAll } from '../../support/nodes/cluster.ts';
import { Kdc, kerberosClient, requireKdc } from '../../support/nodes/kdc.ts';
import { eventually, until, waitTimeoutMs } from '../../support/nodes/until.ts';

/** Each user is allowed one cluster operation. Once a node has applied the last ACL, it has all of them. */
const clusterOperations = { 'cluster-action': 9, 'alter-configs': 11, 'describe-configs': 10 };

const settingsOf = (kdc: Kdc, name: string) => clientSettings(new Map(Object.entries(kerberosClient(kdc.jaas(name)))));

/** One of the two controllers is not active. */
async function compareLoggerAcls(kdc: Kdc, admin: Client, places: readonly Place[]): Promise<void> {
  const onCluster = { resourceType: 4, resourceName: 'kafka-cluster', patternType: 3, host: '*', permissionType: 3 };
  const acls = Object.entries(clusterOperations).map(([name, operation]) => ({
    ...onCluster,
    principal: `User:${name}`,
    operation,
  }));
  await createAcls(admin, acls);
  const timeouts = { connectTimeoutMs: waitTimeoutMs, requestTimeoutMs: waitTimeoutMs };
  const call = async <Key extends ApiKey>(user: string, port: number, key: Key, request: RequestOf<Key>) => {
    const options = {
      ...timeouts,
      ...settingsOf(kdc, user),
      tls: undefined,
      clientId: user,
      maxResponseBytes: 1 << 20,
    };
    // On a busy machine, a short session may end before the request arrives.
    return eventually(async () => {
      const broker = await KnownBroker.connect({ host: 'localhost', port }, options);
      return broker.call(key, request).finally(() => broker.connection.close());
    });
  };
  const outcomesOf = async ({ id, port, controllerPort }: Place): Promise<string[]> => {
    const resource = { resourceType: 8, resourceName: String(id) };
    const describe = { resources: [{ ...resource, configurationKeys: ['root'] }] };
    const alter = { resources: [{ ...resource, configs: [{ name: 'root', value: 'INFO' }] }], validateOnly: true };
    const outcomes: string[] = [];
    for (const [listener, at] of Object.entries({ broker: port, controller: controllerPort })) {
      await until(
        async () => (await call('describe-configs', at, apiKey.DescribeConfigs, describe)).results[0]!.errorCode === 0,
      );
      for (const user of Object.keys(clusterOperations)) {
        const [described] = (await call(user, at, apiKey.DescribeConfigs, describe)).results;
        const [altered] = (await call(user, at, apiKey.IncrementalAlterConfigs, alter)).responses;
        outcomes.push(`${listener} ${user}: ${described!.errorCode} ${altered!.errorCode} ${altered!.errorMessage}`);
      }
    }
    return outcomes;
  };
  const [theirs, ours] = await Promise.all(places.map(outcomesOf));
  assert.deepEqual(ours, theirs);
}

test('a mixed cluster replicates through re-authentication, ticket expiry and a KDC outage', async (t) => {
  if (!requireKdc(t) || !requireApacheKafka(t)) return;
  const kdc = await Kdc.start();
  t.after(() => kdc.stop());
  for (const name of ['kafka/localhost', 'alice', ...Object.keys(clusterOperations)]) kdc.add(name);
  // Only Millrace nodes read KAFKA_OPTS here, so only their tickets are short-lived.
  process.env.KAFKA_OPTS = `-Djava.security.krb5.conf=${kdc.writeKrb5Conf('short.conf', '3s')}`;
  process.env.MILLRACE_LOG_LEVEL = 'debug';
  const places = await freeNodePorts(2);
  const nodes = places.map((place) => {
    const properties = {
      ...kdc.nodeProperties(),
      'advertised.listeners': `PLAINTEXT://localhost:${place.port},CONTROLLER://localhost:${place.controllerPort}`,
      'controller.quorum.voters': places.map(({ id, controllerPort }) => `${id}@localhost:${controllerPort}`).join(),
      'connections.max.reauth.ms': '3000',
      // Each broker stays the leader of one partition.
      'broker.session.timeout.ms': String(waitTimeoutMs),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:kafka;User:alice',
    };
    return new ClusterNode(place, places, { of: place.id === 1 ? 'apache' : 'millrace', properties });
  });
  await startAll(t, nodes);
  delete process.env.KAFKA_OPTS;
  const count = (event: string): number => nodes[1]!.running.lines.filter((line) => line.includes(event)).length;
  await using client = await connect({ bootstrap: `localhost:${places[1]!.port}`, ...settingsOf(kdc, 'alice') });
  await eventually(async () => (await client.admin.nodes()).length === 2, 'both brokers are registered');
  await client.admin.createTopic({ name: 'shared', partitions: 2, replicationFactor: 2 });
  await using producer = client.producer({ acks: 'all' });
  const replicate = async (): Promise<void> => {
    for (const partition of [0, 1]) await producer.send({ topic: 'shared', partition, value: 'x' });
    await eventually(async () => {
      const { topics } = await client.call(apiKey.Metadata, { topics: [{ name: 'shared', topicId: zeroUuid }] });
      return topics[0]?.partitions.every(({ isrNodes }) => isrNodes.length === 2);
    }, 'all replicas are in sync');
  };
  await replicate();
  await t.test('loggers require the same ACLs as in Apache Kafka', () => compareLoggerAcls(kdc, client, places));
  await until(() => count('has re-authenticated') > 0);

  // Our follower's connection to Apache Kafka is always in use, so it needs a new ticket when its session ends.
  await kdc.stop();
  await until(() => count('no KDC can be reached') > 0);
  const logins = (): number =>
    readFileSync(join(kdc.home, 'kdc.log'), 'utf8').match(/AS_REQ.*ISSUE.*kafka\/localhost\S+ for krbtgt/g)!.length;
  const loginsBefore = logins();
  await kdc.resume();
  await until(() => logins() > loginsBefore);
  await replicate();
  await client.admin.createTopic({ name: 'later', partitions: 1, replicationFactor: 2 });
  await until(async () => (await client.admin.topics()).includes('later'));
});
