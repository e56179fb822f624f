/** The job queue on Apache Kafka's broker, which lacks the retry backoff, error messages and delays. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { openQueue, UnrecoverableError } from '#features/embed/queue.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { nodes } from './pair.ts';

test('a job queue works on Apache Kafka, and reports the features that are missing there', async (t) => {
  if (!requireApacheKafka(t)) return;
  const warnings = t.mock.method(process, 'emitWarning', () => {});
  const { bootstrap } = nodes.theirs;
  await using client = await connect({ bootstrap });
  await client.admin.createTopic({ name: 'job-queue', partitions: 2 });
  await eventually(() => client.admin.findTopic('job-queue'));
  await using queue = await openQueue<string>({ brokers: bootstrap, topic: 'job-queue', group: 'job-queue' });
  await Promise.all(['done', 'retried', 'rejected'].map((name) => queue.add(name, { key: name })));
  await assert.rejects(queue.add('later', { delayMs: 1000 }), /which Millrace has and Apache Kafka lacks/);
  const runs: string[] = [];
  const worker = queue.work(
    ({ data, deliveryCount }) => {
      runs.push(`${data} ${deliveryCount}`);
      if (data === 'rejected') throw new UnrecoverableError('never');
      if (data === 'retried' && deliveryCount === 1) throw new Error('not yet');
    },
    { onFailed: () => {} },
  );
  await until(() => runs.length >= 4);
  await worker.close();
  assert.deepEqual(runs.sort(), ['done 1', 'rejected 1', 'retried 1', 'retried 2']);
  const texts = warnings.mock.calls.map((call) => String(call.arguments[0]));
  assert.equal(texts.length, 1, texts.join('\n'));
  assert.match(texts[0], /is not Millrace: failed jobs are retried without a backoff/);
  for (const topic of ['job-queue', 'dlq.job-queue']) await client.admin.deleteTopic(topic);
});
