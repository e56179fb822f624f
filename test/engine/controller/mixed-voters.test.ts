/** Dynamic quorums (KIP-853) in which Millrace and Apache Kafka nodes add and remove each other. */
import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { run as metadataQuorum } from '#cli/kafka/kafka-metadata-quorum.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, tool } from '../../support/apache/apache-tools.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { listTopics, tryCreateTopic } from '../../support/clients/calls.ts';
import { leaderOf } from '../../support/clients/quorum-calls.ts';
import { ClusterNode, freeNodePorts } from '../../support/nodes/cluster.ts';
import { eventually } from '../../support/nodes/until.ts';

type Program = 'millrace' | 'apache';
type Three<T> = readonly [T, T, T];

const tools = new ApacheTools();
after(() => tools.close());

/** Formats the first node as a standalone quorum and the others to join it, without starting them. */
async function makeNodes(
  t: TestContext,
  programs: Three<Program>,
  more: Readonly<Record<string, string>> = {},
): Promise<Three<ClusterNode>> {
  const places = await freeNodePorts(3);
  // The long timeout keeps a slow leader in place until it is removed.
  const properties = { 'controller.quorum.fetch.timeout.ms': '6000', ...more };
  const nodes = places.map(
    (place, at) => new ClusterNode(place, places, { of: programs[at], hasVotersInLog: true, properties }),
  );
  t.after(() => Promise.all(nodes.map((node) => node.end())));
  for (const [at, node] of nodes.entries()) await node.format([at === 0 ? '--standalone' : toJoin]);
  return nodes as unknown as Three<ClusterNode>;
}

const toJoin = '--no-initial-controllers';

/** The first node starts as a standalone quorum. The others join, and then the first is removed. */
async function scenario(t: TestContext, programs: Three<Program>): Promise<void> {
  const members = await makeNodes(t, programs);
  const places = members.map(({ place }) => place);
  const [first, second, third] = members;
  await first.start();
  await Promise.all([second.start(), third.start()]);
  const controllers = ({ place }: ClusterNode) => ['--bootstrap-controller', `127.0.0.1:${place.controllerPort}`];
  for (const [count, joining] of [
    [2, second],
    [3, third],
  ] as const) {
    const { id, port } = joining.place;
    await eventually(async () => (await leaderOf(places)).observers.includes(id), `node ${id} observes`);
    const args = ['--command-config', joining.file, ...controllers(first), 'add-controller'];
    await tools.output(tool.metadataQuorum, args);
    const { ends } = await leaderOf(places);
    assert.equal(ends.size, count);
    await eventually(() => tryCreateTopic(port, `with-${count}`), 'a topic');
  }
  assert.equal((await leaderOf(places)).leaderId, 1);
  const removed = ['--controller-id', '1', '--controller-directory-id', first.directoryId];
  await tools.output(tool.metadataQuorum, [...controllers(second), 'remove-controller', ...removed]);
  await eventually(async () => {
    const { leaderId, ends, observers } = await leaderOf(places);
    return leaderId !== 1 && ends.size === 2 && observers.includes(1);
  }, 'another leader, and the first observes');
  const last = places.map(({ id }) => `without-the-first-${id}`);
  for (const [at, { port }] of places.entries()) await eventually(() => tryCreateTopic(port, last[at]), 'a topic');
  for (const { id, port } of places) {
    await eventually(async () => {
      const topics = await listTopics(port);
      return ['with-2', 'with-3', ...last].every((name) => topics.includes(name));
    }, `node ${id} knows all topics`);
  }
}

test('a standalone Apache Kafka controller adds a Millrace and an Apache Kafka voter, and removes itself', async (t) => {
  if (!requireApacheKafka(t)) return;
  await scenario(t, ['apache', 'millrace', 'apache']);
});

test('a standalone Millrace controller adds two Apache Kafka voters, and removes itself', async (t) => {
  if (!requireApacheKafka(t)) return;
  await scenario(t, ['millrace', 'apache', 'apache']);
});

/** The others auto-join the first node, and the second rejoins after losing its disk. */
async function checkAutoJoin(t: TestContext, programs: Three<Program>): Promise<void> {
  const members = await makeNodes(t, programs, { 'controller.quorum.auto.join.enable': 'true' });
  const [first, second, third] = members;
  const votes = ({ place, directoryId }: ClusterNode): Promise<unknown> =>
    eventually(async () => {
      const where = ['--bootstrap-controller', `127.0.0.1:${first.place.controllerPort}`];
      const { stdout } = await runOurs(metadataQuorum, [...where, 'describe', '--status']);
      return /^CurrentVoters:.*$/m.exec(stdout)?.[0].includes(directoryId);
    }, `node ${place.id} votes with its directory`);
  await first.start();
  for (const member of [second, third]) {
    await member.start();
    await votes(member);
  }
  await second.kill();
  await second.replaceDisk([toJoin]);
  await second.start();
  await votes(second);
  assert.equal((await leaderOf(members.map(({ place }) => place))).ends.size, 3);
}

test('controllers auto-join an Apache Kafka quorum, and rejoin after losing their disk', async (t) => {
  if (!requireApacheKafka(t)) return;
  await checkAutoJoin(t, ['apache', 'millrace', 'millrace']);
});

test('Apache Kafka controllers auto-join a Millrace quorum, and rejoin after losing their disk', async (t) => {
  if (!requireApacheKafka(t)) return;
  await checkAutoJoin(t, ['millrace', 'apache', 'millrace']);
});
