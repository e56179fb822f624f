/** Machines are replaced and get their original folders again, so nothing on them shows that a cluster exists. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { requireSandbox } from '../../packaging/shipped/sandbox.ts';
import { until } from '../../support/nodes/until.ts';
import { Site } from './site.ts';

async function clusterWithRecord(t: TestContext, numbers: readonly number[]): Promise<Site> {
  const site = await Site.make(t, 3);
  await site.run(`millrace init ${numbers.map((number) => `host${number}`).join(' ')}`);
  for (const number of numbers) await site.deploy(number);
  for (const number of numbers) await site.logs(number, /serving on/);
  await site.admin('millrace topic create orders; echo kept | millrace produce orders');
  return site;
}

async function hasRecord(site: Site, numbers: readonly number[]): Promise<void> {
  for (const number of numbers) await site.logs(number, /serving on/);
  assert.equal(await site.admin('millrace consume orders'), 'kept\n');
}

test('two new machines of three wait for the third, instead of founding a second cluster', async (t) => {
  if (!requireSandbox(t, 'setpriv')) return;
  const site = await clusterWithRecord(t, [1, 2, 3]);
  await site.kill(1);
  for (const number of [2, 3]) await site.newMachine(number);
  for (const number of [2, 3]) await site.deploy(number);
  for (const number of [2, 3]) {
    await site.logs(number, /waits for a leader or for node 1\./);
    assert.doesNotMatch(site.log(number), /serving on/);
  }
  await site.run('ssh root@host1 systemctl start millrace');
  await hasRecord(site, [2, 3]);
});

test('a cluster of two hosts survives the loss of one, and gains a third controller', async (t) => {
  if (!requireSandbox(t, 'setpriv')) return;
  const site = await clusterWithRecord(t, [1, 2]);
  assert.match(await site.run('ssh root@host1 ls /var/lib/millrace/data'), /^millrace-journal-/m, 'it is durable');
  await site.newMachine(1);
  await site.deploy(1);
  await hasRecord(site, [1]);
  await site.admin('echo more | millrace produce orders; millrace init --add host3');
  await site.deploy(3);
  const hasThreeVoters = async () => (await site.admin('millrace status')).match(/ (active|standby)$/gm)?.length === 3;
  await until(hasThreeVoters, 'node 3 is a voter');
  // The other voter has every committed record, so nothing can be lost.
  await site.run('ssh root@host1 test ! -e /var/lib/millrace/data/metadata-loss');
  await site.passesChecks(3);
});

test('a single host starts without systemd, and is not formatted again after its disk is lost', async (t) => {
  if (!requireSandbox(t, 'setpriv')) return;
  const site = await Site.make(t, 1);
  const bootstrap = 'ssh root@host1 LOG_DIR=/etc/millrace/logs millrace node bootstrap';
  const steps = await site.run('millrace init host1 2>&1; scp -p cluster/host1/* root@host1:/etc/millrace/');
  await site.run('ssh root@host1 chown root /var/lib/millrace');
  assert.match(await site.fails(`${bootstrap} --systemd`), /The service cannot write to \/var\/lib\/millrace\/data/);
  assert.match(await site.run(bootstrap), /writes its output to \/etc\/millrace\/logs\/kafkaServer\.out\./);
  await site.passesChecks(1);
  const tooEarly = await site.fails('. cluster/admin/env.sh; echo lost | millrace produce orders');
  assert.match(tooEarly, /UNKNOWN_TOPIC_OR_PARTITION.*`millrace topic create`/);
  const firstUse = steps.match(/^ {2}millrace (topic|app) .*$/gm)!;
  assert.equal(firstUse.length, 2);
  await site.admin(firstUse.join(' && '));
  await site.admin('echo kept | millrace produce orders');
  assert.equal(await site.run(bootstrap), 'Node 1 is already running.\n');
  await site.run('ssh root@host1 cp /etc/millrace/logs/kafkaServer-1.pid /etc/service.pid');
  await site.kill(1);
  await site.run('ssh root@host1 mv /var/lib/millrace/data /var/lib/millrace/unmounted');
  assert.match(await site.fails(`${bootstrap} --replace`), /would start an empty cluster/);
  await site.run(`ssh root@host1 mv -T /var/lib/millrace/unmounted /var/lib/millrace/data; ${bootstrap}`);
  await site.passesChecks(1);
  assert.equal(await site.admin('millrace consume orders'), 'kept\n');
});
