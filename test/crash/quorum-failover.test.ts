/** Leader failover and catch-up in a quorum of real processes with real files. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { listTopics, tryCreateTopic } from '../support/clients/calls.ts';
import { leaderOf } from '../support/clients/quorum-calls.ts';
import { type ClusterNode, startQuorum } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

const nodes = await startQuorum({ after }, 3, {
  // The timeout outlasts these tests, so followers must detect a dead leader by its closed connections.
  'controller.quorum.fetch.timeout.ms': '600000',
  'internal.metadata.log.segment.bytes': '8192',
  'metadata.log.max.record.bytes.between.snapshots': '8192',
  'metadata.max.retention.bytes': '16384',
});
const places = nodes.map(({ place }) => place);

/** Waits until the node has caught up with the leader. */
async function catchesUp({ place }: ClusterNode): Promise<void> {
  await eventually(async () => {
    const { ends, highWatermark } = await leaderOf(places);
    return ends.get(place.id)! >= highWatermark;
  }, `${place.id} has all`);
}

test('after kill -9 of the active controller, a new leader creates topics and the killed node catches up', async (t) => {
  const first = await leaderOf(places);
  assert.deepEqual([...first.ends.keys()].sort(), [1, 2, 3]);
  await eventually(() => tryCreateTopic(places[0].port, 'before'), 'a first topic');

  const killed = nodes.find(({ place }) => place.id === first.leaderId)!;
  const others = nodes.filter((node) => node !== killed);
  await killed.kill();
  const atMs = performance.now();
  await eventually(() => tryCreateTopic(others[0].place.port, 'after'), 'a topic after the leader is gone');
  t.diagnostic(`a topic was made ${Math.round(performance.now() - atMs)} ms after the kill`);
  const second = await leaderOf(others.map(({ place }) => place));
  assert.notEqual(second.leaderId, first.leaderId);
  assert.ok(second.leaderEpoch > first.leaderEpoch);

  await killed.start();
  await catchesUp(killed);
  await eventually(() => tryCreateTopic(killed.place.port, 'returned'), 'a topic by the returned one');
});

test('a node that falls behind the log start offset loads the snapshot and then the log', async () => {
  const { leaderId } = await leaderOf(places);
  const away = nodes.find(({ place }) => place.id !== leaderId)!;
  const leader = nodes.find(({ place }) => place.id === leaderId)!;
  const logOf = ({ directory }: ClusterNode): string => join(directory, '__cluster_metadata-0');
  await catchesUp(away);
  await away.kill();
  const last = (node: ClusterNode): string =>
    readdirSync(logOf(node))
      .sort()
      .findLast((name) => name.endsWith('.log'))!;
  const [lastHere, lastThere] = [last(leader), last(away)];
  for (let n = 0; existsSync(join(logOf(leader), lastHere)); n++) {
    await eventually(() => tryCreateTopic(leader.place.port, `topic-${n}-${'x'.repeat(200)}`), 'a topic');
  }
  await away.start();
  await catchesUp(away);
  await eventually(() => !existsSync(join(logOf(away), lastThere)), 'its old log is gone');
  assert.ok(readdirSync(logOf(away)).some((name) => name.endsWith('.checkpoint')));
  const all = await listTopics(leader.place.port);
  await eventually(async () => (await listTopics(away.place.port)).length === all.length, 'it knows the topics');
});

test('a graceful stop hands leadership over', async (t) => {
  // Only the node that the test chooses starts an election, and no election times out before all have responded.
  const longTimeouts = await startQuorum(t, 3, {
    'controller.quorum.fetch.timeout.ms': '60000',
    'controller.quorum.election.timeout.ms': '5000',
  });
  const first = await leaderOf(longTimeouts.map(({ place }) => place));
  const stopped = longTimeouts.find(({ place }) => place.id === first.leaderId)!;
  const others = longTimeouts.filter((node) => node !== stopped);
  await stopped.stop();
  const second = await leaderOf(others.map(({ place }) => place));
  assert.equal(second.leaderEpoch, first.leaderEpoch + 1, 'one election, won at once');
  await eventually(() => tryCreateTopic(others[0].place.port, 'after'), 'a topic after the hand-over');
});

test('a five-node quorum survives the loss of two nodes, including the leader', async (t) => {
  const five = await startQuorum(t, 5);
  const { leaderId } = await leaderOf(five.map(({ place }) => place));
  const [another] = five.filter(({ place }) => place.id !== leaderId);
  const killed = five.filter((node) => node.place.id === leaderId || node === another);
  await Promise.all(killed.map((node) => node.kill()));
  const alive = five.filter((node) => !killed.includes(node)).map(({ place }) => place);
  for (const { id, port } of alive) await eventually(() => tryCreateTopic(port, `by-${id}`), `a topic by ${id}`);
  assert.notEqual((await leaderOf(alive)).leaderId, leaderId);
});
