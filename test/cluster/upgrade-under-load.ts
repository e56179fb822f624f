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
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';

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
  await client.admin.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 });
  const ports = new Map(members.map(({ id }) => [id, cluster.portOf(id)]));
  const load = new Load({ ports, topic: 'orders', partitions: 3, intervalMs: 25 });
  load.begin();
  t.after(() => load.abandon());
  const assertProgress = async () => assert.deepEqual(await load.progressed(waitTimeoutMs), []);
  await assertProgress();

  const versions = members.map(() => releasedVersion);
  for (const [target, version] of [
    [join(repositoryRoot, 'bin/millrace.js'), manifest.version],
    [released, releasedVersion],
  ] as const) {
    for (const [at, { id, program }] of members.entries()) {
      await cluster.node(id).stop();
      await assertProgress();
      rmSync(program);
      symlinkSync(target, program);
      versions[at] = version;
      await cluster.node(id).start();
      await until(async () =>
        (await client.admin.topic('orders')).partitions.every(({ inSyncReplicas }) => inSyncReplicas.length === 3),
      );
      await assertProgress();
      const status = JSON.parse(await new InProcessCli(cluster.bootstrap(id)).run('status --format json'));
      assert.deepEqual(
        status.versions.map((broker: BrokerVersion) => broker.version),
        versions,
      );
    }
  }
  await load.end();
  assert.deepEqual(load.findings(await load.readAll(waitTimeoutMs), []), []);
}
