/** A rolling upgrade from the last release, which runs from its sources in this repository's history. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { BrokerVersion } from '#cli/millrace/commands/version-status.ts';
import { connect } from '#client/client.ts';
import manifest from '#package.json' with { type: 'json' };
import { repositoryRoot } from '#tools/source-files.ts';
import { Load } from '../chaos/load.ts';
import { earlierRelease } from '../features/mirror/apache/mixed.ts';
import { OperatedSite } from '../features/mirror/site.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { durable, isWithoutJournal, journalsIn } from '../support/nodes/journals.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';

const topics = { orders: {}, payments: durable };

const [commit, releasedVersion] = ['16b8613ba', '0.9.0'];

test(`an upgrade from ${commit} and a downgrade under load lose, duplicate and reorder nothing`, async (t) => {
  const released = earlierRelease(t, commit);
  if (released === null) return;
  // This generates the release's codecs, which several nodes must not do at once.
  execFileSync(process.execPath, [released, '--version']);
  const properties = { 'min.insync.replicas': '2', 'num.io.threads': '1' };
  const members = [1, 2, 3].map((id) => ({ id, properties, program: join(tempDirFor(t), 'millrace.js') }));
  for (const { program } of members) symlinkSync(released, program);
  const cluster = await TestCluster.start(members, t);
  await using client = await connect({ bootstrap: members.map(({ id }) => cluster.bootstrap(id)).join() });
  await until(async () => (await client.admin.nodes()).length === 3);
  const ports = new Map(members.map(({ id }) => [id, cluster.portOf(id)]));
  const loads: Load[] = [];
  for (const [topic, configs] of Object.entries(topics)) {
    await client.admin.createTopic({ name: topic, partitions: 3, replicationFactor: 3, configs });
    const load = new Load({ ports, topic, partitions: 3, intervalMs: 25 });
    load.begin();
    t.after(() => load.abandon());
    loads.push(load);
  }
  const assertProgress = async () => {
    for (const load of loads) assert.deepEqual(await load.progressed(waitTimeoutMs), []);
  };
  await assertProgress();

  const versions = members.map(() => releasedVersion);
  for (const [target, version] of [
    [join(repositoryRoot, 'bin/millrace.js'), manifest.version],
    [released, releasedVersion],
  ] as const) {
    for (const [at, { id, program }] of members.entries()) {
      await cluster.node(id).stop();
      assert.ok(isWithoutJournal(cluster.node(id).directory));
      await assertProgress();
      rmSync(program);
      symlinkSync(target, program);
      versions[at] = version;
      await cluster.node(id).start();
      for (const topic of Object.keys(topics)) {
        await until(async () =>
          (await client.admin.topic(topic)).partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3),
        );
      }
      await assertProgress();
      if (target !== released) await until(() => journalsIn(cluster.node(id).directory).length === 1);
      const status = JSON.parse(await new InProcessCli(cluster.bootstrap(id)).run('status --format json'));
      assert.deepEqual(
        status.versions.map((broker: BrokerVersion) => broker.version),
        versions,
      );
    }
  }
  await Promise.all(loads.map((load) => load.end()));
  for (const load of loads) assert.deepEqual(load.findings(await load.readAll(waitTimeoutMs), []), []);
});

test('a mirror keeps working during a rolling upgrade, with the commands of either release', async (t) => {
  const released = earlierRelease(t, commit);
  if (released === null) return;
  const runReleased = async (line: string) =>
    (await promisify(execFile)(process.execPath, [released, ...line.split(' ')])).stdout;
  // This builds the release, which two nodes must not do at once.
  await runReleased('mirror --help');
  const [broker, controller] = [1, 2].map(() => join(tempDirFor(t), 'millrace.js'));
  for (const link of [broker, controller]) symlinkSync(released, link);
  await using east = await OperatedSite.start();
  const cluster = await TestCluster.start(
    [
      { id: 1, roles: 'broker', program: broker, properties: { 'offsets.topic.replication.factor': '1' } },
      { id: 2, roles: 'controller', program: controller },
    ],
    t,
  );
  const [millrace, server] = [new InProcessCli(cluster.bootstrap()), `--server ${cluster.bootstrap()}`];
  for (const topic of ['orders', 'payments']) await east.fill(topic);
  await east.commit('billing', 'orders', 1);
  await millrace.run(`mirror create all ${east.asSource} --topics .*`);

  for (const [at, link] of [broker, controller].entries()) {
    await cluster.nodes[at].running.stop();
    rmSync(link);
    symlinkSync(join(repositoryRoot, 'bin/millrace.js'), link);
    await cluster.nodes[at].start();
    for (const topic of ['orders', 'payments']) await east.write(topic, 'de'[at]);
    await east.commit('billing', 'orders', 2 + at);
    assert.match(
      await millrace.run('mirror verify all --timeout 100s'),
      new RegExp(`same ${8 + 2 * at} committed records.*1 group`, 's'),
    );
  }
  // With --topics, the released command first checks the level of the brokers and of the controller.
  const promoted = await runReleased(`mirror promote all --topics orders --quiet-period 0s ${server}`);
  assert.match(promoted, /Made 1 topic writable/);
  await millrace.run('mirror promote all --quiet-period 0s');
  assert.equal(await millrace.run('consume payments'), 'a\nb\nc\nd\ne\n');
});
