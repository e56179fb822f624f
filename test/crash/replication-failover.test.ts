/** Leaders in a three-process cluster are killed while a producer uses acks=all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTopic } from '../support/clients/calls.ts';
import { requireKcat, runKcat } from '../support/clients/kcat.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { startQuorum } from '../support/nodes/cluster.ts';
import { eventually } from '../support/nodes/until.ts';

const topic = 'kept';

test('kill -9 of leaders under acks=all loses no acknowledged record, and restarted brokers rejoin the ISR', async (t) => {
  if (!requireKcat(t)) return;
  const nodes = await startQuorum(t, 3, {
    'num.io.threads': '2',
    'broker.session.timeout.ms': '3000',
    'broker.heartbeat.interval.ms': '1000',
  });
  await createTopic(nodes[0]!.place.port, topic, 1, { replicas: [[1, 2, 3]], configs: { 'min.insync.replicas': '2' } });
  const producer = retryingProducer(nodes, topic);
  t.after(() => producer.close());
  const produce = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await producer.send();
  };
  for (let round = 0; round < 2; round++) {
    await produce(100);
    const { leader } = (await viewTopic(nodes, topic))[0]!;
    const killed = nodes.find(({ place }) => place.id === leader)!;
    await killed.running.kill();
    const atMs = performance.now();
    await produce(1);
    t.diagnostic(`acknowledged again ${Math.round(performance.now() - atMs)} ms after the leader's kill`);
    await produce(100);
    await killed.running.restart();
    await produce(50);
    await eventually(
      async () => ((await viewTopic(nodes, topic))[0]?.isr.length === 3 ? true : null),
      'all are in sync',
    );
  }
  await sleep(600);
  const servers = nodes.map(({ place }) => `127.0.0.1:${place.port}`).join(',');
  const { stdout, code, stderr } = await runKcat(['-b', servers, '-C', '-t', topic, '-e', '-q']);
  assert.equal(code, 0, stderr);
  const read = new Set(stdout.split('\n'));
  const lost = producer.acknowledged.filter((value) => !read.has(value));
  assert.deepEqual(lost, []);
});
