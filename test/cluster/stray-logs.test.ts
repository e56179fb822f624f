/** Restored controllers send a running broker a snapshot that lacks its topics. An operator then removes what is left. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { askScrubber } from '#client/scrubber.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { propertiesText } from '../support/nodes/millrace.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../support/nodes/sasl-properties.ts';
import { suspend } from '../support/nodes/suspend.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { tieredAtOnce, tieringProperties } from '../support/nodes/tiered-topic.ts';
import { until } from '../support/nodes/until.ts';
import { acl } from '../support/samples/acl-text.ts';

const home = tempDirFor({ after });
const store = join(home, 'store');
mkdirSync(store);
const properties = {
  ...saslNode(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  ...tieringProperties(store),
  'internal.metadata.log.segment.bytes': '4096',
  'metadata.log.max.record.bytes.between.snapshots': '4096',
  'metadata.max.retention.bytes': '4096',
};
const ofBroker = {
  ...properties,
  'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
  'rlmm.config.remote.log.metadata.topic.replication.factor': '2',
  'rlmm.config.remote.log.metadata.topic.min.isr': '1',
  'millrace.shards.min': '2',
  'log.segment.delete.delay.ms': '0',
};
const cluster = await TestCluster.start(
  [
    { id: 1, roles: 'controller', properties },
    { id: 2, roles: 'broker', properties: ofBroker },
    { id: 3, roles: 'broker', properties: ofBroker },
  ],
  { after },
);
const [controller, running, other] = cluster.nodes;

const connectTo = (id: number) =>
  connect({ bootstrap: cluster.bootstrap(id), authenticate: ownAuthentication('PLAIN') });
const logsOf = (suffix: string) => readdirSync(running.directory).filter((name) => name.endsWith(suffix));
const tieredFiles = () =>
  readdirSync(store, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.log'));

function cliOf(user: { username: string; password: string }) {
  const file = join(home, `${user.username}.properties`);
  writeFileSync(file, propertiesText(saslClient('PLAIN', user)));
  const cli = new InProcessCli(cluster.bootstrap(2));
  return {
    run: (line: string, status = 0) => cli.run(`${line} --command-config ${file}`, status),
    begin: (line: string) => cli.begin(`${line} --command-config ${file}`),
  };
}
const millrace = cliOf(admin);
const alice = cliOf({ username: 'alice', password: 'alice-secret' });

async function create(name: string, replicas: readonly number[][], settings: Record<string, string> = {}) {
  await using client = await connectTo(2);
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const [created] = (await client.call(apiKey.CreateTopics, { topics, timeoutMs: 60_000 }, { controller: true }))
    .topics;
  assert.equal(created.errorCode, 0, created.errorMessage ?? '');
  await using producer = client.producer();
  for (const partition of replicas.keys()) await producer.send({ topic: name, partition, value: `record of ${name}` });
  return created.topicId;
}

async function addPartition(name: string): Promise<void> {
  await using client = await connectTo(2);
  const topics = [{ name, count: 2, assignments: [{ brokerIds: [2] }] }];
  const { results } = await client.call(apiKey.CreatePartitions, { topics, timeoutMs: 60_000 }, { node: 2 });
  assert.equal(results[0].errorCode, 0, results[0].errorMessage ?? '');
  await using producer = client.producer();
  await producer.send({ topic: name, partition: 1, value: `record of ${name}` });
}

/** As a broker of an earlier release would have left it. */
function plant(log: string, digit: string): string {
  const name = `${log}.${digit.repeat(32)}-stray`;
  mkdirSync(join(running.directory, name));
  writeFileSync(join(running.directory, name, '00000000000000000000.log'), 'x'.repeat(1000));
  return name;
}

test('a topic whose deletion was seen leaves nothing behind', async () => {
  await create('deleted', [[2]], tieredAtOnce);
  await until(() => tieredFiles().length > 0, 'a segment is tiered');
  await millrace.run('topic delete deleted');
  await until(() => tieredFiles().length === 0, 'the segment is deleted');
  await until(() => !readdirSync(running.directory).some((name) => name.startsWith('deleted-')), 'the log is deleted');
  assert.doesNotMatch(await millrace.run('status'), /stray/i);
});

test('a running broker keeps the logs and tiered segments that restored controllers lack', async () => {
  await create('old', [[2]]);
  await other.stop();
  await controller.stop();
  cpSync(controller.directory, join(home, 'copy'), { recursive: true });
  await controller.start();
  await create('newer', [[2], [2], [2], [2]]);
  const tieredId = await create('tiered', [[2]], tieredAtOnce);
  await until(
    () =>
      readdirSync(join(running.directory, 'tiered-0')).includes('00000000000000000001.log') &&
      !readdirSync(join(running.directory, 'tiered-0')).includes('00000000000000000000.log'),
    'a segment is only in the tier',
  );
  await addPartition('old');
  const { pid } = running;
  await suspend(pid);
  try {
    await controller.stop();
    rmSync(controller.directory, { recursive: true });
    cpSync(join(home, 'copy'), controller.directory, { recursive: true });
    await controller.start();
    await other.start();
    await using client = await connectTo(3);
    // The controller must delete the part of its log that the suspended broker would fetch next.
    for (let round = 0; round < 40; round++) {
      const acls = Array.from({ length: 20 }, (_, at) => acl(`allow User:u${round}-${at} Read Group g`));
      await client.call(
        apiKey.CreateAcls,
        { creations: acls.map(({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType })) },
        { node: 3 },
      );
    }
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await until(() => logsOf('-stray').length === 6, 'the logs are stray logs');
  for (const name of logsOf('-stray').filter((each) => !each.startsWith('tiered'))) {
    assert.ok(readFileSync(join(running.directory, name, '00000000000000000000.log')).includes('record of '), name);
  }
  await until(
    async () => /are kept, because no broker has seen/.test(await millrace.run('status')),
    'status reports it',
  );
  assert.deepEqual([running.isRunning, running.pid, tieredFiles().length], [true, pid, 1]);

  const check = `remote check ${running.file} --repair --claim=${tieredId}`;
  assert.match(await millrace.run(check), /the brokers now delete 1 segment/);
  await until(() => tieredFiles().length === 0, 'the segment is deleted');
  await addPartition('old');
});

test('status lists stray logs with their size, their age and the command, and they do not fail the check', async () => {
  await until(async () => (await millrace.begin('status --check').ended) === 0, 'the cluster is healthy');
  const text = await millrace.run('status --check');
  assert.match(text, /\n +2 +newer-0\.\w{32}-stray +\d+ B +\d+ (s|min) +-\n/);
  assert.match(text, /Broker 2 has kept 6 stray logs with .*\n.*`millrace scrub remove-strays --broker 2`/);
  const { strayLogs } = JSON.parse(await millrace.run('status --format json'));
  assert.partialDeepStrictEqual(strayLogs, [
    { broker: 2, count: 6, command: 'millrace scrub remove-strays --broker 2' },
    { broker: 3, count: 0 },
  ]);
});

test('listing needs Describe on the cluster, and removing needs Alter', async () => {
  const remove = 'scrub remove-strays --topic tiered';
  assert.match(await alice.run(`${remove} --dry-run`, 1), /Could not check broker 2 .*CLUSTER_AUTHORIZATION_FAILED/);
  await using client = await connectTo(2);
  await createAcls(client, [acl('allow User:alice Describe Cluster kafka-cluster')]);
  await until(async () => (await alice.begin(`${remove} --dry-run`).ended) === 0, 'she may list');
  assert.match(await alice.run(`${remove} --yes`, 1), /Could not delete .*CLUSTER_AUTHORIZATION_FAILED.*\nDeleted 0 /s);
  assert.equal(logsOf('-stray').length, 6);
  await createAcls(client, [acl('allow User:alice Alter Cluster kafka-cluster')]);
  await until(async () => (await alice.begin(`${remove} --yes`).ended) === 0, 'she may remove');
  assert.equal(logsOf('-stray').length, 5);
});

test('nothing is removed without a selection and a confirmation, or under another name', async () => {
  assert.match(await millrace.run('scrub remove-strays --yes', 1), /give the name of a stray log/);
  assert.match(await millrace.run('scrub remove-strays old-0 --yes', 1), /"old-0" is not the name of a stray log/);
  const asked = await millrace.run('scrub remove-strays --topic newer', 1);
  assert.match(
    asked,
    /from cluster \S+:\n {2}broker 2 {2}\S+\/newer-0\.\w+-stray {2}\d+ bytes .*\(y\/n\).*Nothing was changed/s,
  );
  assert.match(await millrace.run('scrub remove-strays --older-than 1d --yes'), /No matching stray log/);
  const [name] = logsOf('-stray');
  const { directory } = running;
  const link = `link-0.${'1'.repeat(32)}-stray`;
  symlinkSync(join(directory, 'old-0'), join(directory, link));
  const removeStrayLogs = [
    ...['old-0', `../data/${name}`, `${name}/..`, '', link].map((each) => ({ directory, name: each })),
    { directory: home, name },
  ];
  await using client = await connectTo(2);
  const outcomes = (await askScrubber(client, 2, { removeStrayLogs }))!.strayLogRemovals!.map(({ outcome }) => outcome);
  assert.deepEqual(outcomes, Array(6).fill('kept'));
  rmSync(join(directory, link));
  assert.deepEqual([logsOf('-stray').length, readdirSync(join(directory, 'old-0')).length > 0], [5, true]);
});

test('two removals at once delete each log once, also beyond one response', async () => {
  for (let partition = 4; partition < 1100; partition++) plant(`newer-${partition}`, 'a');
  const results = await Promise.all([1, 2].map(() => millrace.run('scrub remove-strays --topic newer --yes')));
  const counts = results.map((text) => Number(/Deleted ([\d,]+) stray/.exec(text)?.[1].replace(',', '') ?? 0));
  assert.equal(counts[0] + counts[1], 1100);
  assert.deepEqual([logsOf('-stray').length, logsOf('-delete')], [1, []]);
});

test('a broker that is down is unknown, and a partition without a leader keeps its stray logs', async () => {
  await create('elsewhere', [[3]]);
  const [needed, unneeded] = [plant('elsewhere-0', 'b'), plant('gone-0', 'c')];
  await other.stop();
  const down = { broker: 3, unknown: 'The broker is down.' };
  await until(async () => (await millrace.run('status --format json')).includes(down.unknown), 'the broker is fenced');
  assert.deepEqual(JSON.parse(await millrace.run('status --format json')).strayLogs[1], down);
  const text = await millrace.run(`scrub remove-strays ${needed} ${unneeded} --yes`, 1);
  assert.match(text, /Could not check broker 3 for stray logs\. The broker is down\./);
  assert.match(text, /keeps elsewhere-0\S+, because its partition has no leader\..*Deleted 1 stray log \(1 kB\)/s);
  assert.deepEqual(
    [needed, unneeded].map((name) => existsSync(join(running.directory, name))),
    [true, false],
  );
});
