/** Crosses each state of a partition with each way of giving it a new replica or home, and each way of ending a cluster. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import type { Client } from '#client/client.ts';
import { alterReassignments } from '#client/reassignments.ts';
import { metadata, NodeClient } from '../../support/clients/calls.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { connectPatiently } from '../../support/clients/numbered-topic.ts';
import { endBoot } from '../../support/nodes/journals.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { Ext4Image } from '../journal/ext4-image.ts';
import { AgedCluster, agingProperties, hasSleptIn } from './aged-cluster.ts';
import { AgedPartition } from './partition-states.ts';

const source = await startMillrace({ properties: agingProperties(tempDirFor({ after }), 1) }, { after });
const backups = tempDirFor({ after });

before(async () => {
  await using client = await connectPatiently(source.bootstrap);
  const originals = ['mirror', 'restore'].flatMap((way) => AgedPartition.all(client, way));
  await Promise.all(originals.map((each) => each.create(source.port, [1])));
  await until(() => ['mirror', 'restore'].every((way) => hasSleptIn([source.directory], `${way}.asleep`)));
  await new InProcessCli(source.bootstrap).run(`backup create --to ${backups} --topics restore.*`);
});

interface Stage {
  readonly t: TestContext;
  readonly cluster: AgedCluster;
  readonly client: Client;
  readonly cli: InProcessCli;
}

interface Way {
  /** The replicas on which the partitions age, unless they come from the other cluster. */
  readonly from?: readonly number[];
  /** The old replica stays until after the restart. It is then removed, so that clients see the new one. */
  readonly keepsOldReplica?: boolean;
  move(stage: Stage, partitions: readonly AgedPartition[]): Promise<unknown>;
}

function untilInSync({ cluster }: Stage, partitions: readonly AgedPartition[], replicas: readonly number[]) {
  return until(async () => {
    const { topics } = await metadata(cluster.nodes[0].place.port, ...partitions.map(({ topic }) => topic));
    return topics.every((topic) => topic.partitions[0]?.isrNodes.toSorted().join() === replicas.join());
  }, `${partitions[0].topic} and its kind are in sync on ${replicas}`);
}

async function reassign(stage: Stage, partitions: readonly AgedPartition[], replicas: readonly number[]) {
  assert.deepEqual(
    await alterReassignments(
      stage.client,
      partitions.map(({ place }) => ({ ...place, replicas })),
      true,
    ),
    [],
  );
  await untilInSync(stage, partitions, replicas);
}

const ways: Readonly<Record<string, Way>> = {
  // This comes first, while broker 2 has no partition's only replica.
  'replaced-disk': {
    from: [1, 2],
    keepsOldReplica: true,
    move: (stage, partitions) => stage.cluster.replaceDisks(2).then(() => untilInSync(stage, partitions, [1, 2])),
  },
  handoff: {
    from: [1],
    async move({ cluster }, partitions) {
      // Only an open log is transferred.
      await Promise.all(partitions.filter(({ topic }) => !topic.endsWith('asleep')).map((each) => each.read()));
      const [node] = cluster.nodes;
      process.kill(node.pid, 'SIGUSR2');
      await until(() => node.output().includes('handed off\n'));
    },
  },
  mirror: {
    async move({ cli }, partitions) {
      await cli.run(`mirror create aged --from ${source.bootstrap} --refresh-interval 200ms --topics mirror.*`);
      for (const each of partitions) {
        const { stableOffset, isOpen = false } = each.state;
        await until(async () => (await each.committed()) === stableOffset, `${each.topic} has its group`);
        await until(
          async () => (await each.offset('latest')) === stableOffset + Number(isOpen),
          `${each.topic} is copied`,
        );
      }
      // A running mirror would copy again what a restart forgets.
      await cli.run('mirror failover aged --yes');
    },
  },
  restore: { move: ({ cli }) => cli.run(`backup restore --from ${backups} --topics restore.*`) },
  'added-replica': {
    from: [1],
    keepsOldReplica: true,
    move: (stage, partitions) => reassign(stage, partitions, [1, 2]),
  },
  reassignment: { from: [1], move: (stage, partitions) => reassign(stage, partitions, [2]) },
  'log-directory': {
    from: [1],
    async move({ t, cluster }, partitions) {
      const broker = await NodeClient.connect(cluster.nodes[0].place.port, t);
      const moveOne = async ({ topic }: AgedPartition) => {
        const { current } = await broker.placeOf(topic, 0);
        const target = cluster.directoriesOf(1).find((directory) => directory !== current)!;
        assert.deepEqual(await broker.moveLogs(target, topic, [0]), [0]);
        await until(async () => (await broker.placeOf(topic, 0)).current === target, `${topic} has moved`);
      };
      await Promise.all(partitions.map(moveOne));
    },
  },
};

async function cross(t: TestContext, root: string, end: (cluster: AgedCluster) => Promise<unknown>, properties = {}) {
  await using cluster = await AgedCluster.prepare(root, { ...agingProperties(tempDirFor(t), 2), ...properties });
  await Promise.all([cluster.start(1, join(import.meta.dirname, 'handoff-node.ts')), cluster.start(2)]);
  const { bootstrap, port } = cluster.nodes[0].running;
  await using client = await connectPatiently(bootstrap);
  await until(async () => (await client.admin.nodes()).length === 2);
  const stage = { t, cluster, client, cli: new InProcessCli(bootstrap) };
  const rows = Object.entries(ways).map(([name, way]) => ({
    name,
    ...way,
    partitions: AgedPartition.all(client, name),
  }));
  await Promise.all(
    rows.flatMap(({ from, partitions }) => (from ? partitions.map((each) => each.create(port, from)) : [])),
  );
  for (const { name, from, move, partitions } of rows) {
    if (from) await until(() => hasSleptIn(cluster.directoriesOf(1), `${name}.asleep`));
    await move(stage, partitions);
  }
  await t.test('the moves raise no alarm', async () => assert.deepEqual(await cluster.alarms(), []));

  await end(cluster);
  await Promise.all([cluster.start(1), cluster.start(2)]);
  const replicated = rows.flatMap(({ keepsOldReplica, partitions }) => (keepsOldReplica ? partitions : []));
  await reassign(stage, replicated, [2]);
  for (const { name, partitions } of rows) {
    await t.test(name, { concurrency: true }, async (way) => {
      await Promise.all(partitions.map((each) => way.test(each.topic, () => each.assertContinues())));
    });
  }
  assert.deepEqual(await cluster.alarms(), []);
}

const killAll = ({ nodes }: AgedCluster) => Promise.all(nodes.map((node) => node.kill()));

test('aged partitions keep their offsets in a new home after a clean restart', (t) =>
  cross(t, tempDirFor(t), async ({ nodes }) => {
    for (const node of nodes.toReversed()) await node.stop();
  }));

test('aged partitions keep their offsets in a new home after a kill', (t) => cross(t, tempDirFor(t), killAll));

test('aged partitions keep their offsets in a new home after a power failure', async (t) => {
  const image = await Ext4Image.mount(t);
  if (image === null) return;
  const failPower = async (cluster: AgedCluster) => {
    await killAll(cluster);
    await image.copy();
    await image.switchToCopy();
    for (const directory of [1, 2].flatMap((id) => cluster.directoriesOf(id))) endBoot(directory);
  };
  // Otherwise the records and commits of the last seconds may be lost.
  await cross(t, image.mountPoint, failPower, {
    'log.flush.interval.messages': '1',
    'millrace.journal.bytes': '524288',
  });
});
