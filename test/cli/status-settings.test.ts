/** `millrace status` reports voters on one machine, and properties that the metadata overrides. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { repositoryRoot } from '#tools/source-files.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { ClusterNode, freeNodePorts, startAll, TestCluster } from '../support/nodes/cluster.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { tieredAtOnce, tieringProperties } from '../support/nodes/tiered-topic.ts';
import { eventually, until } from '../support/nodes/until.ts';

async function warningsOf(server: string, about: RegExp): Promise<{ what: string; advice: string }[]> {
  const { warnings } = JSON.parse(await new InProcessCli(server).run('status --format json'));
  return warnings.filter(({ what }: { what: string }) => about.test(what));
}

test('dedicated and combined voters on one machine are named, as are the overridden properties of a controller', async (t) => {
  const [port] = await freePorts(1);
  const metrics = `http://127.0.0.1:${port}`;
  const on = (machine: string) => ({ 'millrace.machine': machine, 'num.io.threads': '1' });
  const unclean = 'unclean.leader.election.enable';
  const cluster = await TestCluster.start(
    [
      { id: 1, properties: on('a') },
      { id: 2, roles: 'controller', properties: { ...on('a'), 'millrace.metrics.listener': metrics } },
      { id: 3, roles: 'controller', properties: { ...on('b'), [unclean]: 'false' } },
    ],
    t,
  );
  const server = cluster.bootstrap();
  const named = ['Voters 1, 2 share the machine a, so the cluster stops when it fails.'];
  const whatOf = async (about: RegExp) => (await warningsOf(server, about)).map(({ what }) => what).join('\n');
  await until(async () => (await whatOf(/machine/)) === named.join());
  await new InProcessCli(server).run('status --check');
  const page = async () => (await fetch(`${metrics}/metrics`)).text();
  await eventually(async () => (await page()).includes('\nmillrace_voter_machine_info{machine="a"} 1\n'));

  const resources = [{ resourceType: 4, resourceName: '', configs: [{ name: unclean, value: 'true' }] }];
  await using client = await connect({ bootstrap: server });
  await client.call(apiKey.IncrementalAlterConfigs, { resources });
  const overridden = `On node 3, ${unclean}=false in the properties file does not apply, because the metadata has ${unclean}=true.`;
  await until(async () => (await whatOf(/apply/)) === overridden);
});

test('after a cluster has grown from one broker to three, the commands of status apply its new properties', async (t) => {
  const places = await freeNodePorts(3);
  const sized = (replicas: number, minimum: number) => ({
    'min.insync.replicas': String(minimum),
    'transaction.state.log.min.isr': String(minimum),
    'transaction.state.log.replication.factor': String(replicas),
    'transaction.state.log.num.partitions': '1',
    'num.io.threads': '1',
  });
  const alone = new ClusterNode(places[0], [places[0]], { properties: sized(1, 1) });
  await startAll(t, [alone]);
  const server = alone.running.bootstrap;
  {
    await using client = await connect({ bootstrap: server });
    await client.call(apiKey.FindCoordinator, { keyType: 1, coordinatorKeys: ['t'] });
    await eventually(() => client.admin.findTopic('__transaction_state'));
  }
  assert.deepEqual(await warningsOf(server, /apply/), []);
  await alone.stop();

  const grown = places.map((place, at) => {
    const properties = { ...sized(3, 2), ...(at === 0 && { 'log.dirs': alone.directory }) };
    return new ClusterNode(place, [places[0]], { properties, roles: at === 0 ? 'broker,controller' : 'broker' });
  });
  await startAll(t, grown);
  await until(async () => (await warningsOf(server, /^On node 1, 2, 3/)).length === 3);
  const warnings = await warningsOf(server, /apply/);
  assert.deepEqual(
    warnings.map(({ what }) => what.replace('On node 1, 2, 3, ', '')),
    [
      'min.insync.replicas=2 in the properties file does not apply, because the metadata has min.insync.replicas=1.',
      'transaction.state.log.replication.factor=3 does not apply, because __transaction_state already exists with a replication factor of 1.',
      'transaction.state.log.min.isr=2 does not apply, because __transaction_state already exists with min.insync.replicas=1.',
    ],
  );
  await using client = await connect({ bootstrap: server });
  const topics = [{ name: '__transaction_state', partitions: [{ partitionIndex: 0, replicas: [1, 2, 3] }] }];
  await client.call(apiKey.AlterPartitionReassignments, { topics, timeoutMs: 60_000 });
  for (const command of warnings.flatMap(({ advice }) => advice.match(/kafka-configs\.sh .*/g) ?? [])) {
    const [program, ...words] = command.split(' ');
    execFileSync(join(repositoryRoot, 'bin', program), words);
  }
  await until(async () => (await warningsOf(server, /apply/)).length === 0);
});

test('the properties of __remote_log_metadata are reported if they were changed after its creation', async (t) => {
  const [place] = await freeNodePorts(1);
  const tiering = { ...tieringProperties(tempDirFor(t)), 'num.io.threads': '1' };
  const first = new ClusterNode(place, [place], { properties: tiering });
  await startAll(t, [first]);
  const server = first.running.bootstrap;
  {
    await using client = await connect({ bootstrap: server });
    await client.admin.createTopic({ name: 'orders', configs: tieredAtOnce });
    await eventually(() => client.admin.findTopic('__remote_log_metadata'));
  }
  assert.deepEqual(await warningsOf(server, /apply/), []);
  await first.stop();

  const changed = ['num.partitions=4', 'replication.factor=3', 'min.isr=2'].map(
    (each) => `remote.log.metadata.topic.${each}`,
  );
  const lines = Object.fromEntries(changed.map((each) => `rlmm.config.${each}`.split('=')));
  const properties = { ...tiering, ...lines, 'log.dirs': first.directory };
  await startAll(t, [new ClusterNode(place, [place], { properties })]);
  const reported = async () => (await warningsOf(server, /apply/)).map(({ what }) => what.split(' ')[3]);
  await until(async () => (await reported()).length > 0);
  assert.deepEqual(await reported(), changed);
  const [, , { advice }] = await warningsOf(server, /apply/);
  const [program, ...words] = advice.match(/kafka-configs\.sh .*/)![0].split(' ');
  execFileSync(join(repositoryRoot, 'bin', program), words);
  await until(async () => (await reported()).length === 2);
});
