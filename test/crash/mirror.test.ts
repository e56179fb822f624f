/** One three-node cluster mirrors another on real files, while their nodes are killed and partitioned. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { type Cluster, startCluster } from '#features/embed/index.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { untilFailed, untilMirrored } from '../support/clients/mirrored-logs.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually, until } from '../support/nodes/until.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';

const properties = {
  'auto.create.topics.enable': false,
  'replica.lag.time.max.ms': 2000,
  'broker.session.timeout.ms': 3000,
  'broker.heartbeat.interval.ms': 300,
};
const start = () => startCluster({ nodes: 3, properties, directory: tempDirFor({ after }), logLevel: 'silent' });
const [east, west] = await Promise.all([start(), start()]);
const [source, local] = await Promise.all([east, west].map(({ address }) => connect({ bootstrap: address })));
const [atEast, atWest] = [east, west].map(({ address }) => new InProcessCli(address));
const stop = () => Promise.all([source.close(), local.close(), east.stop(), west.stop()]);

const nodeOf = (cluster: Cluster, id: number) => cluster.nodes.find((node) => node.id === id)!;
const valuesIn = async (cluster: Cluster, topic: string) => (await cluster.read(topic)).map(({ value }) => value);
const from = ({ address }: Cluster) => `--from ${address} --refresh-interval 200ms`;

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
test('a mirror', async (t) => {
  t.after(stop);

  await t.test('has identical batches after kill -9 and network partitions on either side', async () => {
    await east.createTopics({ orders: { partitions: 6, replicas: 3, configs: { 'min.insync.replicas': 2 } } });
    await atWest.run(`mirror create all ${from(east)} --topics orders`);
    await using producer = source.producer({ deliveryTimeoutMs: 600_000 });
    let isWriting = true;
    const writing = (async () => {
      for (let count = 0; isWriting; await sleep(5)) {
        await Promise.all(
          Array.from({ length: 6 }, (_, partition) =>
            producer.send({ topic: 'orders', partition, value: `${count++}` }),
          ),
        );
      }
    })();
    const random = new SeededRandom(freshSeed);
    for (let round = 0; round < scaled(6); round++) {
      const cluster = round % 2 === 0 ? west : east;
      const node = cluster.nodes[random.below(3)];
      const isCut = round % 3 === 2;
      await sleep(random.below(300));
      await (isCut ? cluster.faults.isolate(node.id) : node.kill());
      await sleep(random.below(1000));
      await (isCut ? cluster.faults.heal() : node.start());
    }
    isWriting = false;
    await writing;
    await untilMirrored(source, local, 'orders');
    await atWest.run('mirror promote all --quiet-period 0s');
    assert.deepEqual(await west.read('orders', { partition: 0 }), await east.read('orders', { partition: 0 }));
  });

  await t.test('fails back from the point of divergence, on all replicas', async () => {
    await east.produce('orders', [{ partition: 0, value: 'only in the east' }]);
    await west.produce(
      'orders',
      [0, 1].map((partition) => ({ partition, value: 'after the promotion' })),
    );
    await atEast.run(`mirror create back ${from(west)} --topics orders --reverse`);
    const { partition, endOffset, recoveryOffset } = await untilFailed(source, 'back', 'orders', 'diverged');
    assert.deepEqual([partition, endOffset - recoveryOffset], [0, 1]);
    await atEast.run('mirror recover back --yes');
    await untilMirrored(local, source, 'orders');
    await atEast.run('mirror promote back --quiet-period 0s');
    await east.produce('orders', [{ partition: 0, value: 'home' }]);
    const last = (await east.read('orders', { partition: 0 })).slice(-2);
    assert.deepEqual(
      last.map(({ value }) => value),
      ['after the promotion', 'home'],
    );
  });

  await t.test('keeps the records that an unclean election loses at the source, even across a restart', async () => {
    const configs = { 'min.insync.replicas': 1, 'unclean.leader.election.enable': true };
    await east.createTopics({ lossy: { replicas: 2, configs } });
    await east.produce('lossy', ['both']);
    await atWest.run(`mirror create lossy ${from(east)} --topics lossy --replication-factor 3`);
    const { leader, replicas } = (await source.admin.topic('lossy')).partitions[0];
    const follower = replicas.find((id) => id !== leader)!;
    await nodeOf(east, follower).kill();
    await east.produce('lossy', ['lost']);
    await untilMirrored(source, local, 'lossy');
    await nodeOf(east, leader).kill();
    await nodeOf(east, follower).start();
    await eventually(async () => (await source.admin.topic('lossy')).partitions[0].leader === follower);
    await east.produce('lossy', ['other', 'more']);
    const failure = await untilFailed(local, 'lossy', 'lossy', 'diverged');
    assert.deepEqual([failure.endOffset, failure.recoveryOffset], [2, 1]);

    const killed = nodeOf(west, (await local.admin.topic('lossy')).partitions[0].leader);
    await killed.kill();
    await killed.start();
    await untilFailed(local, 'lossy', 'lossy', 'diverged');
    await until(async () => (await local.admin.topic('lossy')).partitions[0].inSyncReplicas.length === 3);
    assert.deepEqual(await valuesIn(west, 'lossy'), ['both', 'lost']);
    await atWest.run('mirror recover lossy --yes');
    await untilMirrored(source, local, 'lossy');
  });
});
