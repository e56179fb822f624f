/**
 * Cases of `millrace balance` and `node` that the tutorial omits: Apache Kafka brokers, departing voters and
 * supervisors.
 */

import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { describeMembers } from '#client/quorum.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { NumberedTopic, type SteadyWrites } from '../../support/clients/numbered-topic.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

/** Simulates a supervisor. A shell command requests a node's stop or start, and exits once that is done. */
function supervise(t: TestContext, cluster: TestCluster) {
  const folder = tempDirFor(t);
  const done: string[] = [];
  let isOver = false;
  const watching = (async () => {
    for (; !isOver; await sleep(50)) {
      for (const node of cluster.nodes) {
        for (const deed of ['stop', 'start'] as const) {
          const wish = join(folder, `${deed}-${node.place.id}-127.0.0.1`);
          if (!existsSync(wish)) continue;
          await node[deed]();
          done.push(`${deed} ${node.place.id}`);
          rmSync(wish);
        }
      }
    }
  })();
  t.after(() => {
    isOver = true;
    return watching;
  });
  const flag = (deed: string): string =>
    `--${deed}-with 'wish=${folder}/${deed}-$NODE_ID-$NODE_HOST; touch $wish; while test -e $wish; do sleep 0.1; done'`;
  return { done, stopWith: flag('stop'), startWith: flag('start') };
}

async function assertNoRecordLost(millrace: InProcessCli, writer: SteadyWrites): Promise<void> {
  await writer.stop();
  const found = new Set((await millrace.run('consume orders')).split('\n'));
  assert.deepEqual([writer.failures, writer.acknowledged.filter((value) => !found.has(value))], [[], []]);
}

async function voterIds(client: Client): Promise<number[]> {
  const members = await describeMembers((key, request) => client.call(key, request));
  return members.flatMap(({ id, role }) => (role === 'observer' ? [] : id)).sort();
}

test('the balance and node commands work against Apache Kafka brokers', async (t) => {
  if (!requireApacheKafka(t)) return;
  const properties = { 'replica.fetch.max.bytes': '20000', 'offsets.topic.replication.factor': '1' };
  const members = [
    { id: 1, of: 'apache', properties },
    { id: 2, of: 'apache', roles: 'broker', properties },
  ] as const;
  const cluster = await TestCluster.start(members, t);
  const { stopWith } = supervise(t, cluster);
  const millrace = new InProcessCli(cluster.bootstrap(1));
  await using client = await connect({ bootstrap: cluster.bootstrap(1) });
  await until(async () => (await client.admin.nodes()).length === 2);
  await client.admin.createTopic({ name: 'orders', partitions: 4, replicationFactor: 1 });
  await alterReassignments(
    client,
    [0, 1, 2, 3].map((partition) => ({ topic: 'orders', partition, replicas: [1] })),
    true,
  );
  await until(async () => (await listReassignments(client)).size === 0);
  await using producer = client.producer({ batchBytes: 2000 });
  const value = 'x'.repeat(1000);
  await Promise.all(
    Array.from({ length: 2000 }, (_, at) => producer.send({ topic: 'orders', partition: at % 4, value })),
  );
  const writer = new NumberedTopic('orders', 4).writeSteadily(client);
  await millrace.run('consume orders --group billing');
  await using reader = client.reader({ group: 'billing', topics: ['orders'], autoCommitMs: null });
  await until(async () => (await reader.read()).length > 0, 'the group has a member');

  const plan = JSON.parse((await millrace.run('balance plan --sample 3 --format json')).replace(/^Measuring.*/, ''));
  const { bytesIn, bytesOut } = plan.brokers[0].before;
  assert.ok(bytesIn > 0 && bytesOut === bytesIn, JSON.stringify(plan.brokers));

  const { printed, ended } = millrace.begin('balance run --sample 0 --throttle 2kB');
  await until(() => /left at/.test(printed.text), 'a speed is known');
  process.emit('SIGINT', 'SIGINT');
  assert.equal(await ended, 1);
  assert.match(printed.text, /Cancelled \d+ unfinished move/);
  await millrace.run('balance run --sample 0');
  await cluster.informed();
  assert.ok((await client.admin.topic('orders')).partitions.some(({ leader }) => leader === 2));
  assert.match(
    await millrace.run('node drain 2 --sample 0'),
    /Cordoning broker 2, so that it gets no new replicas.\n\d+ moves/,
  );
  assert.match(await millrace.run('node add 2 --sample 0'), /Uncordoning broker 2[\s\S]*to broker 2/);
  assert.match(await millrace.run(`node drain 2 --sample 0 --remove ${stopWith}`), /has left the cluster/);
  const configs = await describeConfigs(client, [
    { type: resourceType.topic, name: 'orders' },
    { type: resourceType.broker, name: '' },
  ]);
  assert.deepEqual(
    configs.flat().filter(({ name, value }) => name.includes('throttled') && value),
    [],
  );
  await assertNoRecordLost(millrace, writer);
});

test('the node commands restart, replace and remove voters that run under a supervisor', async (t) => {
  const properties = { 'controller.quorum.auto.join.enable': 'true', 'min.insync.replicas': '2' };
  const roles = (id: number) => (id === 5 ? 'controller' : 'broker,controller');
  const members = [1, 2, 3, 4, 5].map((id) => ({ id, properties, roles: roles(id) }) as const);
  const cluster = await TestCluster.start(members, t, ['--initial-controllers']);
  const { done, stopWith, startWith } = supervise(t, cluster);
  const millrace = new InProcessCli(cluster.bootstrap());
  await using client = await connect({ bootstrap: cluster.bootstrap() });
  await client.admin.createTopic({ name: 'orders', partitions: 8, replicationFactor: 3 });
  const writer = new NumberedTopic('orders', 8).writeSteadily(client);
  const active = (await describeMembers((key, request) => client.call(key, request))).find(
    ({ role }) => role === 'active',
  )!.id;

  await millrace.run(`node restart --all ${stopWith} ${startWith}`);
  const order = [...[1, 2, 3, 4, 5].filter((id) => id !== active), active];
  assert.deepEqual(
    done,
    order.flatMap((id) => [`stop ${id}`, `start ${id}`]),
  );

  await client.admin.createTopic({ name: 'single', partitions: 4, replicationFactor: 1 });
  await cluster.informed();
  const lost = cluster.node(3);
  await lost.kill();
  rmSync(lost.directory, { recursive: true });
  await until(async () => !(await client.admin.nodes()).includes(3));
  await cluster.informed();
  assert.match(
    await millrace.run(`node replace ${lost.file}`, 1),
    /No broker that is up has all records of 1 partition \(single-/,
  );
  assert.match(
    await millrace.run(`node replace ${lost.file} --force ${startWith}`),
    /Node 3 is a voter[\s\S]*Node 3 is back/,
  );
  await client.admin.deleteTopic('single');

  await cluster.node(4).kill();
  await until(async () => !(await client.admin.nodes()).includes(4));
  await cluster.informed();
  await millrace.run('node drain 4 --remove --sample 0');
  await millrace.run(`node drain 5 --remove ${stopWith}`);
  assert.deepEqual(await voterIds(client), [1, 2, 3]);
  await cluster.informed();
  const { partitions } = await client.admin.topic('orders');
  assert.deepEqual(
    partitions.map(({ inSyncReplicas }) => inSyncReplicas.toSorted()),
    Array(8).fill([1, 2, 3]),
  );
  await assertNoRecordLost(millrace, writer);
});
