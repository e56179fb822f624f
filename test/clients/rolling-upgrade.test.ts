import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import manifest from '#package.json' with { type: 'json' };
import type { BrokerVersion } from '../../cli/millrace/commands/version-status.ts';
import { connect } from '../../client/client.ts';
import { repositoryRoot } from '../../tools/source-files.ts';
import { Load } from '../chaos/load.ts';
import { MillraceHere } from '../support/clients/millrace-here.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';
import { earlierRelease } from './mirror/apache/mixed.ts';

test('a rolling upgrade from 05d2930f under load loses, duplicates and reorders nothing', async (t) => {
  const released = earlierRelease(t, '05d2930f');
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

  for (const { id, program } of members) {
    await cluster.node(id).stop();
    await assertProgress();
    rmSync(program);
    symlinkSync(join(repositoryRoot, 'bin/millrace.js'), program);
    await cluster.node(id).start();
    await until(async () => (await client.admin.topic('orders')).partitions.every(({ isr }) => isr.length === 3));
    await assertProgress();
    const status = JSON.parse(await new MillraceHere(cluster.bootstrap(id)).run('status --format json'));
    assert.deepEqual(
      status.versions.map(({ version }: BrokerVersion) => version),
      members.map((each) => (each.id <= id ? manifest.version : null)),
    );
  }
  await load.end();
  assert.deepEqual(load.findings(await load.readAll(waitTimeoutMs), []), []);
});
