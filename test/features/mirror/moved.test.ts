/** Tests what a mirror does with topics, groups and ACLs that have moved. Each test has its own mirror and topics. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { aclKey, createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { NoResponse } from '#client/errors.ts';
import { deleteGroup } from '#client/groups.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import { readMirrorStatus } from '#features/mirror/admin/status.ts';
import { MirrorSync } from '#features/mirror/sync/mirror-sync.ts';
import { ConsumerMember } from '../../support/clients/consumer-members.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { MemoryMirrorStore } from '../../support/worlds/memory-mirror-store.ts';
import { OperatedSite } from './site.ts';

const secured = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};
const [east, west] = await Promise.all([OperatedSite.start(secured), OperatedSite.start(secured)]);
after(() => Promise.all([east, west].map((site) => site[Symbol.asyncDispose]())));

/** The mirror selects the topics and groups that begin with its name. It has the topics NAME1 and NAME2. */
async function mirror(name: string, flags = ''): Promise<void> {
  for (const topic of [`${name}1`, `${name}2`]) await east.fill(topic);
  await east.commit(name, `${name}1`, 1);
  await west.run(`mirror create ${name} ${east.asSource} --topics ${name}.* --groups ${name}.* ${flags}`);
  await until(async () => (await west.committed(name, `${name}1`)) === 1);
}

const hasAcl = async ({ client }: OperatedSite, text: string) =>
  (await describeAcls(client))!.map(aclKey).includes(aclKey(acl(text)));
const untilFenced = (topic: string, isFenced = true) =>
  until(async () => (await hasAcl(east, `deny User:* Write Topic ${topic}`)) === isFenced);

function untilSynced(name: string): Promise<void> {
  const sinceMs = Date.now();
  return until(async () => {
    const { sync } = await readMirrorStatus(west.client, name);
    return sync !== null && sync.length > 0 && sync.every(({ succeededAtMs }) => (succeededAtMs ?? 0) > sinceMs);
  });
}

test('a group that runs at the source after its cutover fails status, verify and promote until it is waived', async () => {
  await mirror('night');
  await west.promote('night --topics night1');
  await untilSynced('night');
  const member = await ConsumerMember.join(east.client, { group: 'night', memberId: 'a', topics: ['night1'] });
  await west.untilPrints('mirror status night', /Group night has members at the source/, 1);
  await member.leave();
  // The group is further here, so only the stored offset shows that it has run there.
  await west.commit('night', 'night1', 3);
  await east.commit('night', 'night1', 2);
  const activity = /Group night is at offset 2 of night1-0 at the source/;
  await west.untilPrints('mirror status night', activity, 1);
  assert.match(await west.run('mirror verify night', 1), activity);
  for (const flags of ['', '--topics night1']) assert.match(await west.promote(`night ${flags}`, 1), activity);
  assert.match(await west.promote('night --waive-groups nigth', 1), /knows no group nigth \(did you mean night/);
  await west.promote('night --topics night1 --waive-groups night');
  await west.untilPrints('mirror status night', /Topics here \(1\): night1\n.*Groups here \(1\): night\nWaived/s);
  assert.match(await west.promote('night'), /except for:\n +waived groups: night/);
  await east.write('night2', 'x');
  await west.untilPrints('mirror status night', /differs after the cutover. Topic night2/, 1);
  await east.client.admin.deleteTopic('night2');
  await west.untilPrints('mirror status night', /Topics here \(2\): night1, night2.*Next: `millrace mirror delete/s);
});

test('cleaning up the source changes nothing for a consumer that has moved, also after a restart', async () => {
  const ofMoved = ['Read Topic clean1', 'Read Group clean', 'Write TransactionalId clean'].map(
    (each) => `allow User:a ${each}`,
  );
  const ofOthers = ['allow User:b Read Topic clean1', 'allow User:a Read Topic clean2'];
  await createAcls(east.client, [...ofMoved, ...ofOthers].map(acl));
  await east.run('config group clean --set consumer.session.timeout.ms=50000');
  await mirror('clean', '--acls');
  await untilSynced('clean');
  await west.commit('clean', 'clean1', 2);
  await west.run('config group clean --set consumer.session.timeout.ms=55000');
  await createAcls(east.client, [acl('deny User:a Read Group clean')]);
  await deleteAcls(east.client, [...ofMoved, ...ofOthers].map(acl));
  await until(async () => !(await hasAcl(west, ofOthers[0])) && !(await hasAcl(west, ofOthers[1])));
  await deleteGroup(east.client, 'clean');
  await untilSynced('clean');
  await west.restart('stop');
  await untilSynced('clean');
  await west.untilPrints('mirror status clean', /Groups moving \(1\): clean\nTransactional IDs moving \(1\): clean/);
  await west.promote('clean --topics clean1');
  await east.client.admin.deleteTopic('clean1');
  await untilSynced('clean');
  await west.promote('clean');
  for (const text of ofMoved) assert.ok(await hasAcl(west, text), text);
  assert.equal(await hasAcl(west, 'deny User:a Read Group clean'), false);
  assert.match(await west.run('config group clean'), /55000/);
});

test('a paused mirror does not vouch for the source, and a stopped one notices a recreated topic', async () => {
  await mirror('blind');
  await west.promote('blind --topics blind1');
  await untilSynced('blind');
  await west.run('mirror pause blind');
  await west.commit('blind', 'blind1', 3);
  for (const words of ['status blind', 'verify blind --topics blind1', 'promote blind --topics blind1'])
    assert.match(await west.run(`mirror ${words}`, 1), /unknown whether the source is still used for blind1/);
  await west.run('mirror resume blind');
  await west.run('mirror verify blind --topics blind1');
  await west.promote('blind');
  await east.client.admin.deleteTopic('blind2');
  await east.fill('blind2');
  await west.untilPrints('mirror status blind', /The source has created topic blind2 again/, 1);
  assert.match(await west.promote('blind --waive-topics blind2', 1), /takes no more waivers/);
});

test('a new coordinator reports stored activity, and copies no DENY before it has read the stored state', async () => {
  await createAcls(east.client, [acl('allow User:u Read Topic unread1')]);
  await mirror('unread');
  await west.run('mirror pause unread');
  const denial = 'deny User:u Read Topic unread1';
  await createAcls(east.client, [acl(denial)]);
  const { definition } = await readMirrorStatus(west.client, 'unread');
  const store = new MemoryMirrorStore();
  const activity = [{ topic: 'unread2', message: 'It has newer records.' }];
  store.table('tasks').set('topics', { atMs: 1, blockers: [], missingCount: 0, activity });
  store.refresh = () => Promise.reject(new NoResponse('timeout', 'The state topic has no leader.'));
  const { id } = await west.client.admin.topic('unread1');
  const configs = new Map([[mirrorNameKey, 'unread']]);
  const topics = () => new Map([['unread1', { name: 'unread1', id, partitionCount: 1, configs, led: new Map() }]]);
  const clients = { source: east.client, local: west.client };
  const options = { name: 'unread', properties: {}, logger: new MemoryLogger(), defaultReplicationFactor: 1 };
  const syncOf = (changes: Partial<typeof definition>) =>
    new MirrorSync({ ...options, ...clients, store, topics, definition: { ...definition, ...changes } });
  assert.deepEqual(syncOf({ state: 'STOPPED' }).report()[0].activity, activity);
  assert.equal(syncOf({ state: 'STOPPED', waivedTopics: ['unread2'] }).report()[0].activity, undefined);
  const stopped = { ...definition, state: 'STOPPED' as const, stoppedTopics: ['unread2'] };
  const lostSource = await connect({ bootstrap: east.cluster.address });
  await lostSource.close();
  const blind = new MirrorSync({ ...options, ...clients, source: lostSource, store, topics, definition: stopped });
  blind.start();
  await until(async () => /not watched at the source/.test(blind.report()[0].skipped.join())).finally(() =>
    blind.close(),
  );
  assert.deepEqual(
    blind.report()[0].activity?.map(({ message }) => message),
    ['It has newer records.'],
  );
  const sync = syncOf({ state: 'MIRRORING', copiesAcls: true });
  sync.start();
  const ofAcls = () => sync.report().find(({ task }) => task === 'acls')!;
  await until(async () => ofAcls().error !== null || ofAcls().succeededAtMs !== null).finally(() => sync.close());
  assert.match(ofAcls().error ?? '', /unknown which groups have moved/);
  assert.equal(await hasAcl(west, denial), false);
});

test("a standby's group moves back when the source's offsets overtake those of a drill", async () => {
  await mirror('drill');
  await west.commit('drill', 'drill1', 2);
  await west.untilPrints('mirror status drill', /Groups moving \(1\): drill/);
  await east.commit('drill', 'drill1', 3);
  await west.untilPrints('mirror status drill', /Groups at the source \(1\): drill/);
  assert.equal(await west.committed('drill', 'drill1'), 3);
});

test('--fence covers topics that moved earlier, and a fence can be removed after its mirror is deleted', async () => {
  await createAcls(east.client, [acl('allow User:a Write Topic fence…')]);
  await mirror('fence');
  await west.promote('fence --topics fence1');
  await west.promote('fence --topics fence1 --fence');
  await untilFenced('fence1');
  assert.match(await west.run('mirror unfence fence --topics fence', 1), /No topic of mirror fence matches fence/);
  for (let round = 0; round < 2; round++) {
    await west.run('mirror unfence fence');
    await untilFenced('fence1', false);
    await west.promote('fence --fence');
    for (const topic of ['fence1', 'fence2']) await untilFenced(topic);
  }
  await west.run(/`millrace (mirror unfence .*)`/.exec(await west.run('mirror delete fence'))![1]);
  for (const topic of ['fence1', 'fence2']) await untilFenced(topic, false);
});

test('a promotion does not fence while a transaction hangs, and says so if it leaves a fence', async () => {
  await createAcls(east.client, [acl('allow User:a Write Topic stuck…')]);
  await east.cluster.createTopics({ stuck3: { partitions: 3 } });
  await openTransaction(east.client, 'stuck', 'stuck3');
  await mirror('stuck');
  await deleteGroup(east.client, 'stuck');
  const promote = 'mirror promote stuck --fence --quiet-period 10m --timeout 0s --topics';
  await west.untilPrints(`${promote} stuck3`, /is unchanged.*open transaction/s, 1);
  assert.equal(await hasAcl(east, 'deny User:* Write Topic stuck3'), false);
  const both = /Both clusters refuse writes to stuck2.*`millrace mirror unfence stuck --topics stuck2`/s;
  await west.untilPrints(`${promote} stuck2`, new RegExp(`${both.source}.*keeps running`, 's'), 1);
  await west.untilPrints('mirror status stuck', new RegExp(`Topics moving \\(1\\): stuck2.*${both.source}`, 's'), 1);
});

test('a prune keeps the group configs and ACLs that a running mirror has copied', async (t) => {
  const acls = ['Read Topic kept1', 'Read Group kept', 'Write TransactionalId kept'].map(
    (each) => `allow User:k ${each}`,
  );
  await createAcls(east.client, acls.map(acl));
  await east.run('config group kept --set consumer.session.timeout.ms=50000');
  await mirror('kept', '--acls');
  await untilSynced('kept');
  await createAcls(west.client, [acl('allow User:stray Read Topic stray')]);
  const file = join(tempDirFor(t), 'cluster.json');
  writeFileSync(file, JSON.stringify({ groups: {}, acls: [] }));
  const plan = await west.run(`apply ${file} --prune --yes`);
  assert.match(plan, /User:stray/);
  assert.doesNotMatch(plan, /User:k /);
  assert.match(await west.run('config group kept'), /50000/);
});

test('records that the source had deleted do not come back in a crash after the cutover', async () => {
  await mirror('start');
  await west.untilEnd('start2', 3);
  await east.client.admin.deleteRecords([{ topic: 'start2', partition: 0, offset: 2 }]);
  await until(async () => (await west.offset('start2', 'earliest')) === 2);
  await west.run('mirror failover start --yes');
  await west.restart('kill');
  assert.equal(await west.text('start2'), 'c');
});

test('--acls needs an authorizer here only if the source has ACLs to copy', async () => {
  await using source = await OperatedSite.start(secured);
  await using open = await OperatedSite.start();
  await source.fill('plain');
  await open.run(`mirror check --from ${source.cluster.address} --topics plain --acls`);
  await open.run(`mirror create plain ${source.asSource} --topics plain --acls`);
  await createAcls(source.client, [acl('allow User:a Read Topic plain')]);
  await open.untilPrints('mirror status plain', /no authorizer\nSet authorizer.class.name .* --no-acls/, 1);
});
