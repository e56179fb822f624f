import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { type KafkaRelease, requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { createTopic, metadata, requestTopic, tryCreateTopic } from '../support/clients/calls.ts';
import { requireKcat, runKcat } from '../support/clients/kcat.ts';
import { leaderOfQuorum } from '../support/clients/quorum-calls.ts';
import { type Member, TestCluster } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

function requirePeers(t: TestContext, release: KafkaRelease): boolean {
  return requireApacheKafka(t, release) && requireKcat(t);
}

async function produce(bootstrap: string, topic: string, text: string): Promise<void> {
  const args = ['-b', bootstrap, '-P', '-t', topic, '-X', 'acks=all', '-X', 'message.timeout.ms=200000'];
  const { code, stderr } = await runKcat(args, { input: text });
  assert.equal(code, 0, stderr);
}

async function consume(bootstrap: string, topic: string): Promise<string> {
  const args = ['-b', bootstrap, '-C', '-t', topic, '-e', '-o', 'beginning'];
  const { code, stdout, stderr } = await runKcat(args);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Creates and writes to a topic through each broker, and checks that all brokers have it. */
async function everyBrokerServes(cluster: TestCluster, ids: readonly number[], replicas: number): Promise<void> {
  for (const id of ids) {
    const name = `made-by-${id}`;
    await createTopic(cluster.portOf(id), name, 3, { replicas });
    await produce(cluster.bootstrap(id), name, `one\ntwo of ${id}\n`);
    for (const other of ids) {
      await eventually(async () => {
        const [topic] = (await metadata(cluster.portOf(other), name)).topics;
        return topic!.errorCode === 0 ? true : undefined;
      }, `${name} on ${other}`);
      const lines = (await consume(cluster.bootstrap(other), name)).split('\n').sort();
      assert.deepEqual(lines, ['', 'one', `two of ${id}`]);
    }
  }
}

/** The level at which all nodes of a cluster can start. */
const formatFlags = { newest: [], previous: ['--release-version', '4.3'] };

const pairs = [
  ['millrace', 'apache', 'newest'],
  ['apache', 'millrace', 'previous'],
] as const;

for (const [controller, broker, release] of pairs) {
  test(`a dedicated ${controller} controller works with ${broker} and mixed brokers (${release} release)`, async (t) => {
    if (!requirePeers(t, release)) return;
    const properties = { 'offsets.topic.replication.factor': '1' };
    const members: Member[] = [
      { id: 1, of: controller, release, roles: 'controller' },
      { id: 2, of: broker, release, roles: 'broker', properties },
      { id: 3, of: controller, release, roles: 'broker', properties },
    ];
    const cluster = await TestCluster.start(members, t, formatFlags[release]);
    await everyBrokerServes(cluster, [2, 3], 2);
    assert.equal(await requestTopic(cluster.portOf(2), 'made-by-3'), errorCode.TOPIC_ALREADY_EXISTS);
    assert.equal(await leaderOfQuorum(cluster.portOf(2)), 1);
  });
}

/** ./mixed-nodes.test.ts covers the newest release. */
test('in a quorum with two nodes of the previous release, every broker serves before and after a controller failover', async (t) => {
  const release = 'previous';
  if (!requirePeers(t, release)) return;
  const properties = { 'min.insync.replicas': '2' };
  const programs = ['millrace', 'apache', 'apache'] as const;
  const members = programs.map((of, index): Member => ({ id: index + 1, of, release, properties }));
  const cluster = await TestCluster.start(members, t, formatFlags[release]);
  await everyBrokerServes(cluster, [1, 2, 3], 3);
  const dead = await leaderOfQuorum(cluster.portOf(1));
  await cluster.node(dead).kill();
  const left = [1, 2, 3].filter((id) => id !== dead);
  for (const id of left) {
    const name = `without-${dead}-by-${id}`;
    await eventually(() => tryCreateTopic(cluster.portOf(id), name, 3, { replicas: 2 }), `a topic is made by ${id}`);
  }
  assert.ok(left.includes(await leaderOfQuorum(cluster.portOf(left[0]))));
  for (const id of left) await produce(cluster.bootstrap(left[0]), `made-by-${id}`, 'three\n');
  for (const id of left) {
    const lines = (await consume(cluster.bootstrap(left[1]), `made-by-${id}`)).split('\n').sort();
    assert.deepEqual(lines, ['', 'one', 'three', `two of ${id}`]);
  }
});
