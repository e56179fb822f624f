/**
 * Clusters of our nodes and Apache Kafka's: each leads the quorum and partitions, follows, ends, and comes back with the
 * same topics and the same logs.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { isTopicMade, listTopics, metadata, NodeClient } from '../support/clients/calls.ts';
import { requireKcat, runKcat } from '../support/clients/kcat.ts';
import { leaderOf } from '../support/clients/quorum-calls.ts';
import { callOnce, TestConnection } from '../support/clients/test-connection.ts';
import { ClusterNode, freePlaces } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

const topic = 'shared';
const partitions = 3;

type Nodes = readonly ClusterNode[];

const serversOf = (nodes: Nodes): string => nodes.map(({ place }) => `127.0.0.1:${place.port}`).join(',');
const placesOf = (nodes: Nodes) => nodes.map(({ place }) => place);

/** Leader and ISR of each partition, as one broker has them. */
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

/** Raised above what is in sync it makes eligible leaders of those who leave (KIP-966); a change forgets them. */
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

/** Writes so many values to each partition, and waits for all of them to be acknowledged by all replicas in sync. */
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

/** By each of the nodes, and all others know them. */
async function makeTopics(nodes: Nodes, prefix: string): Promise<string[]> {
  const names = placesOf(nodes).map(({ id }) => `${prefix}-by-${id}`);
  for (const [at, { port }] of placesOf(nodes).entries()) {
    await eventually(() => isTopicMade(port, names[at]), names[at]);
  }
  await knowTopics(nodes, names);
  return names;
}

async function knowTopics(nodes: Nodes, names: readonly string[]): Promise<void> {
  for (const { id, port } of placesOf(nodes)) {
    await eventually(async () => {
      const topics = await listTopics(port);
      return names.every((name) => topics.includes(name));
    }, `node ${id} knows ${names}`);
  }
}

/** Starts them, the first so early that it leads the quorum: Java may take longer than the others' timeouts. */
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
    () => isTopicMade(nodes[0].place.port, topic, partitions, { replicas: 3 }),
    'three brokers, a topic',
  );
  await allInSync(nodes);
  await eventually(async () => {
    if (new Set((await described(nodes[0])).map(({ leader }) => leader)).size === 3) return true;
    // On a busy machine a session may have been over meanwhile: whoever lost a leadership takes it again.
    const all = { electionType: 0, topicPartitions: null, timeoutMs: 5000 };
    await callOnce(nodes[0].place.port, apiKey.ElectLeaders, 2, all);
    return false;
  }, 'each node leads a partition');
}

/** One ends; the others lead and go on, and it comes back and takes what it missed. */
async function outlive(nodes: Nodes, gone: ClusterNode, end: () => Promise<void>): Promise<string[]> {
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
  const names = await makeTopics(others, `without-${id}`);
  await setMinInsync(others[0], '2');
  const written = await produce(others, `without-${id}`, 100);
  await gone.start();
  await eventually(async () => {
    const { ends, highWatermark } = await leaderOf(placesOf(nodes));
    return ends.get(id)! >= highWatermark;
  }, `node ${id} has all`);
  await allInSync(nodes);
  await knowTopics([gone], names);
  return written;
}

async function scenario(t: TestContext, nodes: Nodes): Promise<void> {
  await startFirst(t, nodes);
  await makeTopics(nodes, 'first');
  await spreadLeaders(nodes);
  const written: string[] = [];
  // Whichever broker a client begins with.
  for (const node of nodes) written.push(...(await produce([node], `first-${node.place.id}`, 100)));
  // Whoever leads the quorum ends, as long as there is one that has not ended yet. The second is stopped in order.
  for (const left = [...nodes]; left.length > 0; ) {
    const { leaderId } = await leaderOf(placesOf(nodes));
    const at = Math.max(
      0,
      left.findIndex(({ place }) => place.id === leaderId),
    );
    const [gone] = left.splice(at, 1);
    written.push(...(await outlive(nodes, gone, () => (left.length === 1 ? gone.stop() : gone.kill()))));
  }
  written.push(...(await produce(nodes, 'last', 50)));
  written.sort();
  for (const node of nodes) assert.deepEqual((await consume([node])).sort(), written);
  // Who was out of sync when the last records were acknowledged has them soon.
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
  // Values are read in the order of their partitions' files: one segment each.
  'log.segment.bytes': '104857600',
};
/** Who waits so long before it stands for election leaves that to others. */
const longTimeouts = {
  ...properties,
  'controller.quorum.election.timeout.ms': '15000',
  'controller.quorum.fetch.timeout.ms': '6000',
};

test('one of ours and two of Apache Kafka: each leads, follows, ends, and comes back with the same logs', async (t) => {
  if (!requireApacheKafka(t) || !requireKcat(t)) return;
  const places = await freePlaces(3);
  await scenario(t, [
    new ClusterNode(places[0], places, { properties }),
    new ClusterNode(places[1], places, { of: 'apache', properties: longTimeouts }),
    new ClusterNode(places[2], places, { of: 'apache', properties: longTimeouts }),
  ]);
});

test('one of Apache Kafka and two of ours: the same', async (t) => {
  if (!requireApacheKafka(t) || !requireKcat(t)) return;
  const places = await freePlaces(3);
  await scenario(t, [
    new ClusterNode(places[0], places, { of: 'apache', properties }),
    new ClusterNode(places[1], places, { properties: longTimeouts }),
    new ClusterNode(places[2], places, { properties: longTimeouts }),
  ]);
});
