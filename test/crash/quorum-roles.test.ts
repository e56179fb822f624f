/** Controller-only and broker-only nodes. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cleanShutdownFileName } from '#engine/log/files/checkpoints.ts';
import type { Health } from '#engine/metrics/health.ts';
import { tryCreateTopic } from '../support/clients/calls.ts';
import { describeQuorum, leaderOf } from '../support/clients/quorum-calls.ts';
import { ClusterNode, freeNodePorts, startAll, startQuorum } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { runRefusedMillrace } from '../support/nodes/millrace.ts';
import { getPage } from '../support/nodes/read-metrics.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { eventually } from '../support/nodes/until.ts';

test('two brokers observe three dedicated controllers, and survive the loss of the active one', async (t) => {
  const controllers = await freeNodePorts(3);
  const brokers = await freeNodePorts(2, 11);
  const nodes = [
    ...controllers.map((place) => new ClusterNode(place, controllers, { roles: 'controller' })),
    ...brokers.map((place) => new ClusterNode(place, controllers, { roles: 'broker' })),
  ];
  await startAll(t, nodes);
  await eventually(() => tryCreateTopic(brokers[0]!.port, 'before'), 'a topic');
  const first = await leaderOf(controllers);
  await eventually(async () => {
    const { observers } = await leaderOf(controllers);
    return [...observers].sort().join() === '11,12' ? true : null;
  }, 'both brokers observe');
  const killed = nodes.find(({ place }) => place.id === first.leaderId)!;
  await killed.running.kill();
  await eventually(() => tryCreateTopic(brokers[1]!.port, 'after'), 'a topic after the leader is gone');
  const second = await leaderOf(controllers.filter(({ id }) => id !== first.leaderId));
  assert.notEqual(second.leaderId, first.leaderId);
  await killed.running.restart();
  for (const { running } of nodes.reverse()) await running.stop();
});

test('a broker whose only controller is gone stays healthy for clients, and warns until it is back', async (t) => {
  const [[place], [brokerPlace], [port]] = [await freeNodePorts(1), await freeNodePorts(1, 11), await freePorts(1)];
  const properties = {
    'millrace.metrics.listener': `http://127.0.0.1:${port}`,
    'broker.heartbeat.interval.ms': '200',
    'broker.session.timeout.ms': '1000',
  };
  const controller = new ClusterNode(place!, [place!], { roles: 'controller' });
  const broker = new ClusterNode(brokerPlace!, [place!], { roles: 'broker', properties });
  await startAll(t, [controller, broker]);
  const said = (words: string) => eventually(() => broker.running.lines.some((line) => line.includes(words)), words);
  const hasWarnings = (count: number) =>
    eventually(async () => {
      const { status, text } = await getPage(port!, '/healthz');
      const isInMetrics = (await getPage(port!, '/metrics')).text.includes(`_broker_without_controller ${count}`);
      return status === 200 && (JSON.parse(text) as Health).warnings.length === count && isInMetrics;
    }, `${count} warnings`);
  await said('health on /healthz');
  await controller.running.kill();
  await said('this broker cannot reach an active controller');
  await hasWarnings(1);
  await controller.running.restart();
  await said('this broker can reach the active controller again');
  await hasWarnings(0);
});

test('an unformatted node of a multi-voter quorum refuses to start, as in Apache Kafka', async (t) => {
  const places = await freeNodePorts(3);
  const node = new ClusterNode(places[0]!, places);
  t.after(() => node.end());
  const { code, stderr } = await runRefusedMillrace([node.file]);
  assert.equal(code, 1);
  assert.match(stderr, /No readable meta\.properties files found\./);
});

test('an empty node configured with a single remote controller does not form its own cluster', async (t) => {
  const places = await freeNodePorts(1);
  const { controllerPort } = places[0]!;
  const bootstrap = `127.0.0.2:${controllerPort}`;
  const properties = { 'controller.quorum.bootstrap.servers': bootstrap };
  const node = new ClusterNode(places[0]!, places, { hasVotersInLog: true, properties });
  t.after(() => node.end());
  const { code, stderr } = await runRefusedMillrace([node.file]);
  assert.equal(code, 1);
  assert.match(stderr, /No readable meta\.properties files found\./);
});

test('a node that is stopped while waiting for a quorum keeps its clean shutdown state', async (t) => {
  const nodes = await startQuorum(t, 2);
  const last = nodes[1]!;
  const marker = join(last.properties['log.dirs']!, cleanShutdownFileName);
  await Promise.all(nodes.map(({ running }) => running.stop()));
  assert.ok(existsSync(marker));
  const running = last.begin();
  await eventually(async () => {
    await describeQuorum(last.place.controllerPort);
    return true;
  }, 'it listens, and looks for the other');
  process.kill(running.pid, 'SIGTERM');
  await running.ended;
  assert.ok(existsSync(marker));
});

test('under nohup, a node that is waiting for its quorum survives a closed terminal', async (t) => {
  const places = await freeNodePorts(2);
  const node = new ClusterNode(places[0]!, places);
  t.after(() => node.end());
  await node.format();
  const script = join(import.meta.dirname, '../../bin/kafka-server-start.sh');
  const child = spawn('nohup', [script, node.file], { stdio: 'ignore' });
  killOnExit(child);
  const ended = new Promise((resolve) => child.once('exit', resolve));
  await eventually(async () => {
    await describeQuorum(node.place.controllerPort);
    return true;
  }, 'it listens, and looks for the other');
  child.kill('SIGHUP');
  // Signals are delivered in numeric order, so an unignored SIGHUP would give status 129.
  child.kill('SIGTERM');
  assert.equal(await ended, 143);
});
