/** Tests dynamic log levels and share group metrics on a node with several shards. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '#client/client.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { ShareMember } from '../../support/clients/share-member.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace } from '../../support/nodes/millrace.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { runCommand } from '../../support/nodes/run-command.ts';
import { ownAuthentication, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { eventually, until, waitTimeoutMs } from '../../support/nodes/until.ts';

const ports = await freePorts(4);
const [port, controllerPort, metricsPort, saslPort] = ports as [number, number, number, number];
const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort},SASL://127.0.0.1:${saslPort}`;
const properties = {
  ...smallGroups,
  listeners,
  'advertised.listeners': listeners,
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.jaas.config': saslNode()['listener.name.plaintext.plain.sasl.jaas.config']!,
  'group.share.min.record.lock.duration.ms': '1000',
  'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
  'millrace.metrics.partitions.max': '3',
};
const node = await new Millrace({ properties, env: { MILLRACE_LOG_LEVEL: 'info' } }, ports, makeTempDir()).serving();
after(() => node.kill());

test('a level set through the controller reaches every shard, and affects only that logger and its children', async () => {
  const configs = async (...args: string[]): Promise<string> => {
    const all = ['--bootstrap-controller', `127.0.0.1:${controllerPort}`, '--broker-logger', '1', ...args];
    const { code, stdout, stderr } = await runCommand(join(import.meta.dirname, '../../../bin/kafka-configs.sh'), all);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const authenticate = (username: string) =>
    connect({
      bootstrap: `127.0.0.1:${saslPort}`,
      authenticate: ownAuthentication('PLAIN', { username, password: `${username}-secret` }),
    });
  const threadsOf = (user: string): Set<string> =>
    new Set(node.lines.filter((line) => line.includes(`"User:${user}"`)).map((line) => JSON.parse(line).thread));

  await (await authenticate('admin')).close();
  await configs('--alter', '--add-config', 'org.apache.kafka=DEBUG,org.apache.kafka.raft=ERROR');
  const described = await configs('--describe');
  for (const level of [
    'root=INFO',
    'kafka.network=INFO',
    'org.apache.kafka.controller=DEBUG',
    'org.apache.kafka.raft=ERROR',
  ])
    assert(described.includes(` ${level} `), described);
  await using clients = new AsyncDisposableStack();
  await until(async () => {
    clients.use(await authenticate('alice'));
    return threadsOf('alice').size > 1;
  });
  assert.deepEqual(threadsOf('admin'), new Set());

  await configs('--alter', '--delete-config', 'org.apache.kafka');
  await (await authenticate('admin')).close();
  await assert.rejects(authenticate('nobody'));
  await until(() => node.output().includes('client authentication failed'));
  assert.deepEqual(threadsOf('admin'), new Set());
});

test('share partition metrics are capped, and share group metrics remain after the members leave', async (t) => {
  const { accept, release, reject } = acknowledgeType;
  await using client = await connect({ bootstrap: node.bootstrap });
  await client.admin.createTopic({ name: 'jobs', partitions: 4 });
  await client.admin.createTopic({ name: 'dlq.jobs', configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const partitions = [0, 1, 2, 3];
  await using producer = client.producer();
  for (const partition of partitions)
    for (let index = 0; index < 4; index++) await producer.send({ topic: 'jobs', partition, value: 'x' });
  const topicId = (await (await NodeClient.connect(port, t)).metadata('jobs')).topics[0]!.topicId;
  const acquire = async (group: string, own: number[], configs: Record<string, string>): Promise<ShareMember> => {
    const { wire } = await NodeClient.connect(port, t);
    const changes = Object.entries(configs).map(([name, value]) => ({ name, value }));
    await wire.call(apiKey.IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: 32, resourceName: group, configs: changes }],
    });
    await informed([port]);
    await setShareGroupOffsets(
      client,
      group,
      own.map((partition) => ({ topic: 'jobs', partition, offset: 0 })),
    );
    const member = new ShareMember(wire.call.bind(wire), group, 'a', topicId, own);
    for (let count = 0; count < 4 * own.length; ) {
      const { responses } = await member.fetch({ maxWaitMs: waitTimeoutMs / 2 });
      for (const { firstOffset, lastOffset } of responses
        .flatMap((topic) => topic.partitions)
        .flatMap((each) => each.acquiredRecords))
        count += Number(lastOffset - firstOffset) + 1;
    }
    return member;
  };
  const pageWith = (name: string, labels: Record<string, string>, value: number) =>
    eventually(async () => {
      const page = await scrape(metricsPort);
      return page.value(name, labels) === value && page;
    }, `${name} is ${value}`);

  await acquire('slow', [0], { 'share.record.lock.duration.ms': '1000' });
  const slow = { sharegroup: 'slow', topic: 'jobs', partition: '0' };
  const expired = await pageWith('millrace_share_partition_lock_timeouts_total', slow, 4);
  assert.equal(expired.value('millrace_share_partition_in_flight_records', { ...slow, state: 'available' }), 4);

  const sharegroup = 'a "busy" group';
  const settings = { 'share.record.lock.duration.ms': '60000', 'errors.deadletterqueue.topic.name': 'dlq.jobs' };
  const member = await acquire(sharegroup, partitions, settings);
  await member.acknowledge(Object.fromEntries(partitions.map((index) => [index, [[0, 2, accept, reject, release]]])));
  const page = await pageWith('millrace_share_group_dead_letters_total', { sharegroup }, 4);
  for (const [ackType, count] of Object.entries({ Accept: 4, Release: 4, Reject: 4, Renew: 0 }))
    assert.equal(page.value('millrace_share_group_acknowledgements_total', { sharegroup, ackType }), count);
  assert.equal(page.value('millrace_share_group_in_flight_records', { sharegroup, state: 'acquired' }), 4);
  assert.equal(page.value('millrace_share_group_lock_timeouts_total', { sharegroup }), 0);
  assert.equal(page.sum('millrace_share_partition_acknowledgements_total', { sharegroup, ackType: 'Accept' }), 2);
  assert.equal(page.value('millrace_share_partitions_omitted'), 2);

  // The share partitions are removed before the next scrape, but these acknowledgements must still be counted.
  await member.acknowledge(Object.fromEntries(partitions.map((index) => [index, [[3, 3, accept]]])));
  await member.close();
  await client.admin.deleteTopic('jobs');
  await informed([port]);
  const last = await pageWith('millrace_share_group_in_flight_records', { sharegroup, state: 'available' }, 0);
  assert.equal(last.value('millrace_share_group_acknowledgements_total', { sharegroup, ackType: 'Accept' }), 8);
});
