/** Tests the safety checks and side effects of a cutover. Each test has its own mirror and topics. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { aclKey, createAcls, describeAcls } from '#client/acls.ts';
import { deleteGroup } from '#client/groups.ts';
import { changeMirror } from '#features/mirror/admin/definitions.ts';
import { ConsumerMember } from '../../support/clients/consumer-members.ts';
import { untilFailed } from '../../support/clients/mirrored-logs.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { scrape } from '../../support/nodes/read-metrics.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';
import { OperatedSite } from './site.ts';

const [metricsPort] = await freePorts(1);
const secured = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};
const [east, west] = await Promise.all([
  OperatedSite.start(secured),
  OperatedSite.start({
    ...secured,
    ...tieringProperties(tempDirFor({ after })),
    'socket.request.max.bytes': 2_000_000,
    'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
  }),
]);
after(() => Promise.all([east, west].map((site) => site[Symbol.asyncDispose]())));

/** The mirror selects the topics that begin with its name. */
const mirror = (name: string, flags = '', status = 0) =>
  west.run(`mirror create ${name} ${east.asSource} --topics ${name}.* ${flags}`, status);
const untilMetric = (name: string, labels: Record<string, string>) =>
  eventually(async () => ((await scrape(metricsPort)).value(`millrace_mirror_${name}`, labels) ?? 0) > 0, name);
const hasAcl = async ({ client }: OperatedSite, text: string) =>
  (await describeAcls(client))!.map(aclKey).includes(aclKey(acl(text)));
const untilCommitted = (group: string, topic: string, offset: number) =>
  until(async () => (await west.committed(group, topic)) === offset);

test('a topic that the source does not list blocks a promotion until it is waived', async () => {
  await east.fill('gone');
  await mirror('gone', '--refresh-interval 1h');
  await west.untilEnd('gone', 3);
  await east.client.admin.deleteTopic('gone');
  await west.untilPrints(
    'mirror promote gone --quiet-period 0s --timeout 0s',
    /The source does not list topic gone/,
    1,
  );
  await west.run('mirror pause gone');
  await west.run('mirror alter gone --refresh-interval 100ms');
  await west.run('mirror resume gone');
  assert.match(await west.promote('gone', 1), /waiting cannot help.*deleted at the source/s);
  const printed = await west.promote('gone --waive-topics gone');
  assert.match(printed, /except for:\n +waived topics: gone/);
  assert.doesNotMatch(printed, /All records/);
});

test('a migrated group is never rewound, but other groups follow an offset reset at the source', async () => {
  await east.fill('moved');
  for (const group of ['early', 'reset']) await east.commit(group, 'moved', 2);
  await mirror('moved');
  assert.match(
    await west.run('mirror verify moved --groups early,reset --no-records --timeout 100s'),
    /offsets of 2 groups/,
  );
  await west.commit('early', 'moved', 3);
  await west.run('mirror pause moved');
  await east.commit('reset', 'moved', 1);
  await west.run('mirror resume moved');
  await west.run('mirror alter moved --no-throttle');
  assert.match(await west.promote('moved'), /Group early keeps the offsets/);
  assert.deepEqual([await west.committed('early', 'moved'), await west.committed('reset', 'moved')], [3, 1]);
});

test('a promotion waits for a consumer that commits without joining, and reports a deleted group', async () => {
  await east.fill('final');
  for (const group of ['loner', 'dropped']) await east.commit(group, 'final', 1);
  await mirror('final');
  await untilCommitted('dropped', 'final', 1);
  await deleteGroup(east.client, 'dropped');
  await west.untilPrints(
    'mirror promote final --quiet-period 10m --timeout 0s',
    /offsets of group loner have not been stable/,
    1,
  );
  await west.run('mirror alter final --groups dropped');
  assert.match(await west.promote('final', 1), /Group loner is no longer copied/);
  assert.match(await west.promote('final --waive-groups loner'), /Group dropped no longer has offsets at the source/);
});

test('topics are promoted and failed over one by one, while the others are still in use at the source', async () => {
  for (const topic of ['stage1', 'stage2']) await east.fill(topic);
  await east.cluster.createTopics({ stage3: { partitions: 3 } });
  await openTransaction(east.client, 'stage', 'stage3');
  await east.commit('late', 'stage2', 1);
  const member = await ConsumerMember.join(east.client, { group: 'late', memberId: 'there', topics: ['stage2'] });
  await mirror('stage');
  assert.match(await west.promote('stage --topics stage1,typo', 1), /No topic of mirror stage matches typo/);
  assert.match(await west.promote("stage --topics ''", 1), /A pattern is missing/);
  assert.match(await west.promote('stage --topics stage1'), /All records of stage1 and/);
  assert.match(await west.promote('stage --topics stage1'), /was not verified again/);
  await west.write('stage1', 'x');
  await assert.rejects(west.write('stage2', 'x'), /read-only/);
  await west.untilEnd('stage3', 1);
  assert.match(await west.run('mirror failover stage --topics stage3 --yes'), /stage3-0: producer/);
  await member.leave();
  for (const topic of ['stage1', 'stage2']) await east.write(topic, 'd');
  assert.match(await west.promote('stage', 1), /the source has newer records \(stage1-0 from offset 3\)/);
  assert.match(
    await west.run('mirror verify stage', 1),
    /stage1-0 differs at offset 3: the records have different keys/,
  );
  await west.promote('stage --waive-topics stage1,stage3');
  assert.deepEqual([await west.text('stage1'), await west.text('stage2')], ['abcx', 'abcd']);
});

test('previously promoted topics must be resumed before they can be promoted again', async () => {
  await east.fill('again');
  await mirror('again');
  await west.promote('again');
  await east.write('again', 'de');
  assert.match(await west.run('mirror delete again'), /revoke its credentials/);
  const check = await west.run(`mirror check ${east.asSource} --topics again`, 1);
  assert.match(check, /^blocker .*the source has newer records/m);
  assert.match(check, /redirected by DNS or a proxy/);
  assert.match(await mirror('again', '', 1), /mirror resume again --topics again/);
  await west.promote('again', 1);
  await west.run('mirror resume again --topics again --yes');
  await west.promote('again');
  assert.equal(await west.text('again'), 'abcde');
});

test("a mirror keeps the source's retention, and a higher log start offset blocks a promotion", async () => {
  const configs = { 'retention.ms': 60_000, 'internal.segment.bytes': 100 };
  await using patient = await OperatedSite.start({
    'log.retention.check.interval.ms': 3_600_000,
    'log.initial.task.delay.ms': 3_600_000,
  });
  const writeExpired = async ({ cluster }: OperatedSite, topic: string) => {
    await cluster.createTopics({ [topic]: { partitions: 1, configs } });
    for (const value of 'abc') await cluster.produce(topic, [{ value, timestampMs: 1000 }]);
  };
  await writeExpired(patient, 'aged');
  await west.run(`mirror create aged ${patient.asSource} --topics aged`);
  await west.untilEnd('aged', 3);
  assert.match(await west.run('config topic aged --set retention.ms=1', 1), /copies retention.ms from its source/);
  await writeExpired(west, 'witness');
  await until(async () => (await west.offset('witness', 'earliest')) === 3);
  assert.equal(await west.text('aged'), 'abc');

  await west.run('mirror alter aged --exclude-configs retention.ms');
  await until(async () => (await west.offset('aged', 'earliest')) === 3);
  await west.run("mirror alter aged --exclude-configs ''");
  await west.untilPrints('mirror status aged', /lacks the oldest records/, 1);
  await untilMetric('incomplete_partitions', { mirror: 'aged' });
  assert.match(await west.run('mirror verify aged', 1), /differs at offset 0: the log here starts at offset 3/);
  assert.match(await west.promote('aged', 1), /aged-0 starts at offset 3 here, but at 0/);
  assert.match(await west.promote('aged --waive-log-start aged'), /except for:\n +the oldest records of: aged/);
});

test('create, status, doctor and the metrics report a topic that cannot be mirrored', async () => {
  await Promise.all([east.fill('sick'), east.fill('sick-both'), west.fill('sick-both')]);
  assert.match(await mirror('sick', '--replication-factor 3', 1), /cannot copy 2 selected topics/);
  await west.run('mirror alter sick --no-replication-factor');
  assert.match(await west.run('mirror status sick', 1), /FAILED, lag unknown.*incomplete. Topic sick-both/s);
  assert.match(await west.run('doctor'), /incomplete. Topic sick-both/);
  await untilMetric('sync_failing', { mirror: 'sick', task: 'topics' });
  await west.run('mirror pause sick');
  await until(
    async () =>
      (await scrape(metricsPort)).value('millrace_mirror_sync_failing', { mirror: 'sick', task: 'topics' }) !== 1,
  );
  await untilMetric('lag_seconds', { mirror: 'sick', topic: 'sick' });
});

test('a topic that no longer matches the patterns blocks a promotion, unless it is excluded', async () => {
  for (const topic of ['leave', 'leave-excluded', 'leave-lost', '__canary-leave']) await east.fill(topic);
  assert.match(await mirror('leave', '--topics .*leave'), /begins with __ selects these topics: __canary-leave/);
  await west.run('mirror alter leave --topics leave --exclude-topics leave-excluded');
  assert.match(await west.promote('leave', 1), /waiting cannot help.\n +Topic leave-lost is no longer copied[^\n]*\n$/);
  await west.run('mirror failover leave --topics leave-lost --yes');
  await west.untilPrints('mirror status leave', /^leave-excluded +STOPPED/m);
  assert.match(await west.promote('leave'), /except for:\n +excluded topics: leave-excluded/);
});

test('apply splits patterns at commas, as the flags do', async (t) => {
  for (const topic of ['file', 'file-secret', 'file-payments']) await east.fill(topic);
  const file = join(tempDirFor(t), 'mirror.yaml');
  const fields = `from: ${east.cluster.address}\n    topics: file,file-.*\n    exclude-topics: file-s.*,file-payments\n    start-time: 2020-01-01T00:00Z`;
  writeFileSync(file, `mirrors:\n  file:\n    ${fields}\n`);
  await west.run(`apply ${file}`);
  assert.deepEqual(
    (await west.client.admin.topics()).filter((name) => name.startsWith('file')),
    ['file'],
  );
  assert.doesNotMatch(await west.run(`apply ${file}`), /start-time/);
});

test("--fence waits until the source's groups are empty, and unfence removes only its own ACLs", async () => {
  for (const topic of ['fence', 'fence-frozen']) await east.fill(topic);
  const [fence, frozen, wildcard] = [
    'deny User:* Write Topic fence',
    'deny User:* Write Topic fence-frozen',
    'allow User:analyst Read Topic *',
  ];
  await createAcls(east.client, [frozen, wildcard].map(acl));
  await east.commit('live', 'fence', 1);
  const member = await ConsumerMember.join(east.client, { group: 'live', memberId: 'there', topics: ['fence'] });
  await mirror('fence', '--acls');
  await west.untilPrints('mirror promote fence --fence --timeout 0s', /live still has members/, 1);
  assert.equal(await hasAcl(east, fence), false);
  await member.leave();
  await west.promote('fence --fence');
  const here = [fence, frozen, wildcard, 'allow User:analyst Read Topic fence'].map((each) => hasAcl(west, each));
  assert.deepEqual(await Promise.all(here), [false, true, false, true]);
  assert.match(await west.run('mirror status fence'), /Fenced at the source: fence\./);
  assert.match(await west.run('mirror unfence fence'), /Removed the fence of fence at/);
  await until(async () => (await describeAcls(east.client))!.length === 2);
  assert.equal(await hasAcl(east, frozen), true);
  assert.doesNotMatch(await west.run('mirror status fence'), /Fenced/);
});

test('only the first of a concurrent promotion and deletion succeeds', async () => {
  for (const name of ['race', 'rival']) {
    await east.fill(name);
    await mirror(name);
  }
  const promotion = west.begin('mirror promote race --quiet-period 10m');
  await until(() => promotion.printed.text.includes('waiting'));
  await west.run('mirror delete race --delete-topics --yes');
  assert.equal(await promotion.ended, 1, promotion.printed.text);
  await changeMirror(west.client, 'rival', () => ({ state: 'STOPPED', stoppedBy: 'promote' }));
  assert.match(await west.run('mirror delete rival --delete-topics --yes', 1), /a cutover of rival has begun/);
});

test('appends fit socket.request.max.bytes, and a batch that cannot fit is reported as a failure', async () => {
  await east.cluster.createTopics({ large: { partitions: 1, configs: { 'max.message.bytes': 4_000_000 } } });
  await using producer = east.client.producer();
  for (const size of [...Array(40).fill(100_000), 2_500_000])
    await producer.send({ topic: 'large', value: randomBytes(size) });
  await mirror('large');
  const { endOffset, message } = await untilFailed(west.client, 'large', 'large', 'rejected');
  assert.deepEqual([endOffset, /socket.request.max.bytes/.test(message)], [40, true]);
});

test("--start-time skips older records except in compacted topics, and the source's timestamp limit is kept", async () => {
  const nowMs = Date.now();
  const topics = {
    since: { 'message.timestamp.after.max.ms': 86_400_000 },
    'since-table': { 'cleanup.policy': 'compact' },
    'since-idle': {},
  };
  for (const [topic, configs] of Object.entries(topics)) {
    await east.cluster.createTopics({ [topic]: { partitions: 1, configs } });
    const records = [...(topic === 'since-idle' ? 'ab' : 'abcd')].map((value, at) => ({
      key: value,
      value,
      timestampMs: nowMs - 4000 + 1000 * at,
    }));
    await east.cluster.produce(topic, records);
  }
  assert.match(await mirror('since', '--start-time 2999-01-01', 1), /between 1970 and now/);
  await mirror('since', `--start-time ${nowMs - 2500}`);
  assert.match(await west.run('mirror verify since --timeout 100s'), /the same 6 committed records from/);
  assert.doesNotMatch(await west.run('mirror alter since --no-throttle'), /lacks the oldest/);
  assert.match(await west.promote('since'), /except for:\n +records from before/);
  assert.deepEqual(await Promise.all(Object.keys(topics).map((topic) => west.text(topic))), ['cd', 'abcd', '']);
  await west.cluster.produce('since', [{ value: 'ahead', timestampMs: nowMs + 7_200_000 }]);
});

test("a mirrored topic is tiered at the destination, and follows the source's log start offset", async () => {
  await east.cluster.createTopics({ huge: { partitions: 1, configs: { 'segment.bytes': 1 << 20 } } });
  for (let count = 0; count < 12; count++) await east.cluster.produce('huge', [{ value: randomBytes(400_000) }]);
  await mirror('huge', '--local-retention 1kB');
  await until(async () => (await west.offset('huge', 'earliest-local')) >= 6);
  await east.client.admin.deleteRecords([{ topic: 'huge', partition: 0, offset: 3 }]);
  await until(async () => (await west.offset('huge', 'earliest')) === 3);
  assert.match(await west.run('mirror verify huge --timeout 100s'), /the same 9 committed records/);
  assert.match(await west.promote('huge'), /All records/);
  await west.write('huge', 'x');
  assert.equal((await west.cluster.read('huge')).length, 10);
});
