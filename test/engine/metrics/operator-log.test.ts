/** What an operator finds in the log, in server.log and on the JMX exporter's port. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { standardAuthorizer } from '#engine/security/authorizer-settings.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace } from '../../support/nodes/millrace.ts';
import { getPage, scrape } from '../../support/nodes/read-metrics.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const ports = await freePorts(4);
const [, , metricsPort, exporterPort] = ports;
const home = makeTempDir();
writeFileSync(join(home, 'exporter.yml'), 'lowercaseOutputName: true\n');
const properties = {
  ...smallGroups,
  'authorizer.class.name': standardAuthorizer,
  'allow.everyone.if.no.acl.found': 'true',
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '500',
  'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
};
const env = {
  MILLRACE_LOG_LEVEL: 'info',
  LOG_DIR: join(home, 'logs'),
  KAFKA_OPTS: `-javaagent:/jmx_prometheus_javaagent.jar=127.0.0.1:${exporterPort}:${home}/exporter.yml`,
};
const node = await new Millrace({ properties, env }, ports, makeTempDir()).serving();
const client = await connect({ bootstrap: node.bootstrap, clientId: 'shop' });
after(() => client.close().then(() => node.kill()));

async function tool(name: string, words: string): Promise<void> {
  const script = join(import.meta.dirname, `../../../bin/kafka-${name}.sh`);
  const { code, stderr } = await runCommand(script, ['--bootstrap-server', node.bootstrap, ...words.split(' ')]);
  assert.equal(code, 0, stderr);
}

async function produce(topic: string, bytes = 1, timestampMs = Date.now()): Promise<void> {
  await using producer = client.producer();
  await producer.send({ topic, partition: 0, value: new Uint8Array(bytes), timestampMs });
}

const logs = (pattern: RegExp) => until(() => node.lines.some((line) => pattern.test(line)), String(pattern));
const logsChange = (fields: string, message: string) =>
  logs(new RegExp(`${fields}.*"principal":"User:ANONYMOUS","client":"127.0.0.1","msg":"${message}`));

test("the log has a topic's life, and why its records were removed", async () => {
  const topics = [{ name: 'only-validated', numPartitions: 1, replicationFactor: 1 }];
  await client.call(apiKey.CreateTopics, { topics, validateOnly: true, timeoutMs: 60_000 });
  await tool('topics', '--create --topic orders --config retention.ms=3600000');
  await logsChange('"topic":"orders".*"retention.ms":"3600000"', 'a topic was created');
  assert.doesNotMatch(node.output(), /only-validated/);
  await tool('topics', '--alter --topic orders --partitions 2');
  await logsChange('"partitions":2', 'partitions were added');
  await produce('orders', 1, Date.now() - 2 * 3_600_000);
  await logs(/"partition":"orders-0".*"reason":"retention.ms=3600000","logStartOffset":1/);
  await tool('configs', '--alter --topic orders --add-config message.timestamp.after.max.ms=999999999999');
  await logsChange('"topic":"orders".*"999999999999"', 'configs were changed');
  await produce('orders', 1, Date.now() + 400 * 86_400_000);
  await logs(/"warn".*orders-0.*"hoursAhead":9600/);
  const partitions = [{ partitionIndex: 0, offset: 2n }];
  await client.call(apiKey.DeleteRecords, { topics: [{ name: 'orders', partitions }], timeoutMs: 60_000 });
  await logsChange('"logStartOffsets":{"0":2}', 'records were deleted');
  await tool('consumer-groups', '--reset-offsets --group billing --topic orders --to-latest --execute');
  await client.call(apiKey.DeleteGroups, { groupsNames: ['unknown-group', 'billing'] });
  await logsChange('"group":"billing"', 'a group was deleted');
  assert.doesNotMatch(node.output(), /unknown-group/);
  await tool('topics', '--delete --topic orders');
  await logsChange('"topic":"orders"', 'a topic was deleted');
});

test('ACLs, denials and users are logged, and secrets are not', async () => {
  const acl = '--deny-principal User:ANONYMOUS --operation Describe --topic payroll';
  await tool('acls', `--add ${acl}`);
  await logsChange('"deny".*"payroll"', 'an ACL was created');
  await client.call(apiKey.Metadata, { topics: [{ name: 'payroll' }], allowAutoTopicCreation: false });
  await logs(/Principal = User:ANONYMOUS is Denied operation = DESCRIBE .* = Topic:LITERAL:payroll/);
  await tool('acls', `--remove --force ${acl}`);
  await logsChange('"deny".*"payroll"', 'an ACL was deleted');
  await tool('configs', '--alter --user alice --add-config SCRAM-SHA-512=[password=top-secret]');
  await logsChange('"user":"alice","mechanism":"SCRAM-SHA-512"', "a user's SCRAM credential was set");
  await tool(
    'configs',
    '--alter --broker 1 --add-config own.key=top-secret,listener.name.x.plain.sasl.jaas.config=top-secret',
  );
  await logsChange('"own.key":".hidden."', 'configs were changed');
  assert.doesNotMatch(node.output(), /top-secret|salt/);
});

test("the JMX exporter's port shows who is throttled, and the phases of requests", async () => {
  await tool('configs', '--alter --client shop --add-config producer_byte_rate=10000');
  await logsChange('"client-id":"shop".*"value":10000', 'a quota was changed');
  await tool('topics', '--create --topic events');
  let records = 0;
  await until(async () => {
    await produce('events', records++ === 0 ? 100_000 : 20_000);
    return (await scrape(exporterPort)).sum('kafka_server_produce_throttle_time', { client_id: 'shop' }) > 0;
  });
  const page = await scrape(exporterPort);
  assert.equal(page.value('kafka_server_brokertopicmetrics_messagesinpersec', { topic: 'events' }), records);
  for (const name of ['totalproducerequests', 'totalfetchrequests']) {
    const value = (suffix: string) =>
      page.value(`kafka_server_brokertopicmetrics_${name}${suffix}`, { topic: 'events' });
    assert.equal(typeof value('persec'), 'number');
    assert.equal(value('persec'), value('_total'));
  }
  for (const phase of ['local', 'remote', 'responsequeue', 'responsesend'])
    assert.ok(page.sum(`kafka_network_requestmetrics_${phase}timems_count`, { request: 'Produce' }) > 0, phase);
  assert.ok(page.sum('kafka_server_socketservermetrics_connections', { listener: 'PLAINTEXT' }) > 0);
  assert.ok(page.sum('kafka_controller_controllereventmanager_eventqueueprocessingtimems_sum') > 0);
  assert.match((await getPage(exporterPort, '/')).text, /kafka_server_kafkaserver_brokerstate 3/);
});

test("server.log has the lines of all threads, and Apache Kafka's words", async () => {
  await node.stop();
  const text = readFileSync(join(env.LOG_DIR, 'server.log'), 'utf8');
  assert.deepEqual(text.trimEnd().split('\n').sort(), node.lines.toSorted());
  assert.match(text, /Kafka Server started.*shut down completed/s);
});
