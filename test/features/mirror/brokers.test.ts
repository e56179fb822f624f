/** A mirror while the destination's brokers fail, or their replicas move. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { connect } from '#client/client.ts';
import { commitOffsets, groupOffsets } from '#client/groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { type Cluster, startBroker, startCluster } from '#features/embed/index.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { untilMirrored } from '../../support/clients/mirrored-logs.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { Millrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const east = await startBroker();
const source = await connect({ bootstrap: east.address });
after(() => Promise.all([source.close(), east.stop()]));

const properties = {
  'replica.lag.time.max.ms': 2000,
  'broker.session.timeout.ms': 3000,
  'broker.heartbeat.interval.ms': 300,
};

/** Adds a record to each of the three partitions. The group is named after the topic. */
async function advance(topic: string, offset: number): Promise<void> {
  const partitions = [0, 1, 2];
  await east.produce(
    topic,
    partitions.map((partition) => ({ partition, value: `${offset}` })),
  );
  await commitOffsets(
    source,
    topic,
    partitions.map((partition) => ({ topic, partition, offset, leaderEpoch: -1, metadata: '' })),
  );
}

/** The mirror is named after its topic. */
async function mirrorTo(t: TestContext, address: string, topic: string, replicas: number) {
  const [local, millrace] = [await connect({ bootstrap: address }), new InProcessCli(address)];
  t.after(() => local.close());
  const untilOffsets = (offset: number) =>
    until(async () => (await groupOffsets(local, topic)).filter((each) => each.offset === offset).length === 3);
  await east.createTopics({ [topic]: { partitions: 3 } });
  await advance(topic, 1);
  await millrace.run(
    `mirror create ${topic} --from ${east.address} --topics ${topic} --replication-factor ${replicas} --refresh-interval 200ms`,
  );
  await untilOffsets(1);
  return { local, millrace, untilOffsets };
}

test('a mirrored partition moves to another log directory', async (t) => {
  const directories = ['a', 'b'].map((name) => join(tempDirFor(t), name));
  const options = {
    properties: {
      'log.dirs': directories.join(),
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '1',
    },
  };
  const [port, controllerPort] = await freePorts(2);
  await using node = await new Millrace(options, [port, controllerPort], tempDirFor(t)).serving();
  const { local, millrace } = await mirrorTo(t, node.bootstrap, 'disks', 1);
  for (const [at, path] of directories.entries()) {
    const topics = [{ name: 'disks', partitions: [0, 1, 2] }];
    await local.call(apiKey.AlterReplicaLogDirs, { dirs: [{ path, topics }] });
    await advance('disks', at + 2);
    await until(async () => {
      const { results } = await local.call(apiKey.DescribeLogDirs, {
        topics: [{ topic: 'disks', partitions: [0, 1, 2] }],
      });
      const here = results.find(({ logDir }) => logDir === path)!.topics.flatMap(({ partitions }) => partitions);
      return here.filter(({ isFutureKey }) => !isFutureKey).length === 3;
    });
  }
  await advance('disks', 4);
  await untilMirrored(source, local, 'disks');
  await millrace.run('mirror promote disks --quiet-period 0s');
});

test('mirrored partitions are drained and balanced', async (t) => {
  await using west = await startCluster({
    nodes: 3,
    properties: { ...properties, 'offsets.topic.replication.factor': 2 },
    logLevel: 'silent',
  });
  const { local, millrace, untilOffsets } = await mirrorTo(t, west.address, 'moving', 2);
  const replicas = async () => (await local.admin.topic('moving')).partitions.flatMap((each) => each.replicas);
  await Promise.all([millrace.run('node drain 1 --sample 0'), advance('moving', 2)]);
  assert.ok(!(await replicas()).includes(1));
  await untilMirrored(source, local, 'moving');
  await Promise.all([millrace.run('node add 1 --sample 0'), advance('moving', 3)]);
  await millrace.run('balance run --sample 0');
  assert.ok((await replicas()).includes(1));
  await untilMirrored(source, local, 'moving');
  await untilOffsets(3);
  await millrace.run('mirror promote moving --quiet-period 0s');
});

/** Outages of node 1, which is the coordinator. */
const outages: Record<string, (cluster: Cluster) => unknown> = {
  killed: ({ nodes }) => nodes[0].kill(),
  stopped: ({ nodes }) => nodes[0].stop(),
  frozen: ({ nodes }) => process.kill(nodes[0].pid!, 'SIGSTOP'),
  isolated: ({ faults }) => faults.isolate(1),
};

for (const [outage, begin] of Object.entries(outages)) {
  for (const command of ['promote', 'failover']) {
    test(`${command} succeeds just after the coordinator is ${outage}`, async (t) => {
      const topic = `${command}-${outage}`;
      await using west = await startCluster({ nodes: 3, properties, logLevel: 'silent' });
      const { local, millrace, untilOffsets } = await mirrorTo(t, west.nodes[1].address, topic, 3);
      await untilMirrored(source, local, topic);
      try {
        await begin(west);
        if (command === 'promote') await advance(topic, 2);
        t.diagnostic(
          await millrace.run(
            `mirror ${command} ${topic} ${command === 'promote' ? '--quiet-period 0s' : '--yes'} --timeout 1m`,
          ),
        );
      } finally {
        await west.nodes[0].kill();
      }
      const end = command === 'promote' ? 2 : 1;
      await untilOffsets(end);
      await west.produce(topic, ['here']);
      assert.equal((await west.read(topic)).length, 3 * end + 1);
    });
  }
}
