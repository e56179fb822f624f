/** `millrace status` and `millrace doctor` name slow disks, and `status` the replicas that are not flushed. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { repositoryRoot } from '#tools/source-files.ts';
import { canObserveSyncs, SyncSwitches } from '../crash/journal/sync-switches.ts';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { createTopic } from '../support/clients/calls.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { NumberedTopic } from '../support/clients/numbered-topic.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { runCommand } from '../support/nodes/run-command.ts';

const configs = { 'millrace.write.caching': 'false' };

async function warningsOf(server: string): Promise<string> {
  const { warnings } = JSON.parse(await new InProcessCli(server).run('status --check --format json'));
  return warnings.map(({ what }: { what: string }) => what).join('\n');
}

test('a disk with slow flushes is named until it is fast again', async (t) => {
  if (!canObserveSyncs(t)) return;
  const switches = new SyncSwitches(t);
  const cluster = await TestCluster.start([{ id: 1, behind: switches.behind }], t);
  const [{ directory, place }, server, topic] = [cluster.node(1), cluster.bootstrap(), new NumberedTopic('orders', 1)];
  await createTopic(place.port, topic.name, 1, { configs });
  await topic.writeUntilJournaled(server, [directory]);
  const isNamed = async () => (await warningsOf(server)).includes(`log directory ${directory} of broker 1 take`);
  switches.turnOn('slow');
  await topic.writeUntil(server, isNamed);

  const [env, ...variables] = switches.behind;
  const doctor = [process.execPath, join(repositoryRoot, 'bin/millrace.js'), 'doctor', server];
  const { code, stdout } = await runCommand(env, [...variables, ...doctor]);
  assert.equal(code, 0);
  assert.match(stdout, new RegExp(`Flushes in the log directory ${directory} take \\d+ ms`));
  assert.ok(!readdirSync(directory).some((name) => name.includes('doctor')));

  switches.turnOff('slow');
  await topic.writeUntil(server, async () => !(await isNamed()));
});

test('the durable partitions with a replica on Apache Kafka are named', async (t) => {
  if (!requireApacheKafka(t)) return;
  const cluster = await TestCluster.start([{ id: 1 }, { id: 2, of: 'apache', roles: 'broker' }], t);
  const both = [[1, 2]];
  await createTopic(cluster.portOf(1), 'orders', 2, { configs, replicas: [[1], [2]] });
  await createTopic(cluster.portOf(1), 'flushed', 1, {
    configs: { ...configs, 'flush.messages': '1' },
    replicas: both,
  });
  await createTopic(cluster.portOf(1), 'cached', 1, { configs: { 'millrace.write.caching': 'true' }, replicas: both });
  await cluster.informed();
  const { warnings } = JSON.parse(await new InProcessCli(cluster.bootstrap(1)).run('status --format json'));
  assert.match(JSON.stringify(warnings), /records of 1 partition \(orders-1\), because .* on broker 2\./);
});
