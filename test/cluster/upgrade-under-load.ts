/** Upgrades three nodes of an earlier release one by one, and then downgrades them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { BrokerVersion } from '#cli/millrace/commands/version-status.ts';
import { connect } from '#client/client.ts';
import manifest from '#package.json' with { type: 'json' };
import { repositoryRoot } from '#tools/source-files.ts';
import { Load } from '../chaos/load.ts';
import { earlierRelease } from '../features/mirror/apache/mixed.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { durable, isWithoutJournal, journalsIn } from '../support/nodes/journals.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';

const topics = { orders: {}, payments: durable };

/** @param releasedVersion the version that the release's brokers report, or null if they report none. */
export async function upgradeUnderLoad(t: TestContext, commit: string, releasedVersion: string | null): Promise<void> {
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
}
