/** Rolling upgrades from the releases before the latest, which run from their sources in this repository's history. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import manifest from '#package.json' with { type: 'json' };
import { repositoryRoot } from '#tools/source-files.ts';
import { earlierRelease } from '../features/mirror/apache/mixed.ts';
import { OperatedSite } from '../features/mirror/site.ts';
import { InProcessCli } from '../support/clients/in-process-cli.ts';
import { TestCluster } from '../support/nodes/cluster.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { upgradeUnderLoad } from './upgrade-under-load.ts';
// These tests need the same releases, which take seconds to unpack and build.
import './private-apis.ts';

test('an upgrade from 1c8325e0 and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, '1c8325e0', '0.7.0'));

test('an upgrade from 48777d56 and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, '48777d56', '0.6.0'));

test('an upgrade from a2cd0355 and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, 'a2cd0355', '0.5.0'));

test('an upgrade from 05d2930f and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, '05d2930f', null));

test('a mirror created by release 05d2930f keeps working during and after a rolling upgrade', async (t) => {
  const released = earlierRelease(t, '05d2930f');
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
  await east.fill('orders');
  await east.fill('__table', { 'cleanup.policy': 'compact' });
  await east.commit('billing', 'orders', 1);
  await runReleased(`mirror create old ${east.asSource} --topics .* ${server}`);

  for (const [at, link] of [broker, controller].entries()) {
    assert.match(await millrace.run('mirror promote old --topics orders', 1), /needs a newer release/);
    const { versions } = JSON.parse(await millrace.run('status --format json'));
    assert.equal(versions[0].version, link === broker ? null : manifest.version);
    await cluster.nodes[at].running.stop();
    rmSync(link);
    symlinkSync(join(repositoryRoot, 'bin/millrace.js'), link);
    await cluster.nodes[at].start();
    for (const topic of ['orders', '__table']) await east.write(topic, 'de'[at]);
    await east.commit('billing', 'orders', 2 + at);
    assert.match(
      await millrace.run('mirror verify old --timeout 100s'),
      new RegExp(`same ${8 + 2 * at} committed records.*1 group`, 's'),
    );
  }
  await runReleased(`mirror alter old --no-throttle ${server}`);
  await millrace.run('mirror promote old --topics orders --quiet-period 0s');
  assert.match(await runReleased(`mirror promote old --quiet-period 0s ${server}`), /Made 1 topic writable/);
  assert.equal(await millrace.run('consume __table'), 'a\nb\nc\nd\ne\n');
});
