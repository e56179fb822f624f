/**
 * Tests `millrace dlq` and the console routes with ACLs, forged dead letters, recreated topics and old replay notes.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { type Client, connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { readStored } from '#client/read-stored.ts';
import { setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { listDeadLetters, readReplays } from '#features/dead-letters/letters.ts';
import { forgerAmong } from '#features/dead-letters/writers.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until, untilResponds, waitTimeoutMs } from '../../support/nodes/until.ts';

const root = `http://127.0.0.1:${await freePort()}`;
const properties = {
  ...smallGroups,
  ...saslNode(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  'group.share.min.heartbeat.interval.ms': '50',
  'group.share.heartbeat.interval.ms': '50',
  'group.share.assignment.interval.ms': '0',
  'millrace.http.listeners': root,
  'millrace.http.editors': 'User:admin',
};
const node = await startMillrace({ properties }, { after });
const users = { admin, alice: { username: 'alice', password: 'alice-secret' } };
const client = await connect({ bootstrap: node.bootstrap, authenticate: ownAuthentication('PLAIN') });
const producer = client.producer({ compression: 'gzip' });
after(async () => {
  await producer.close();
  await client.close();
});
const home = makeTempDir();
for (const [name, user] of Object.entries(users)) {
  writeFileSync(join(home, name), propertiesText(saslClient('PLAIN', user)));
}

const millrace = (line: string, status = 0, user = 'admin'): Promise<string> =>
  new InProcessCli(node.bootstrap).run(`${line} --command-config ${join(home, user)}`, status);
const rowsOf = async (line: string) => JSON.parse(await millrace(`${line} --format json`));
const recordsIn = (topic: string) => Array.fromAsync(readStored(client, { topic, partition: 0 }));
const valuesIn = async (topic: string) => (await recordsIn(topic)).map(({ value }) => String(Buffer.from(value!)));
const replayedIn = async (topic: string) =>
  (await listDeadLetters(client, topic)).letters.map(({ replayedMs }) => replayedMs !== null);

const nameKey = 'errors.deadletterqueue.topic.name';
const takesLetters = { 'errors.deadletterqueue.group.enable': 'true' };
const create = (name: string, configs = {}) => client.admin.createTopic({ name, partitions: 1, configs });

async function recreate(name: string, configs = {}): Promise<void> {
  await client.admin.deleteTopic(name);
  await create(name, configs);
}

/** Creates a topic, a share group of the same name, and its dead-letter topic. */
async function createQueue(name: string, { copies = true, configs = {} } = {}): Promise<void> {
  await create(name, configs);
  await create(`dlq.${name}`, takesLetters);
  const set = new Map([
    ['share.auto.offset.reset', 'earliest'],
    [nameKey, `dlq.${name}`],
    ['errors.deadletterqueue.copy.record.enable', String(copies)],
  ]);
  await alterConfigs(client, { type: resourceType.group, name }, { set });
}

const startGroup = (group: string, topic = group, by: Client = client) =>
  setShareGroupOffsets(by, group, [{ topic, partition: 0, offset: 0 }]);

/** Produces `value`, if given, and has the group reject its next record. */
async function reject(name: string, value?: string, timestampMs = Date.now()): Promise<void> {
  const before = (await recordsIn(`dlq.${name}`)).length;
  if (value !== undefined) await producer.send({ topic: name, value, timestampMs });
  await using consumer = client.shareConsumer({ group: name, topics: [name], fetchWaitMs: 20 });
  (await consumer.read({ maxWaitMs: waitTimeoutMs }))[0]!.reject();
  await consumer.commit();
  await until(async () => (await recordsIn(`dlq.${name}`)).length > before);
}

interface Claim {
  readonly topic: string;
  readonly group: string;
  readonly offset?: number;
  readonly retryPlace?: string;
}

/** Produces a dead letter with the headers that a broker would write. */
function writeDeadLetter(
  to: string,
  { topic, group, offset = 0, retryPlace }: Claim,
  value: string | Uint8Array | null,
) {
  const headers = Object.entries({ topic, partition: 0, offset, group }).map(([name, text]) => {
    return { key: `__dlq.errors.${name}`, value: String(text) };
  });
  if (retryPlace !== undefined) headers.push({ key: 'millrace.retry.place', value: retryPlace });
  return producer.send({ topic: to, value, headers });
}

function rule(operation: keyof typeof aclOperation, resourceName: string, more = {}) {
  const resource = { resourceType: aclResource.Topic, resourceName, patternType: aclPattern.literal };
  const who = { principal: 'User:alice', host: '*', permissionType: aclPermission.allow };
  return { ...resource, ...who, operation: aclOperation[operation], ...more };
}

async function route(user: keyof typeof users, path: string, body?: object) {
  await untilResponds(root);
  const headers = { authorization: `Basic ${btoa(`${user}:${users[user].password}`)}` };
  const sent = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`${root}/console/api/dead-letters${path}`, { headers, ...sent });
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return JSON.parse(text);
}

test('dead letters for the same offset of a recreated topic are listed, replayed and purged separately', async () => {
  await createQueue('jobs');
  await reject('jobs', 'old');
  await recreate('jobs');
  await reject('jobs', 'new');
  assert.deepEqual(await replayedIn('dlq.jobs'), [false, false]);
  await millrace('dlq replay dlq.jobs 0:0');
  assert.deepEqual(await rowsOf('dlq purge dlq.jobs --replayed'), [{ deleted: 1 }]);
  assert.match(await millrace('dlq replay dlq.jobs --all'), /TARGETS\n +1 +0 +0 +0 +jobs \(1\)\n/);
  assert.deepEqual(await valuesIn('jobs'), ['new', 'old', 'new']);
  assert.match(await millrace('group rebalances jobs'), /Z +share +\d/);
});

test('a replayed record that fails again at the same offset of a recreated topic is a new dead letter', async () => {
  await createQueue('equal');
  await reject('equal', 'ping');
  await recreate('equal');
  await millrace('dlq replay dlq.equal --all --to equal');
  await reject('equal');
  assert.deepEqual(await replayedIn('dlq.equal'), [true, false]);
  await client.admin.deleteTopic('equal');
  assert.deepEqual(await replayedIn('dlq.equal'), [true, false]);
  assert.deepEqual(await rowsOf('dlq purge dlq.equal --replayed'), [{ deleted: 1 }]);
});

test('a dead letter without a copy of its record never replays a record from a recreated topic', async () => {
  await createQueue('bare', { copies: false });
  await reject('bare', 'old');
  await recreate('bare');
  await reject('bare', 'new');
  assert.equal((await rowsOf('dlq show dlq.bare 0:0'))[0].record, 'gone');
  assert.match(await millrace('dlq replay dlq.bare --all', 1), /bare has a newer one at its offset.*: 0:0\n/);
  assert.deepEqual(await valuesIn('bare'), ['new', 'new']);
  assert.deepEqual(await replayedIn('dlq.bare'), [false, true]);
  assert.deepEqual(await rowsOf('dlq purge dlq.bare --replayed'), [{ deleted: 0 }]);
});

test("a record whose producer's clock is ahead needs --ignore-timestamps", async () => {
  await createQueue('ahead', { copies: false });
  await reject('ahead', 'early', Date.now() + 1_800_000);
  assert.match(await millrace('dlq replay dlq.ahead --all', 1), /add --ignore-timestamps/);
  await millrace('dlq replay dlq.ahead --all --ignore-timestamps');
  assert.deepEqual(await valuesIn('ahead'), ['early', 'early']);
});

/** The note that release f2bcebd7 wrote for offset 0 of a queue. */
async function oldNoteKey(name: string): Promise<string> {
  const { id } = await client.admin.topic(`dlq.${name}`);
  return `${id} ["${name}",{"topic":"${name}","partition":0,"offset":0},null]`;
}

async function writeOldNote(name: string): Promise<void> {
  if ((await client.admin.findTopic('_millrace_replays')) === null) await create('_millrace_replays');
  await producer.send({ topic: '_millrace_replays', key: await oldNoteKey(name), value: name });
}

test('a replay note from an older release marks only the dead letter that was replayed', async () => {
  await createQueue('noted');
  await reject('noted', 'replayed');
  await writeDeadLetter('dlq.noted', { topic: 'noted', group: 'noted' }, 'hidden');
  await writeDeadLetter('dlq.noted', { topic: 'noted', group: 'noted' }, 'replayed');
  await writeOldNote('noted');
  await recreate('noted');
  await reject('noted', 'later');
  assert.deepEqual(await replayedIn('dlq.noted'), [true, false, false]);
  await millrace('dlq replay dlq.noted 0:3');
  assert.deepEqual(await replayedIn('dlq.noted'), [true, false, true]);
  assert.deepEqual(await rowsOf('dlq purge dlq.noted --replayed'), [{ deleted: 1 }]);
  assert.deepEqual(await replayedIn('dlq.noted'), [false, true, true]);
  await millrace('dlq replay dlq.noted --all');
  assert.deepEqual(await valuesIn('noted'), ['later', 'later', 'hidden']);
  assert.deepEqual(await rowsOf('dlq purge dlq.noted --replayed'), [{ deleted: 3 }]);
  assert.equal((await readReplays(client, await client.admin.topic('dlq.noted'))).size, 0);
});

test('replay notes still apply to a dead-letter topic restored with a new ID, but not to new dead letters', async () => {
  for (const name of ['restored', 'upgraded']) {
    await createQueue(name);
    await reject(name, 'sent');
    if (name === 'upgraded') await writeOldNote(name);
    else await millrace(`dlq replay dlq.${name} --all`);
    const [letter] = await recordsIn(`dlq.${name}`);
    await recreate(`dlq.${name}`, takesLetters);
    await writeDeadLetter(`dlq.${name}`, { topic: name, group: name }, 'sent');
    assert.deepEqual(await replayedIn(`dlq.${name}`), [false]);
    // Simulate a restore, which keeps the offset and the timestamp.
    await recreate(`dlq.${name}`, takesLetters);
    await producer.send(letter!);
    const [{ replayed, alreadyReplayed }] = await rowsOf(`dlq replay dlq.${name} --all`);
    assert.deepEqual([replayed, alreadyReplayed], [0, 1]);
    assert.deepEqual(await rowsOf(`dlq purge dlq.${name} --replayed`), [{ deleted: 1 }]);
  }
});

test('a replay skips and reports forged dead letters, and sends only the genuine record', async () => {
  await createQueue('team');
  await createQueue('payments');
  await create('payments.retry', { 'millrace.retry.pauses.ms': '1', [nameKey]: 'dlq.payments' });
  await producer.send({ topic: 'payments', value: 'secret' });
  await startGroup('payments');
  const ofGroup = { resourceType: aclResource.Group };
  await createAcls(client, [rule('All', 'team', ofGroup), rule('All', 'dlq.team'), rule('Describe', 'payments')]);
  await using alice = await connect({
    bootstrap: node.bootstrap,
    authenticate: ownAuthentication('PLAIN', users.alice),
  });
  await until(async () => (await alice.admin.topics()).includes('payments'));
  {
    await using consumer = alice.shareConsumer({ group: 'team', topics: ['payments'] });
    await assert.rejects(consumer.read({ maxWaitMs: waitTimeoutMs }), /TOPIC_AUTHORIZATION_FAILED/);
  }
  assert.ok((await shareGroupOffsets(client, 'team')).some(({ topic }) => topic === 'payments'));
  const own = { topic: 'team', group: 'team' };
  const forged: [Claim, RegExp][] = [
    [{ ...own, retryPlace: 'payments/0/0' }, /payments is not a retry topic .*--to payments/],
    [{ ...own, retryPlace: 'payments.retry/0/0' }, /payments\.retry is not a retry topic /],
    [{ ...own, retryPlace: '_schemas/0/0' }, /_schemas is an internal topic/],
    [{ ...own, topic: '__consumer_offsets' }, /__consumer_offsets is an internal topic/],
    [{ ...own, topic: '_millrace_replays' }, /_millrace_replays is an internal topic/],
    [{ ...own, topic: 'payments' }, /group team has not read payments.*--to payments/],
    [{ topic: 'payments', group: 'payments' }, /group payments do not go to dlq\.team.*--to payments/],
    [{ topic: 'payments', group: 'g'.repeat(40_000) }, /names no share group/],
    [{ ...own, topic: 't'.repeat(40_000) }, /not a valid topic name/],
  ];
  for (const [claim] of forged) await writeDeadLetter('dlq.team', claim, 'forged');
  await reject('team', 'genuine');

  assert.match(await millrace('dlq list dlq.team --limit 1'), /team 0:0 +payments \(refused\)/);
  const { letters } = await route('admin', '/dlq.team');
  assert.deepEqual([letters[2].target, letters[2].refusal], ['_schemas', '_schemas is an internal topic']);
  const plan = await route('admin', '/dlq.team/replays', { dryRun: true });
  assert.deepEqual([plan.targets, plan.skipped.length], [[{ topic: 'team', count: 1 }], forged.length]);
  assert.deepEqual(await valuesIn('team'), ['genuine']);
  const printed = (await millrace('dlq replay dlq.team --all', 1)).split('\n');
  for (const [offset, [, reason]] of forged.entries()) {
    assert.match(printed.find((line) => line.endsWith(`: 0:${offset}`)) ?? '', reason);
  }
  assert.deepEqual([await valuesIn('team'), await valuesIn('payments')], [['genuine', 'genuine'], ['secret']]);
  assert.deepEqual(await valuesIn('payments.retry'), []);

  assert.match(await millrace('dlq replay dlq.team 0:2 --to _schemas', 1), /_schemas is an internal topic/);
  assert.match(await millrace('dlq purge _millrace_replays --all', 1), /is an internal topic/);
  assert.match(await millrace('dlq purge team --all', 1), /nothing was deleted: team has ordinary records/);
  const { offset } = await writeDeadLetter('dlq.team', { ...own, topic: 'payments' }, null);
  assert.match(await millrace(`dlq replay dlq.team 0:${offset} --to team`, 1), /has not read payments/);
  await millrace('dlq replay dlq.team 0:0 --to team');
  assert.deepEqual(await valuesIn('team'), ['genuine', 'genuine', 'forged']);
});

test('a user with only Read on a topic cannot write to it through a replay', async () => {
  await createQueue('prices');
  await createAcls(client, [rule('Read', 'prices'), rule('Write', 'dlq.prices')]);
  await reject('prices', 'genuine');
  for (const offset of [0, 99])
    await writeDeadLetter('dlq.prices', { topic: 'prices', group: 'prices', offset }, 'forged');
  const printed = await millrace('dlq replay dlq.prices --all', 1);
  assert.match(printed, /User:alice may write to dlq\.prices but not to prices.*--to prices\): 0:1 0:2\n/);
  assert.deepEqual(await valuesIn('prices'), ['genuine', 'genuine']);
  await createAcls(client, [rule('Write', 'prices')]);
  await millrace('dlq replay dlq.prices --all');
});

test('ACL comparison finds users who can write to a dead-letter topic but not to its target', () => {
  const forger = (...rules: ReturnType<typeof rule>[]) => forgerAmong(rules, 'dlq.a', 'a');
  const [everyone, prefixed] = [{ principal: 'User:*' }, { patternType: aclPattern.prefixed }];
  const denial = rule('Write', 'a', { permissionType: aclPermission.deny });
  assert.equal(forger(rule('Read', 'dlq.a'), rule('Write', 'dlq.')), null);
  assert.equal(forger(rule('All', 'dlq.', prefixed)), 'User:alice');
  assert.equal(forger(rule('Write', '*')), null);
  assert.equal(forger(rule('Write', '*', everyone), denial), 'User:alice');
  assert.equal(forger(rule('Write', 'dlq.a'), rule('Write', 'a', everyone)), null);
  assert.equal(forger(rule('Write', 'dlq.a', everyone), rule('Write', 'a')), 'User:*');
  assert.equal(forger(rule('Write', 'dlq.a'), rule('Write', 'a', { host: '10.0.0.1' })), 'User:alice');
});

test('a replay reports dead letters that the target topic rejects, and sends the rest exactly once', async () => {
  await createQueue('sizes', { configs: { 'max.message.bytes': '20000' } });
  await startGroup('sizes');
  const large = 'x'.repeat(1_500_000);
  const values = ['first', randomBytes(30_000), 'second', large, 'deleted', 'last'];
  for (const [offset, value] of values.entries()) {
    await writeDeadLetter('dlq.sizes', { topic: value === 'deleted' ? value : 'sizes', group: 'sizes', offset }, value);
  }
  const printed = await millrace('dlq replay dlq.sizes --all', 1);
  assert.match(printed, /MESSAGE_TOO_LARGE.*: 0:1\n/);
  assert.match(printed, /the topic deleted does not exist; use --to to choose another topic\): 0:4\n/);
  assert.deepEqual(await replayedIn('dlq.sizes'), [true, false, true, true, false, true]);
  await using uncommitted = client.reader({ topics: ['sizes'], from: 'earliest' });
  const seen: string[] = [];
  while (seen.at(-1) !== 'last') {
    seen.push(
      ...(await uncommitted.read({ maxWaitMs: waitTimeoutMs })).map(({ value }) => String(Buffer.from(value!))),
    );
  }
  assert.deepEqual(seen, ['first', 'second', large, 'last']);
});

test('a user without Write on one target replays the other dead letters, and sees which topics were skipped', async () => {
  await create('dlq.shared', takesLetters);
  for (const name of ['mine.retry', 'theirs.retry']) {
    await create(name, { 'millrace.retry.pauses.ms': '1', [nameKey]: 'dlq.shared' });
  }
  for (const name of ['theirs.retry', 'mine.retry']) {
    await writeDeadLetter('dlq.shared', { topic: 'orders', group: 'billing', retryPlace: `${name}/0/0` }, name);
  }
  await create('opaque');
  await createAcls(client, [
    ...['dlq.shared', 'mine.retry', '_millrace_replays'].map((topic) => rule('All', topic)),
    ...[rule('Describe', 'theirs.retry'), rule('DescribeConfigs', 'theirs.retry'), rule('Describe', 'opaque')],
    rule('Write', 'millrace-dlq-replay', { resourceType: aclResource.TransactionalId }),
  ]);
  await until(async () => (await route('alice', '?withDenied=true')).denied.includes('opaque'));
  assert.deepEqual((await route('alice', ''))[0], { topic: 'dlq.shared', count: 2 });
  assert.match(await millrace('dlq list', 0, 'alice'), /dlq\.shared +2\n.*DescribeConfigs is denied: .*opaque/s);
  const printed = await millrace('dlq replay dlq.shared --all', 1, 'alice');
  assert.match(printed, /mine\.retry \(1\)\n.*topic theirs\.retry: TOPIC_AUTHORIZATION_FAILED.*: 0:0\n/);
  await until(async () => (await valuesIn('mine.retry')).includes('mine.retry'));
});
