import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { electLeaders } from '#client/elect-leaders.ts';
import { offlineReplicas } from '#features/health/replicas.ts';
import { createTopic } from '../support/clients/calls.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { until } from '../support/nodes/until.ts';

const topics = ['a', 'b', 'c', 'd'];
const partitionsEach = 6000;

test('status suggests a remedy when the last in-sync broker of many partitions returns with an empty disk', async (t) => {
  const cluster = await TestCluster.start(
    [
      { id: 1, roles: 'controller' },
      { id: 2, roles: 'broker' },
      { id: 3, roles: 'broker' },
    ],
    t,
    ['--release-version', '4.0'],
  );
  const [survivor, replaced] = [cluster.node(2), cluster.node(3)];
  const replicas = Array.from({ length: partitionsEach }, () => [3, 2]);
  for (const topic of topics) await createTopic(survivor.place.port, topic, 0, { replicas });
  await survivor.stop();
  await replaced.stop();
  await replaced.replaceDisk();
  await Promise.all([survivor.start(), replaced.start()]);
  await cluster.informed();

  await using client = await connect({ bootstrap: cluster.bootstrap(2) });
  assert.match((await offlineReplicas(client)).at(-1)!.advice, /--election-type unclean --all-topic-partitions/);
  const outcomes = await electLeaders(client, 'UNCLEAN', null);
  assert.equal(outcomes.length, topics.length * partitionsEach);
  assert.ok(outcomes.every(({ code }) => code === 0));
  for (const topic of topics) {
    await until(async () =>
      (await viewTopic([survivor], topic)).every(({ leader, isr }) => leader === 2 && isr.length === 2),
    );
  }
});
