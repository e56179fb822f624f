/** Nodes and partitions that wait for a better copy say so, and name the command that ends the wait. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Health } from '#engine/metrics/health.ts';
import { createTopic, listTopics, NodeClient, newProducerId, readAll } from '../support/clients/calls.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { ClusterNode, freeNodePorts, startAll } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { MillraceDidNotServe } from '../support/nodes/millrace.ts';
import { getPage } from '../support/nodes/read-metrics.ts';
import { eventually } from '../support/nodes/until.ts';

const metadataLog = '__cluster_metadata-0';
const firstSegment = `${'0'.repeat(20)}.log`;

async function metricsListener() {
  const [port] = await freePorts(1);
  const health = async () => JSON.parse((await getPage(port!, '/healthz')).text) as Health;
  const warns = (pattern: RegExp) =>
    eventually(async () => {
      const found = await health();
      return pattern.test(found.warnings.join('\n')) ? found : null;
    }, `/healthz says ${pattern}`);
  return { properties: { 'millrace.metrics.listener': `http://127.0.0.1:${port}` }, warns };
}

async function soleController(t: TestContext, brokerCount: number, properties = {}) {
  const [place, ...places] = await freeNodePorts(1 + brokerCount);
  const controller = new ClusterNode(place!, [place!], { roles: 'controller' });
  const brokers = places.map(
    (each, at) => new ClusterNode(each, [place!], { roles: 'broker', properties: at === 0 ? properties : {} }),
  );
  await startAll(t, [controller, ...brokers]);
  return { controller, brokers, millrace: new InProcessCli(`127.0.0.1:${places[0]!.port}`) };
}

function replaceDirectory(path: string, copy: string): void {
  rmSync(path, { recursive: true });
  cpSync(copy, path, { recursive: true });
}

async function refusal(node: ClusterNode): Promise<string> {
  // A dedicated controller is ready before the quorum has a leader.
  await node.start().catch((error: unknown) => assert.ok(error instanceof MillraceDidNotServe, String(error)));
  assert.equal((await node.running.untilEnded()).code, 1);
  return node.running.output();
}

test('without a quorum, /healthz and millrace status name the missing controllers, and status goes on waiting', async (t) => {
  const places = await freeNodePorts(3);
  const { properties, warns } = await metricsListener();
  const [first, second] = [new ClusterNode(places[0]!, places, { properties }), new ClusterNode(places[1]!, places)];
  t.after(() => Promise.all([first.end(), second.end()]));
  const started = first.start();
  const missing = /no leader yet.* node 2 at \S+ refuses connections, node 3 at \S+ refuses connections/;
  assert.equal((await warns(missing)).status, 'unavailable');
  const millrace = new InProcessCli(`127.0.0.1:${first.place.port}`);
  assert.match(await millrace.run('status --wait 0', 1), missing);
  const { printed, ended } = millrace.begin('status --wait 300');
  await eventually(() => missing.test(printed.text), 'the reason is printed');
  await Promise.all([started, second.start()]);
  assert.equal(await ended, 0, printed.text);
});

test('a broker keeps metadata that its restored controller lacks, until it is copied back or given up', async (t) => {
  const { properties, warns } = await metricsListener();
  const { controller, brokers, millrace } = await soleController(t, 1, properties);
  const broker = brokers[0]!;
  const { port } = broker.place;
  const backup = join(controller.home, 'backup');
  await createTopic(port, 'old');
  await controller.stop();
  cpSync(controller.directory, backup, { recursive: true });
  await controller.start();
  await createTopic(port, 'new');
  const { producerId } = await newProducerId(port);
  const rollBack = async (): Promise<void> => {
    for (const node of [broker, controller]) await node.stop();
    replaceDirectory(controller.directory, backup);
    await controller.start();
    const message = await refusal(broker);
    assert.match(message, /conflicts with the metadata of the active controller, node 1.* move the \S+ of each aside/);
    assert.match(
      message,
      /This node's copy has 2 topics \(only it has new\).* The copy of node 1 has 1 topic and 0 ACLs/,
    );
  };
  await rollBack();
  await controller.stop();
  replaceDirectory(join(controller.directory, metadataLog), join(broker.directory, metadataLog));
  await Promise.all([controller.start(), broker.start()]);
  assert.deepEqual((await listTopics(port)).sort(), ['new', 'old']);

  await rollBack();
  await millrace.run(`node accept-metadata-loss ${broker.directory}`);
  await broker.start();
  assert.deepEqual(await listTopics(port), ['old']);
  assert.ok(readFileSync(join(broker.directory, metadataLog, 'stray-1', firstSegment)).includes('new'));
  assert.ok((await newProducerId(port)).producerId > producerId + 1_000_000n);
  assert.equal((await warns(/ACLs/)).status, 'ok');
  rmSync(join(broker.directory, 'metadata-loss'));
  await warns(/^$/);
});

test('a sole controller with a damaged log refuses to start while its broker has a better copy', async (t) => {
  const { controller, brokers } = await soleController(t, 1);
  const broker = brokers[0]!;
  const [own, copy] = [controller, broker].map(({ directory }) => join(directory, metadataLog));
  const segment = join(own!, firstSegment);
  for (const name of ['early', 'late']) await createTopic(broker.place.port, name, 20);
  await controller.stop();
  const intact = readFileSync(segment);
  const at = intact.indexOf('early');

  const damaged = Buffer.from(intact).fill(0, at, at + 512);
  writeFileSync(segment, damaged);
  assert.match(await refusal(controller), /0\.log is corrupt at byte \d+.* a copy of a broker's/);
  assert.deepEqual(readFileSync(segment), damaged);

  truncateSync(segment, at);
  assert.match(await refusal(controller), /broker 2 has a longer metadata log than every controller/);

  await broker.stop();
  replaceDirectory(own!, copy!);
  await Promise.all([controller.start(), broker.start()]);
  assert.deepEqual((await listTopics(broker.place.port)).sort(), ['early', 'late']);
});

test('partitions that wait for an absent replica leave their node ready, and one command ends the wait', async (t) => {
  const { properties, warns } = await metricsListener();
  const { brokers, millrace } = await soleController(t, 2, properties);
  const [leader, absent] = brokers as [ClusterNode, ClusterNode];
  const { port } = leader.place;
  const client = await NodeClient.connect(port, t);
  const partitions = [0, 1, 2];
  await client.createTopic('orders', partitions.length, { replicas: partitions.map(() => [2, 3]) });
  for (const partition of partitions)
    await eventually(async () => (await client.produce('orders', partition)).errorCode === 0, 'a record is committed');
  for (const node of [absent, leader]) await node.stop();
  for (const partition of partitions) truncateSync(join(leader.directory, `orders-${partition}`, firstSegment), 0);
  await leader.start();

  const wait = /3 partitions .*wait for the replica on broker 3.*\s.*millrace scrub accept-loss --all/;
  assert.equal((await warns(wait)).status, 'ok');
  assert.match(await millrace.run('status --check', 1), wait);
  assert.match(leader.running.output(), /wait.* for the replica on broker 3/);
  assert.match(await millrace.run('scrub accept-loss --all'), /ended/);
  for (const partition of partitions) assert.deepEqual(await readAll(port, 'orders', partition), []);
  await eventually(async () => /committed records may be lost/.test(await millrace.run('status')), 'the alert');
  await absent.start();
  const strays = () => readdirSync(absent.directory).filter((name) => name.endsWith('-stray'));
  await eventually(() => strays().length === partitions.length, 'the absent replica keeps its records');
});
