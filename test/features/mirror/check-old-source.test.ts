/**
 * Runs `millrace mirror check` against a scripted broker with old API versions, and against real brokers.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createAcls, describeAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { startBroker } from '#features/embed/index.ts';
import { requireZooKeeperKafka, startZooKeeperKafka } from '../../support/apache/zookeeper-kafka.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { ScriptedBroker } from '../../support/clients/scripted-broker.ts';
import { until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';

const target = await startBroker();
after(() => target.stop());
const millrace = new InProcessCli(target.address);
const leaderAndIsr = 4;

function oldBroker(fetchVersion: number): Promise<ScriptedBroker> {
  const { Fetch, ListOffsets, Metadata, ListGroups, ApiVersions, DescribeAcls, DescribeConfigs, DescribeLogDirs } =
    apiKey;
  const maxVersions = { [Fetch]: fetchVersion, [ListOffsets]: 4, [Metadata]: 7, [leaderAndIsr]: 1, [ListGroups]: 2 };
  const ofAdmin = { [ApiVersions]: 2, [DescribeAcls]: 1, [DescribeConfigs]: 2, [DescribeLogDirs]: 1 };
  const apiKeys = Object.entries({ ...maxVersions, ...ofAdmin }).map(([key, maxVersion]) => {
    return { apiKey: Number(key), minVersion: 0, maxVersion };
  });
  const partitions = [{ partitionIndex: 0, leaderId: 1, replicaNodes: [1, 2, 3], isrNodes: [1] }];
  const configs = [{ name: 'message.format.version', value: '0.10.2-IV0', configSource: 1 }];
  const denied = { partitionIndex: 0, errorCode: errorCode.TOPIC_AUTHORIZATION_FAILED };
  return ScriptedBroker.listen(({ key, socket }) => {
    const brokers = [{ nodeId: 1, host: '127.0.0.1', port: socket.localPort }];
    const responses: Record<number, object> = {
      [ApiVersions]: { apiKeys },
      [Metadata]: { clusterId: 'old', controllerId: 1, brokers, topics: [{ name: 'orders', partitions }] },
      [DescribeConfigs]: { results: [{ resourceType: 2, resourceName: 'orders', configs }] },
      [Fetch]: { responses: [{ topic: 'orders', partitions: [denied] }] },
      // Before version 3, this is also the response to a user without the permission.
      [DescribeLogDirs]: { results: [] },
      [ListGroups]: { groups: [{ groupId: 'billing', protocolType: 'consumer' }] },
      [DescribeAcls]: { errorCode: errorCode.CLUSTER_AUTHORIZATION_FAILED },
    };
    return responses[key]!;
  });
}

test('information that Kafka 2.1 cannot report is shown as unknown, not absent', async () => {
  await using source = await oldBroker(10);
  const printed = await millrace.run(`mirror check --from ${source.bootstrap} --topics .* --acls`, 1);
  for (const line of [
    /^ok +source +.* Kafka 2\.1 or later, and it uses ZooKeeper/m,
    /^warning +topics +The source has no topic IDs/m,
    /^warning +topics +The replication factor is lower here: orders/m,
    /^warning +topics +message\.format\.version is not copied, because Millrace does not support it/m,
    /^blocker +permissions +The source's user lacks Read on: orders/m,
    /^unknown +size +.* size of 1 partition/m,
    /^blocker +acls +A permission on the cluster is missing/m,
    /^unknown +users +The API is missing/m,
    /^unknown +quotas +The API is missing/m,
  ]) {
    assert.match(printed, line);
  }
});

test('mirror create rejects a source older than Kafka 2.1, and a destination without mirroring', async () => {
  await using old = await oldBroker(8);
  assert.match(
    await millrace.run(`mirror create old --from ${old.bootstrap} --topics .*`, 1),
    /older than Kafka 2\.1, or like Azure Event Hubs/,
  );
  const printed = await new InProcessCli(old.bootstrap).run(
    `mirror create new --from ${target.address} --topics .*`,
    1,
  );
  assert.match(printed, /broker 1: UNSUPPORTED_VERSION: it is Apache Kafka/);
});

for (const release of ['2.1', '3.9'] as const) {
  test(`check recognizes Apache Kafka ${release}, and the other commands migrate from it`, async (t) => {
    if (!requireZooKeeperKafka(t, release)) return;
    await using source = await startZooKeeperKafka({ release, hasAuthorizer: true });
    const [from, topic] = [`127.0.0.1:${source.port}`, `orders-${release}`];
    await using client = await connect({ bootstrap: from });
    await client.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 });
    await using producer = client.producer();
    await producer.send({ topic, value: 'x'.repeat(500_000) });
    const printed = await millrace.run(`mirror check --from ${from} --topics .*`);
    t.diagnostic(printed);
    assert.ok(printed.includes(`Kafka ${release} or later, and it uses ZooKeeper`), printed);
    assert.match(printed, /All topics can be read.*The topics have 500 kB.*short sample/s);
    assert.equal(printed.match(/^unknown/gm)?.length, release === '2.1' ? 2 : undefined, printed);
    await millrace.run(`mirror create old --from ${from} --topics .*`);
    const promote = 'mirror promote old --fence --quiet-period 200ms';
    assert.match(await millrace.run(promote, 1), /the source has no ACLs for orders/);
    await createAcls(client, [acl(`allow User:* All Topic ${topic}`)]);
    await until(async () => (await describeAcls(client))?.length === 1);
    await millrace.run(promote);
    await millrace.run('mirror delete old');
    assert.equal((await target.read(topic)).length, 1);
  });
}
