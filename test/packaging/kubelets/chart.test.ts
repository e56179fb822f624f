/** `npm run test:kubernetes`: the chart under real kubelets. CI does not install them, so it is run for a release. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { chartFolder } from '#tools/helm.ts';
import { earlierRelease } from '../../features/mirror/apache/mixed.ts';
import { eventually } from '../../support/nodes/until.ts';
import { requireKubernetes, startKubernetes } from './cluster.ts';
import { buildImages, currentImage, releasedImage } from './images.ts';
import { Release, timeout } from './release.ts';

const latestRelease = '16b8613ba';
const minReadySeconds = 30;
const values = { image: currentImage, separateMachines: true, minReadySeconds };
const withRetention = (hours: number) => ({ ...values, properties: { 'log.retention.hours': hours } });

async function assertRetention(release: Release, hours: number): Promise<void> {
  for (const id of [0, 1, 2])
    await release.sh(id, `grep -x log.retention.hours=${hours} /opt/kafka/config/server.properties`);
}

async function update(release: Release): Promise<void> {
  await release.apply(chartFolder, withRetention(72));
  await release.settle();
  await assertRetention(release, 72);
  // The pods are replaced from the last to the first. A slow machine only makes the pauses longer.
  const createdAtMs = (await release.pods()).map(({ metadata }) => Date.parse(metadata.creationTimestamp));
  for (const id of [0, 1])
    assert.ok(createdAtMs[id] - createdAtMs[id + 1] >= minReadySeconds * 1000, `pod ${id} has waited for its turn`);
}

/** Kubernetes then deletes the last pod again, although the second one is down. */
async function rollBackAnUpdate(release: Release): Promise<void> {
  const [, second] = await release.pods();
  await release.apply(chartFolder, withRetention(48));
  await release.untilDeleted(second);
  await release.helm('rollback', 'millrace');
  await release.settle();
  await assertRetention(release, 72);
}

/** The second drain begins as soon as the disruption budget allows it. */
async function drainTwoMachines(release: Release): Promise<void> {
  for (const { spec } of (await release.pods()).slice(0, 2)) {
    await release.kubectl('drain', spec.nodeName!, '--delete-emptydir-data', timeout);
    await release.kubectl('uncordon', spec.nodeName!);
  }
  await release.settle();
  assert.equal(new Set((await release.pods()).map(({ spec }) => spec.nodeName)).size, 3);
}

async function replaceAVolume(release: Release): Promise<void> {
  const directoryId = () => release.sh(1, 'grep ^directory.id /var/lib/kafka/data/logs/meta.properties');
  const before = await directoryId();
  await release.kubectl('delete', 'pvc/data-millrace-1', 'pod/millrace-1', timeout);
  await release.settle();
  assert.notEqual(await directoryId(), before);
}

async function removeAReplicaInMaintenance(release: Release): Promise<void> {
  await release.apply(chartFolder, { ...withRetention(72), maintenance: [2] });
  await release.kubectl('delete', 'pod/millrace-2', timeout);
  await eventually(async () => /Node 2 is in maintenance/.test(await release.kubectl('logs', 'millrace-2')));
  await release.sh(2, 'test -s /opt/kafka/config/server.properties; cd /var/lib/kafka/data; mv logs/orders-0 .');
  await release.apply(chartFolder, withRetention(72));
  await release.settle();
  await release.sh(2, 'test -d /var/lib/kafka/data/logs/orders-0');
}

/** No node may wait for the others, which are stopping too. */
async function uninstall(release: Release): Promise<void> {
  const logs = await Promise.all([0, 1, 2].map((id) => release.followLog(id)));
  await release.helm('uninstall', 'millrace', '--cascade=foreground', '--wait', timeout);
  for (const log of logs) {
    await log.ended;
    assert.match(log.printed, /"msg":"stopped"/);
    assert.doesNotMatch(log.printed, /timeout\.ms has passed/);
  }
  await release.stopLoad();
}

async function underLoad(t: TestContext, release: Release, name: string, step: (release: Release) => Promise<void>) {
  await t.test(name, async (t) => {
    await step(release).catch(async (cause) => assert.fail(`${cause.stack}\n${await release.describe()}`));
    await release.checkLoad(t);
  });
}

test('the chart under real kubelets', async (t) => {
  if (!requireKubernetes(t)) return;
  const launcher = earlierRelease(t, latestRelease);
  if (launcher === null) return;
  const released = join(launcher, '../..');
  const control = await startKubernetes(t, buildImages(released));
  t.diagnostic((await control.run('kubelet', '--version')).trim());

  await t.test('nothing routine stops the writes, or loses a record', async (t) => {
    const release = new Release(control, 'installed');
    await release.apply(chartFolder, values);
    await release.settle();
    await release.startLoad(t);
    await underLoad(t, release, 'an update', update);
    await underLoad(t, release, 'a rollback in the middle of an update', rollBackAnUpdate);
    await underLoad(t, release, 'a drain of two machines in turn', drainTwoMachines);
    await underLoad(t, release, 'a new volume', replaceAVolume);
    await underLoad(t, release, 'maintenance', removeAReplicaInMaintenance);
    await uninstall(release);
    await release.apply(chartFolder, values);
    await release.settle();
    t.diagnostic(`a new installation has all ${await release.checkRecords()} acknowledged records`);
    await release.helm('uninstall', 'millrace', '--cascade=foreground', '--wait', timeout);
  });

  await t.test('a cluster of the latest release keeps its records', async (t) => {
    const release = new Release(control, 'upgraded');
    await release.apply(join(released, chartFolder), { image: releasedImage });
    await release.settle();
    await release.startLoad(t);
    await underLoad(t, release, 'an upgrade of the chart and the image', update);
    await release.stopLoad();
    await release.checkRecords();
  });
});
