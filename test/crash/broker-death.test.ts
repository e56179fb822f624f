/** When a broker process dies, leadership moves immediately, long before its session could expire. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeTopicPartitionsResponse } from '#engine/protocol/generated/describe-topic-partitions-response.js';
import { tryCreateTopic } from '../support/clients/calls.ts';
import { leaderOf } from '../support/clients/quorum-calls.ts';
import { callOnce } from '../support/clients/test-connection.ts';
import { type ClusterNode, type Place, reached, startQuorum } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

/** No session expires during the test. */
const longSessions = { 'broker.session.timeout.ms': '600000' };
const topic = 't';

async function leaders({ port }: Place): Promise<number[]> {
  const request = { topics: [{ name: topic }], responsePartitionLimit: 100, cursor: null };
  const response = await callOnce<DescribeTopicPartitionsResponse>(port, apiKey.DescribeTopicPartitions, 0, request);
  return response.topics[0]?.partitions.map(({ leaderId }) => leaderId) ?? [];
}

const nodes = await startQuorum({ after }, 3, longSessions);
const places = nodes.map(({ place }) => place);
await eventually(() => tryCreateTopic(places[0].port, topic, 3, { replicas: 3 }), 'the topic');
let died: ClusterNode | undefined;

for (const role of ['a broker', 'the node of the active controller'] as const) {
  test(`after kill -9 of ${role}, new leaders are elected before its session expires`, async (t) => {
    await eventually(
      async () => (new Set(await leaders(places[0]!)).size === 3 ? true : null),
      'a leadership everywhere',
    );
    const { leaderId } = await leaderOf(places);
    const isVictim = ({ id }: Place) => (role === 'a broker' ? id !== leaderId : id === leaderId);
    const victim = nodes.find(({ place }) => isVictim(place))!;
    for (const node of nodes) if (node !== victim) await reached(node, victim, victim === died ? 2 : 1);
    const witness = places.find((place) => place !== victim.place && place.id !== leaderId)!;
    const atMs = performance.now();
    await victim.running.kill();
    const led = await eventually(async () => {
      const now = await leaders(witness);
      return now.length === 3 && !now.includes(victim.place.id) && !now.includes(-1) ? now : null;
    }, 'other leaders');
    t.diagnostic(`others led ${Math.round(performance.now() - atMs)} ms after the kill`);
    assert.equal(led.length, 3);
    died = victim;
    await victim.running.restart();
    await eventually(async () => {
      const elected = { electionType: 0, topicPartitions: null, timeoutMs: 5000 };
      await callOnce(witness.port, apiKey.ElectLeaders, 2, elected);
      return (await leaders(witness)).includes(victim.place.id) ? true : null;
    }, 'its successor is taken');
  });
}
