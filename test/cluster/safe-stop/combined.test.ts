/** Nodes with both roles, which wait until it is safe to stop. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Load } from '../../chaos/load.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { eventually, until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { askBoth, askToStop, assertStops, assertWaits, isSafe, startCluster, waitsForReplicas } from './steps.ts';

const three = [{ id: 1 }, { id: 2, properties: { 'num.io.threads': '2' } }, { id: 3 }];
const isLast = /this node may stop: (all remaining nodes were asked to stop|the controller has allowed it)/;

test('nodes that are asked to stop at once go one after the other, and writes go on', async (t) => {
  const { cluster, createTopic, inSync, voters } = await startCluster(t, three);
  await createTopic('orders', 3, 2);
  const ports = new Map(three.map(({ id }) => [id, cluster.portOf(id)]));
  const load = new Load({ ports, topic: 'orders', partitions: 3, intervalMs: 25 });
  load.begin();
  t.after(() => load.abandon());
  const assertProgress = async () => assert.deepEqual(await load.progressed(waitTimeoutMs), []);
  await assertProgress();

  const [active, standby] = await voters();
  const [first, second] = await askBoth(active, standby);
  await assertWaits(second, waitsForReplicas);
  await assertProgress();
  // It has flushed first, and has recorded how far.
  assert.match(second.output(), /the logs are flushed.*waiting until it is safe/s);
  const recoveryPoints = readFileSync(join(second.directory, 'recovery-point-offset-checkpoint'), 'utf8');
  assert.equal(recoveryPoints.match(/^orders \d [1-9]\d*$/gm)?.length, 3, recoveryPoints);
  await first.start();
  await assertStops(second, isSafe);
  await assertProgress();

  askToStop(first);
  await assertWaits(first, waitsForReplicas);
  askToStop(first);
  await assertStops(first, /stopping without waiting until that is safe: SIGTERM was the second signal/);
  await Promise.all([first.start(), second.start()]);
  await inSync('orders', 3);
  await assertProgress();
  await load.end();
  assert.deepEqual(load.findings(await load.readAll(waitTimeoutMs), []), []);

  askToStop(...cluster.nodes);
  for (const node of cluster.nodes) await assertStops(node, /this node may stop/);
});

test('when the signals of an uninstall arrive apart, the last one releases the nodes that wait', async (t) => {
  const { cluster, createTopic } = await startCluster(t, three);
  await createTopic('orders', 3, 2);
  await createTopic('scratch', 1, 1);
  const [first, second, last] = cluster.nodes;
  askToStop(first);
  await assertStops(first, /this node may stop: waiting cannot help, because no replica can be spared in 1 partition/);
  askToStop(second);
  await assertWaits(second, waitsForReplicas);
  askToStop(last);
  for (const node of [second, last]) await assertStops(node, isLast);
});

test('a node gives up at its timeout, and without a controller', async (t) => {
  const properties = { 'millrace.safe.shutdown.timeout.ms': '8000' };
  const { cluster, createTopic } = await startCluster(t, [{ id: 1 }, { id: 2, properties }, { id: 3 }]);
  await createTopic('orders', 3, 2);
  const [first, second, last] = cluster.nodes;
  await first.stop();
  askToStop(second);
  await assertStops(second, /without waiting until that is safe: millrace.safe.shutdown.timeout.ms has passed/);
  assert.match(second.output(), /"obstacle":"too few other replicas are in sync in 3 partitions/);
  askToStop(last);
  await assertStops(last, /without waiting until that is safe: no active controller/);
});

test('a node that `millrace node restart` stops does not wait, and counts as down before its signal', async (t) => {
  const { cluster, createTopic } = await startCluster(t, three);
  await createTopic('orders', 3, 2);
  const [restarted, other] = cluster.nodes;
  const [stopped, started] = ['stopped', 'started'].map((name) => join(restarted.home, name));
  const awaits = (file: string) => `'until [ -e ${file} ]; do sleep 0.1; done'`;
  const { printed, ended } = new InProcessCli(cluster.bootstrap()).begin(
    `node restart 1 --stop-with ${awaits(stopped)} --start-with ${awaits(started)}`,
  );
  await eventually(() => printed.text.includes('Running for node 1'));
  askToStop(other);
  await assertWaits(other, waitsForReplicas);
  askToStop(restarted);
  await assertStops(restarted, /this node may stop: the controller has allowed it/);
  writeFileSync(stopped, '');
  await until(() => printed.text.includes(started));
  await restarted.start();
  writeFileSync(started, '');
  await assertStops(other, isSafe);
  assert.equal(await ended, 0, printed.text);
});
