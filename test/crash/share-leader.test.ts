/** Java's share consumer holds locks while the leader of their partition is killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { shareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { apacheKafkaClasspath, javaFlags, requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { javaProgram } from '../support/apache/java-program.ts';
import { createTopic } from '../support/clients/calls.ts';
import { fetchAll } from '../support/clients/read-partition.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { eventually, until } from '../support/nodes/until.ts';

const source = join(import.meta.dirname, '../support/apache/java/QueueWorker.java');
const count = 100;
const properties = {
  'errors.deadletterqueue.auto.create.topics.enable': 'true',
  'default.replication.factor': '3',
  'share.coordinator.state.topic.num.partitions': '1',
  'share.coordinator.state.topic.replication.factor': '3',
  'group.share.min.heartbeat.interval.ms': '200',
  'group.share.heartbeat.interval.ms': '200',
};
const configs = Object.entries({
  'share.auto.offset.reset': 'earliest',
  'errors.deadletterqueue.topic.name': 'dlq.jobs',
  'errors.deadletterqueue.copy.record.enable': 'true',
}).map(([name, value]) => ({ name, value }));

/**
 * The offsets that one leader delivered. On a slow machine a lock can expire, so a record may be redelivered, but only
 * with a higher delivery count and never after its acknowledgement was confirmed.
 */
function deliveredOffsets(lines: readonly string[]): number[] {
  const counts = new Map<number, number>();
  const finished = new Set<number>();
  const polled: number[] = [];
  for (const line of lines) {
    if (line === 'confirmed') for (const offset of polled.splice(0)) finished.add(offset);
    else if (line === 'failed') polled.length = 0;
    else {
      const [offset, deliveryCount] = line.split('x').map(Number);
      assert.ok(!finished.has(offset), `${line} came after its acknowledgement: ${lines}`);
      assert.ok(deliveryCount > (counts.get(offset) ?? 0), `${line} came again without being counted: ${lines}`);
      counts.set(offset, deliveryCount);
      polled.push(offset);
    }
  }
  assert.ok(finished.size > 0, `no acknowledgement was confirmed: ${lines}`);
  return [...counts.keys()].sort((a, b) => a - b);
}

test('after kill -9 of the leader, acquired records are redelivered, finished ones are not, and no dead letter is lost', async (t) => {
  if (!requireApacheKafka(t)) return;
  const cluster = await TestCluster.start(
    [1, 2, 3].map((id) => ({ id, properties })),
    t,
  );
  await using client = await connect({ bootstrap: cluster.bootstrap(2) });
  await createTopic(cluster.portOf(2), 'jobs', 1, { replicas: [[1, 2, 3]] });
  await client.call(apiKey.IncrementalAlterConfigs, {
    resources: [{ resourceType: 32, resourceName: 'workers', configs }],
  });
  await cluster.informed();
  await using producer = client.producer();
  await Promise.all(Array.from({ length: count }, (_, n) => producer.send({ topic: 'jobs', value: `job ${n}` })));

  const program = javaProgram(source, apacheKafkaClasspath()!);
  const worker = spawn('java', [...javaFlags(), ...program, cluster.bootstrap(), 'workers', 'jobs']);
  t.after(() => worker.kill('SIGKILL'));
  const ended = once(worker, 'close');
  let output = '';
  let errors = '';
  worker.stdout.on('data', (chunk: Buffer) => (output += chunk));
  worker.stderr.on('data', (chunk: Buffer) => (errors += chunk));
  await until(() => output.includes('holding') || worker.exitCode !== null);
  await until(async () => (await shareGroupOffsets(client, 'workers'))[0]?.startOffset === 20);
  await cluster.node(1).kill();
  worker.stdin.end('\n');
  await until(
    async () => worker.exitCode !== null || (await shareGroupOffsets(client, 'workers'))[0]?.startOffset === count,
  );
  await producer.send({ topic: 'jobs', value: 'end' });
  assert.deepEqual(await ended, [0, null], errors);

  const upTo = (first: number, end: number): number[] => Array.from({ length: end - first }, (_, n) => first + n);
  const lines = output.match(/^(\d+x\d+|confirmed|failed)$/gm)!;
  const firstTime = (first: number, end: number): string[] => upTo(first, end).map((offset) => `${offset}x1`);
  const early = [...firstTime(0, 20), 'confirmed', ...firstTime(20, 40), 'failed'];
  assert.deepEqual(lines.slice(0, early.length), early);
  assert.deepEqual(deliveredOffsets(lines.slice(early.length)), upTo(20, count + 1));
  const letters = await eventually(async () => {
    const { partitions } = await client.admin.topic('dlq.jobs');
    const { leader } = partitions[0]!;
    return leader > 1 && fetchAll(cluster.portOf(leader), 'dlq.jobs', 0);
  });
  // A dead letter write without a response is retried, so duplicates are ignored.
  const rejected = upTo(0, count).filter((n) => n % 10 === 9);
  assert.deepEqual(new Set(letters.map(({ value }) => value)), new Set(rejected.map((n) => `job ${n}`)));
});
