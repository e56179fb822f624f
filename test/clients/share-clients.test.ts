/** The share consumers of librdkafka and franz-go. Each job has a number and the acknowledgement for each delivery. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { shareGroupOffsets } from '#client/share-groups.ts';
import { startCluster } from '#features/embed/index.ts';
import { requireConfluentKafka } from '../support/clients/confluent-kafka.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { type CommandResult, runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const clients = join(import.meta.dirname, '../support/clients');
const scenarios = [
  'accept',
  'accept',
  'release accept',
  'reject',
  'release release release',
  'release reject',
  'accept',
];
const jobs = Array.from({ length: 700 }, (_, number) => `${number} ${scenarios[number % scenarios.length]}`);
const deliveries = jobs.flatMap((job) => Array.from(job.split(' ').slice(1), (_, index) => `${job} ${index + 1}`));

/** Three nodes lead the partitions, so the client has three sessions. */
async function drainQueue(run: (args: readonly string[]) => Promise<CommandResult>): Promise<void> {
  const letters = { configs: { 'errors.deadletterqueue.group.enable': 'true' } };
  await using cluster = await startCluster({ nodes: 3, topics: { jobs: { partitions: 3 }, 'dlq.jobs': letters } });
  await using client = await connect({ bootstrap: cluster.address });
  const set = new Map([
    ['share.auto.offset.reset', 'earliest'],
    ['share.delivery.count.limit', '3'],
    ['errors.deadletterqueue.topic.name', 'dlq.jobs'],
    ['errors.deadletterqueue.copy.record.enable', 'true'],
  ]);
  await alterConfigs(client, { type: resourceType.group, name: 'jobs' }, { set });
  await using producer = client.producer({ compression: 'lz4', batchBytes: 1000 });
  await Promise.all(jobs.map((value, index) => producer.send({ topic: 'jobs', partition: index % 3, value })));
  const { code, stdout, stderr } = await run([cluster.address, 'jobs', String(deliveries.length)]);
  assert.equal(code, 0, stderr);
  assert.deepEqual(stdout.trimEnd().split('\n').sort(), deliveries.toSorted());
  const failed = jobs.filter((job) => !job.endsWith('accept'));
  const dead = await cluster.read('dlq.jobs', { count: failed.length });
  assert.deepEqual(dead.map(({ value }) => value).sort(), failed.sort());
  await until(async () => (await shareGroupOffsets(client, 'jobs')).every(({ lag }) => lag === 0));
}

test('librdkafka accepts, releases and rejects records of a queue', async (t) => {
  const env = requireConfluentKafka(t);
  if (env !== null)
    await drainQueue((args) => runCommand('python3', [join(clients, 'python/share.py'), ...args], { env }));
});

test('franz-go accepts, releases, rejects and renews records of a queue', async (t) => {
  if (findProgram('go') === null) return void skipForWant(t, 'Go');
  const program = join(tempDirFor(t, 'millrace-go-'), 'franz-share');
  const options = { cwd: join(clients, 'go'), timeoutMs: 600_000 };
  const built = await runCommand('go', ['build', '-o', program, './franz-share'], options);
  assert.equal(built.code, 0, built.stderr);
  await drainQueue((args) => runCommand(program, args));
});
