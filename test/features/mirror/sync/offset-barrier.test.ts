import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { readMirrorStatus, skippedIn } from '#features/mirror/admin/status.ts';
import { until } from '../../../support/nodes/until.ts';
import { OperatedSite } from '../site.ts';

test("a group's input offsets do not overtake its output, and a new group starts at the beginning", async () => {
  await using east = await OperatedSite.start();
  await using west = await OperatedSite.start();
  for (const topic of ['input', 'output']) await east.fill(topic);
  await east.commit('app', 'input', 1);
  await west.run(`mirror create standby ${east.asSource} --topics input,output`);
  await until(async () => (await west.committed('app', 'input')) === 1);

  // Each record takes minutes at this rate.
  await west.run('mirror alter standby --throttle 1kB');
  await using producer = east.client.producer();
  for (let count = 0; count < 30; count++) await producer.send({ topic: 'output', value: randomBytes(500_000) });
  await east.commit('app', 'input', 3);
  const committedAtMs = Date.now();
  await east.commit('new', 'input', 3);
  await until(async () => (await west.committed('new', 'input')) >= 0);
  assert.deepEqual([await west.committed('app', 'input'), await west.committed('new', 'input')], [1, 0]);
  const skipped = async () => skippedIn((await readMirrorStatus(west.client, 'standby')).sync).join();
  await until(async () => /offsets of groups wait/.test(await skipped()));
  const ofGroups = (await readMirrorStatus(west.client, 'standby')).sync!.find(({ task }) => task === 'groups')!;
  assert.ok(ofGroups.succeededAtMs! <= committedAtMs, 'offsets that wait do not count as copied');

  await west.run('mirror alter standby --no-throttle');
  for (const group of ['app', 'new']) await until(async () => (await west.committed(group, 'input')) === 3);
  assert.equal(await west.offset('output', 'latest'), 33);
});
