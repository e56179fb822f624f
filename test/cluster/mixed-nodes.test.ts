/**
 * Mixed clusters of Millrace and Apache Kafka. Each node leads the quorum and partitions, follows, stops, and returns
 * with the same topics and logs.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { listTopics, metadata, NodeClient, tryCreateTopic } from '../support/clients/calls.ts';
import { requireKcat, runKcat } from '../support/clients/kcat.ts';
import { leaderOf } from '../support/clients/quorum-calls.ts';
import { callOnce, TestConnection } from '../support/clients/test-connection.ts';
import { ClusterNode, freeNodePorts } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

const topic = 'shared';
const partitions = 3;

type Nodes = readonly ClusterNode[];

const serversOf = (nodes: Nodes): string => nodes.map(({ place }) => `127.0.0.1:${place.port}`).join(',');
const placesOf = (nodes: Nodes) => nodes.map(({ place }) => place);

/** The leader and ISR of each partition, according to one broker. */
async function described({
  place,
}: ClusterNode): Promise<readonly { readonly leader: number; readonly isr: number }[]> {
  const [found] = (await metadata(place.port, topic)).topics;
  const rows = found.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex);
  return rows.map(({ leaderId, isrNodes }) => ({ leader: leaderId, isr: isrNodes.length }));
}

async function allInSync(nodes: Nodes): Promise<void> {
  await eventually(async () => {
    const found = await described(nodes[0]);
    return found.length === partitions && found.every(({ leader, isr }) => leader >= 0 && isr === 3);
  }, 'all are in sync');
}

/** A value above the ISR size puts departing replicas in the ELR (KIP-966). Any change clears the ELR. */
async function setMinInsync({ place }: ClusterNode, value: string): Promise<void> {
  await eventually(async () => {
    const wire = await TestConnection.connect(place.port);
    try {
      return (await new NodeClient(wire).configure(topic, { 'min.insync.replicas': value })) === 0;
    } finally {
      wire.close();
    }
  }, `min.insync.replicas is ${value}`);
}

/** Produces `count` values to each partition with acks=all. */
async function produce(nodes: Nodes, name: string, count: number): Promise<string[]> {
  const written: string[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    const values = Array.from({ length: count }, (_, at) => `${name}-${partition}-${at}`);
    const args = ['-P', '-b', serversOf(nodes), '-t', topic, '-p', String(partition)];
    const settings = ['-X', 'acks=all', '-X', 'enable.idempotence=true', '-X', 'message.timeout.ms=200000'];
    const input = values.map((value) => `${value}\n`).join('');
    const { code, stderr } = await runKcat([...args, ...settings], { input });
    assert.equal(code, 0, stderr);
    written.push(...values);
  }
  return written;
}

async function consume(nodes: Nodes): Promise<string[]> {
  const { code, stdout, stderr } = await runKcat(['-C', '-b', serversOf(nodes), '-t', topic, '-e', '-q']);
  assert.equal(code, 0, stderr);
  return stdout.split('\n').filter((line) => line !== '');
}

/** Creates a topic through each node, and waits until all nodes know it. */
async function createTopics(nodes: Nodes, prefix: string): Promise<string[]> {
  const names = placesOf(nodes).map(({ id }) => `${prefix}-by-${id}`);
  for (const [at, { port }] of placesOf(nodes).entries()) {
    await eventually(() => tryCreateTopic(port, names[at]), names[at]);
  }
  await untilTopicsKnown(nodes, names);
  return names;
}

async function untilTopicsKnown(nodes: Nodes, names: readonly string[]): Promise<void> {
  for (const { id, port } of placesOf(nodes)) {
    await eventually(async () => {
      const topics = await listTopics(port);
      return names.every((name) => topics.includes(name));
    }, `node ${id} knows ${names}`);
  }
}

/** Starts the first node early so that it leads the quorum, because Java's startup may exceed the others' timeouts. */
async function startFirst(t: TestContext, [first, ...others]: Nodes): Promise<void> {
  t.after(() => Promise.all([first, ...others].map((node) => node.end())));
  const starting = first.start();
  await eventually(async () => {
    (await TestConnection.connect(first.place.controllerPort)).close();
    return true;
  }, 'the first controller listens');
  await Promise.all([starting, ...others.map((node) => node.start())]);
  assert.equal((await leaderOf(placesOf([first, ...others]))).leaderId, first.place.id);
}

async function spreadLeaders(nodes: Nodes): Promise<void> {
  await eventually(
    () => tryCreateTopic(nodes[0].place.port, topic, partitions, { replicas: 3 }),
    'three brokers, a topic',
  );
  await allInSync(nodes);
  await eventually(async () => {
    if (new Set((await described(nodes[0])).map(({ leader }) => leader)).size === 3) return true;
    // On a busy machine a session may have expired, so restore the preferred leaders.
    const all = { electionType: 0, topicPartitions: null, timeoutMs: 5000 };
    await callOnce(nodes[0].place.port, apiKey.ElectLeaders, 2, all);
    return false;
  }, 'each node leads a partition');
}

/** Stops one node, checks that the others take over, and then lets it restart and catch up. */
async function checkNodeLoss(nodes: Nodes, gone: ClusterNode, end: () => Promise<void>): Promise<string[]> {
  const { id } = gone.place;
  const before = await leaderOf(placesOf(nodes));
  const others = nodes.filter((node) => node !== gone);
  await setMinInsync(gone, '3');
  await end();
  await eventually(async () => {
    const found = await described(others[0]);
    return found.every(({ leader, isr }) => leader >= 0 && leader !== id && isr === 2);
  }, 'others lead');
  const next = await leaderOf(placesOf(others));
  assert.notEqual(next.leaderId, id);
  if (before.leaderId === id) assert.ok(next.leaderEpoch > before.leaderEpoch);
  const names = await createTopics(others, `without-${id}`);
  await setMinInsync(others[0], '2');
  const written = await produce(others, `without-${id}`, 100);
  await gone.start();
  await eventually(async () => {
    const { ends, highWatermark } = await leaderOf(placesOf(nodes));
    return ends.get(id)! >= highWatermark;
  }, `node ${id} has all`);
  await allInSync(nodes);
  await untilTopicsKnown([gone], names);
  return written;
}

async function scenario(t: TestContext, nodes: Nodes): Promise<void> {
  await startFirst(t, nodes);
  await createTopics(nodes, 'first');
  await spreadLeaders(nodes);
  const written: string[] = [];
  // Use each broker as the bootstrap server.
  for (const node of nodes) written.push(...(await produce([node], `first-${node.place.id}`, 100)));
  // Stop each node once, preferring the current quorum leader. The second one shuts down cleanly.
  for (const left = [...nodes]; left.length > 0; ) {
    const { leaderId } = await leaderOf(placesOf(nodes));
    const at = Math.max(
      0,
      left.findIndex(({ place }) => place.id === leaderId),
    );
    const [gone] = left.splice(at, 1);
    written.push(...(await checkNodeLoss(nodes, gone, () => (left.length === 1 ? gone.stop() : gone.kill()))));
  }
  written.push(...(await produce(nodes, 'last', 50)));
  written.sort();
  for (const node of nodes) assert.deepEqual((await consume([node])).sort(), written);
  // A replica that was out of sync at the last acknowledgement catches up soon.
  const logOf = ({ directory }: ClusterNode, partition: number): Buffer =>
    readFileSync(join(directory, `${topic}-${partition}`, '00000000000000000000.log'));
  for (let partition = 0; partition < partitions; partition++) {
    await eventually(() => {
      const logs = nodes.map((node) => logOf(node, partition));
      return logs.every((log) => log.equals(logs[0]));
    }, `the logs of partition ${partition} are the same`);
  }
}

const properties = {
  'broker.session.timeout.ms': '6000',
  'broker.heartbeat.interval.ms': '1000',
  // Keep each partition in one segment, so that its values can be read from a single file.
  'log.segment.bytes': '104857600',
};
/** A node with these timeouts leaves elections to the others. */
const longTimeouts = {
  ...properties,
  'controller.quorum.election.timeout.ms': '15000',
  'controller.quorum.fetch.timeout.ms': '6000',
};

test('one Millrace and two Apache Kafka nodes each lead, follow, stop and return with the same logs', async (t) => {
  if (!requireApacheKafka(t) || !requireKcat(t)) return;
  const places = await freeNodePorts(3);
  await scenario(t, [
    new ClusterNode(places[0], places, { properties }),
    new ClusterNode(places[1], places, { of: 'apache', properties: longTimeouts }),
    new ClusterNode(places[2], places, { of: 'apache', properties: longTimeouts }),
  ]);
});

test('one Apache Kafka and two Millrace nodes each lead, follow, stop and return with the same logs', async (t) => {
  if (!requireApacheKafka(t) || !requireKcat(t)) return;
  const places = await freeNodePorts(3);
  await scenario(t, [
    new ClusterNode(places[0], places, { of: 'apache', properties }),
    new ClusterNode(places[1], places, { properties: longTimeouts }),
    new ClusterNode(places[2], places, { properties: longTimeouts }),
  ]);
});
