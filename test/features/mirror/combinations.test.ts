/** A mirror's coordinator and commands combined with other features. Each test has its own mirror and topics. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { createAcls, describeAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { commitOffsets, groupOffsets } from '#client/groups.ts';
import { shareGroupOffsets } from '#client/share-groups.ts';
import { findHanging } from '#features/common/transactions/find-hanging.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { openQueue, UnrecoverableError } from '#features/embed/queue.ts';
import { readMirrorStatus, skippedIn } from '#features/mirror/admin/status.ts';
import { ConsumerMember } from '../../support/clients/consumer-members.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { untilMirrored } from '../../support/clients/mirrored-logs.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';

const home = tempDirFor({ after });
const authorizer = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': true,
};
const [east, west] = await Promise.all([
  startBroker({ properties: { ...authorizer, ...tieringProperties(join(home, 'tier')) }, logLevel: 'error' }),
  startBroker({ logLevel: 'error' }),
]);
const [source, local] = await Promise.all([east, west].map(({ address }) => connect({ bootstrap: address })));
const [atEast, atWest] = [east, west].map(({ address }) => new InProcessCli(address));
after(() => Promise.all([source.close(), local.close(), east.stop(), west.stop()]));

const from = `--from ${east.address}`;
const often = `${from} --refresh-interval 100ms`;
const promote = (name: string, flags = '', status = 0) =>
  atWest.run(`mirror promote ${name} --quiet-period 0s ${flags}`, status);
const valuesIn = async (broker: Broker, topic: string, options = {}) =>
  (await broker.read(topic, options)).map(({ value }) => value);
const commit = (group: string, topic: string, offset: number) =>
  commitOffsets(source, group, [{ topic, partition: 0, offset, leaderEpoch: -1, metadata: '' }]);
const untilSkipped = (mirror: string, pattern: RegExp) =>
  until(
    async () => pattern.test(skippedIn((await readMirrorStatus(local, mirror)).sync).join('\n')),
    `${pattern} is skipped`,
  );

async function createWithRecords(topic: string, configs = {}): Promise<void> {
  await east.createTopics({ [topic]: { partitions: 1, configs } });
  await east.produce(topic, ['a', 'b', 'c']);
}

async function gatewayOf(t: TestContext, { address }: Broker): Promise<string> {
  const gateway = await startGatewayBeside(address, new MemoryLogger());
  t.after(() => gateway[Symbol.asyncDispose]());
  return `http://127.0.0.1:${gateway.ports[0]}`;
}

async function post(url: string, body: object, type = 'application/json'): Promise<string> {
  const response = await fetch(url, { method: 'POST', headers: { 'content-type': type }, body: JSON.stringify(body) });
  return `${response.status} ${await response.text()}`;
}

test('the first offsets do not wait for the refresh interval', async () => {
  await createWithRecords('first');
  await commit('early', 'first', 2);
  await atWest.run(`mirror create first ${from} --topics first --refresh-interval 1h`);
  await until(async () => (await groupOffsets(local, 'early'))[0]?.offset === 2);
});

test('an open mirrored transaction is not reported as hanging', async () => {
  await east.createTopics({ open: { partitions: 3 } });
  await openTransaction(source, 'open', 'open');
  await atWest.run(`mirror create open ${from} --topics open`);
  await untilMirrored(source, local, 'open');
  const [{ producers }] = await local.admin.producers([{ topic: 'open', partition: 0 }]);
  assert.equal(producers[0].currentTxnStartOffset, 0n);
  assert.deepEqual(await findHanging(local, { topic: 'open', maxTimeoutMs: 60_000 }), []);
  for (const command of ['status', 'doctor']) assert.doesNotMatch(await atWest.run(command), /abort|hanging/i);
});

test('check warns about tiering, dead-letter topics and validation, and reads the registry', async (t) => {
  const registry = await gatewayOf(t, east);
  await post(`${registry}/subjects/checked-value/versions`, { schema: '"string"' });
  await east.createTopics({
    checked: { configs: { 'confluent.value.schema.validation': true } },
    'checked-tier': { configs: { 'remote.storage.enable': true } },
    'checked-retry': { configs: { 'millrace.retry.pauses.ms': 1, 'errors.deadletterqueue.topic.name': 'dlq.other' } },
  });
  const check = `mirror check ${from} --topics checked.*`;
  const printed = await atWest.run(check);
  assert.match(printed, /^warning +topics +Tiered data stays on local disks.*: checked-tier$/m);
  assert.match(printed, /^warning +topics +The dead-letter topic dlq.other is not mirrored.*: checked-retry$/m);
  assert.match(printed, /^warning +topics +Without --schemas, schema validation rejects.*: checked$/m);
  assert.match(printed, /^warning +schemas +The source has the topic _schemas/m);
  const withSchemas = await atWest.run(`${check} --schemas ${registry}`);
  assert.match(withSchemas, /^ok +schemas +The registry has 1 subject: checked-value$/m);
  assert.doesNotMatch(withSchemas, /Without --schemas/);
  assert.match(await atWest.run(`${check} --schemas ${registry}/elsewhere`, 1), /^blocker +schemas +http/m);
});

test('--fence is refused if its DENY would be the first ACL of a topic', async () => {
  await createWithRecords('fenced');
  await atWest.run(`mirror create fenced ${often} --topics fenced`);
  assert.match(await promote('fenced', '--fence', 1), /no ACLs for fenced. With allow.everyone.if.no.acl.found/);
  assert.deepEqual(await describeAcls(source), []);
  await createAcls(source, [acl('allow User:* All Topic fen…')]);
  await until(async () => (await describeAcls(source))!.length === 1);
  await promote('fenced', '--fence');
  assert.deepEqual(await valuesIn(east, 'fenced'), ['a', 'b', 'c']);
  await assert.rejects(east.produce('fenced', ['d']), /authoriz/i);
});

test('a group that is active at the destination keeps its configs, and a promotion reports what it skipped', async () => {
  await createWithRecords('shared');
  await commit('namesake', 'shared', 1);
  await atEast.run('config group namesake --set consumer.session.timeout.ms=50000');
  const member = await ConsumerMember.join(local, { group: 'namesake', memberId: 'here', topics: ['shared'] });
  await atWest.run(`mirror create shared ${often} --topics shared`);
  assert.match(await promote('shared', '--timeout 0s', 1), /offsets of group namesake are not copied/);
  const printed = await promote('shared', '--waive-groups namesake');
  assert.match(printed, /except for:\n +waived groups: namesake/);
  assert.match(
    printed,
    /^Skipped:\n.*offsets of group namesake are not copied.*\n.*configs of group namesake are not/m,
  );
  assert.doesNotMatch(await atWest.run('config group namesake'), /50000/);
  await member.leave();
});

/** Runs a worker until `isDone`, and returns the jobs that it got. Those named `bad` become dead letters. */
async function work(
  broker: Broker,
  topic: string,
  isDone: (jobs: string[]) => boolean | Promise<boolean>,
): Promise<string[]> {
  const jobs: string[] = [];
  await using queue = await openQueue<string>({ brokers: broker.address, topic, group: topic });
  queue.work(async ({ data }) => {
    jobs.push(data);
    if (data === 'bad') throw new UnrecoverableError('bad');
  });
  await until(() => isDone(jobs));
  return jobs;
}

async function jobQueue(topic: string): Promise<void> {
  await east.createTopics({
    [topic]: { partitions: 1, configs: { 'millrace.delayed.delivery': true } },
    [`dlq.${topic}`]: { partitions: 1, configs: { 'errors.deadletterqueue.group.enable': true } },
  });
  await atEast.run(`config group ${topic} --set errors.deadletterqueue.topic.name=dlq.${topic}`);
  await atWest.run(`mirror create ${topic} ${often} --topics ${topic},dlq.${topic} --groups ${topic}`);
}

const startOffsetOf = async (client: typeof local, group: string) =>
  (await shareGroupOffsets(client, group))[0]?.startOffset;

test('a job queue moves with its waiting jobs and its dead letters', async () => {
  await jobQueue('mails');
  await east.produce('mails', ['"done"', '"bad"']);
  await work(east, 'mails', async () => (await startOffsetOf(source, 'mails')) === 2);
  await east.produce('mails', ['"waiting"', '"bad"']);
  await promote('mails');
  assert.deepEqual(await work(west, 'mails', (jobs) => jobs.length >= 2), ['waiting', 'bad']);
  assert.equal((await west.read('dlq.mails', { count: 2 })).length, 2);
});

test('finished jobs that would be redelivered block a promotion, and cause a warning in a failover', async () => {
  await jobQueue('slow');
  await atEast.run('config group slow --set millrace.share.retry.backoff.ms=60000');
  await east.produce('slow', ['"fails"', '"done"']);
  {
    await using queue = await openQueue<string>({ brokers: east.address, topic: 'slow', group: 'slow' });
    queue.work(async ({ data }) => assert.equal(data, 'done'));
    await until(async () => (await shareGroupOffsets(source, 'slow'))[0]?.lag === 1);
  }
  const repeats = /Share group slow would get 1 finished record again/;
  await untilSkipped('slow', repeats);
  assert.match(await promote('slow', '--timeout 0s', 1), repeats);
  assert.match(await atWest.run('mirror failover slow --yes'), repeats);
  assert.deepEqual(await work(west, 'slow', (jobs) => jobs.length >= 2), ['fails', 'done']);
});

test('stored client properties must be given again for a new address', async () => {
  await createWithRecords('moved');
  const [file, declared] = [join(home, 'moved.properties'), join(home, 'moved.yaml')];
  writeFileSync(file, 'client.id=hidden');
  await atWest.run(`mirror create moved ${from} --topics moved --source-config ${file}`);
  const twice = `${east.address},${east.address.replace('127.0.0.1', 'localhost')}`;
  assert.match(
    await atWest.run(`mirror alter moved --from ${twice}`, 1),
    /never sent to a new address. Give them again with --source-config/,
  );
  writeFileSync(declared, `mirrors:\n  moved:\n    from: ${twice}\n    topics: [moved]\n`);
  assert.match(
    await atWest.run(`apply ${declared}`, 1),
    /never sent to a new address. Declare them as its source-config/,
  );
  await atWest.run(`mirror alter moved --from ${twice} --source-config ${file}`);
});

test('delayed jobs and pending retries come due after a promotion', async () => {
  await jobQueue('later');
  const retries = { 'millrace.retry.pauses.ms': 600_000, 'errors.deadletterqueue.topic.name': 'dlq.later' };
  await east.createTopics({ 'later.retry': { partitions: 1, configs: retries } });
  await atWest.run('mirror alter later --topics .*later.*');
  await east.produce('later', [{ value: '"delayed"', headers: { 'millrace.deliver-after': '600000' } }, '"done"']);
  await east.produce('later.retry', ['again']);
  await work(east, 'later', (jobs) => jobs.length === 1);
  await promote('later', '--timeout 10s');
  await west.clock.advance(601_000);
  assert.deepEqual(await work(west, 'later', (jobs) => jobs.includes('delayed')), ['delayed']);
  assert.deepEqual(await valuesIn(west, 'later.retry', { count: 1 }), ['again']);
});

test('dead letters for a mirrored dead-letter topic are held until that topic is promoted', async () => {
  await createWithRecords('dlq.held', { 'errors.deadletterqueue.group.enable': true });
  await atWest.run(`mirror create held ${often} --topics dlq.held`);
  const retries = { 'millrace.retry.pauses.ms': 1, 'errors.deadletterqueue.topic.name': 'dlq.held' };
  await west.createTopics({ held: { partitions: 1 }, 'held.retry': { partitions: 1, configs: retries } });
  await atWest.run('config group held --set errors.deadletterqueue.topic.name=dlq.held');
  await west.produce('held', ['"bad"']);
  await west.produce('held.retry', [{ value: 'spent', headers: { '__dlq.errors.delivery.count': '5' } }]);
  await work(west, 'held', (jobs) => jobs.length === 1);
  await east.produce('dlq.held', ['d']);
  await untilMirrored(source, local, 'dlq.held');
  assert.equal(await startOffsetOf(local, 'held'), 0);
  await promote('held');
  await until(async () => (await startOffsetOf(local, 'held')) === 1);
  assert.equal((await west.read('dlq.held', { count: 6 })).length, 6);
});

test('validation, the registry and the REST proxy work before and after a promotion', async (t) => {
  const theirs = await gatewayOf(t, east);
  await post(`${theirs}/subjects/valid-value/versions`, { schema: '"string"' });
  await east.createTopics({ valid: { partitions: 1, configs: { 'confluent.value.schema.validation': true } } });
  const record = { value_schema: '"string"', records: [{ value: 'text' }] };
  const produce = (url: string) => post(`${url}/topics/valid`, record, 'application/vnd.kafka.avro.v2+json');
  assert.match(await produce(theirs), /^200 .*"offset":0/);
  for (const flags of [`--topics valid --schemas ${theirs}`, '--topics valid,_schemas']) {
    await using site = await startBroker({ logLevel: 'error' });
    const millrace = new InProcessCli(site.address);
    await millrace.run(`mirror create valid ${often} ${flags}`);
    await using gateway = await startGatewayBeside(site.address, new MemoryLogger());
    const ours = `http://127.0.0.1:${gateway.ports[0]}`;
    await site.read('valid', { count: 1 });
    await until(async () => (await fetch(`${ours}/subjects/valid-value/versions/1`)).ok);
    assert.match(await produce(ours), /read-only until the mirror valid is promoted/);
    const register = () => post(`${ours}/subjects/new-value/versions`, { schema: '"int"' });
    if (flags.endsWith('_schemas')) assert.match(await register(), /^[45]\d\d .*read-only/);
    await millrace.run('mirror promote valid --quiet-period 0s');
    assert.match(await produce(ours), /^200 .*"offset":1/);
    assert.match(await register(), /^200 /);
    await assert.rejects(site.produce('valid', ['no schema']), /schema/);
  }
});

test('a full backup has no mirror secrets, and restoring it leaves no read-only topic or open transaction', async (t) => {
  await using site = await startBroker({ logLevel: 'error' });
  await using restored = await startBroker({ logLevel: 'error' });
  await using client = await connect({ bootstrap: site.address });
  await east.createTopics({ saved: { partitions: 3 } });
  await east.produce('saved', [{ value: 'a', partition: 0 }]);
  await commit('savers', 'saved', 1);
  await openTransaction(source, 'saved', 'saved');
  const [file, place] = [join(home, 'saved.properties'), tempDirFor(t)];
  writeFileSync(file, 'client.id=hidden-value');
  const [millrace, atRestored] = [site, restored].map(({ address }) => new InProcessCli(address));
  await millrace.run(`mirror create saved ${often} --topics saved --source-config ${file}`);
  await untilMirrored(source, client, 'saved');
  await until(async () => (await groupOffsets(client, 'savers'))[0]?.offset === 1);
  await millrace.run(`backup create --to ${place}`);
  for (const entry of readdirSync(place, { recursive: true, withFileTypes: true }).filter((each) => each.isFile())) {
    assert.doesNotMatch(
      readFileSync(join(entry.parentPath, entry.name), 'latin1'),
      /hidden-value|millrace\.mirror\.client/,
    );
  }
  assert.match(await atRestored.run(`backup restore --from ${place}`), /restored as a writable topic/);
  assert.match(await atRestored.run('mirror status'), /has no mirror/);
  await restored.produce('saved', [{ value: 'b', partition: 0 }]);
  assert.deepEqual(await valuesIn(restored, 'saved', { committed: true }), ['a', 'b']);
  // The restored topic lacks the source's later records, so a new mirror must not treat it as promoted.
  await atRestored.run(`mirror create saved ${often} --topics saved`, 1);
  assert.match(
    await atRestored.run('mirror promote saved --quiet-period 0s', 1),
    /this cluster has a topic of that name/,
  );
});

test('a chain of mirrors copies records and offsets, even after the middle cluster is promoted', async () => {
  await using north = await startBroker({ logLevel: 'error' });
  await using client = await connect({ bootstrap: north.address });
  const atNorth = new InProcessCli(north.address);
  await createWithRecords('chain');
  await commit('links', 'chain', 2);
  await atWest.run(`mirror create chain ${often} --topics chain`);
  await atNorth.run(`mirror create chain --from ${west.address} --topics chain --refresh-interval 100ms`);
  await untilMirrored(source, client, 'chain');
  await until(async () => (await groupOffsets(client, 'links'))[0]?.offset === 2);
  await promote('chain');
  await west.produce('chain', ['d']);
  await atNorth.run('mirror promote chain --quiet-period 0s');
  await north.produce('chain', ['e']);
  assert.deepEqual(await valuesIn(north, 'chain'), ['a', 'b', 'c', 'd', 'e']);
});

test('two mirrors may select the same topic only if they have the same source', async () => {
  await using north = await startBroker({ topics: ['lap-both'], logLevel: 'error' });
  for (const topic of ['lap-both', 'lap-one', 'lap-two']) await createWithRecords(topic);
  const names = ['one', 'two'];
  await Promise.all(names.map((name) => atWest.run(`mirror create ${name} ${often} --topics lap-both,lap-${name}`)));
  await atWest.run(`mirror create north --from ${north.address} --topics lap-both`, 1);
  assert.match(await promote('north', '', 1), /copies another topic of that name/);
  await Promise.all(names.map((name) => promote(name)));
  for (const topic of ['lap-both', 'lap-one', 'lap-two']) {
    await west.produce(topic, ['d']);
    assert.deepEqual(await valuesIn(west, topic), ['a', 'b', 'c', 'd']);
  }
});

test('a concurrent promotion and failover both succeed', async () => {
  for (let round = 0; round < 5; round++) {
    const name = `race${round}`;
    await createWithRecords(name);
    await atWest.run(`mirror create ${name} ${often} --topics ${name}`);
    await untilMirrored(source, local, name);
    await Promise.all([promote(name), atWest.run(`mirror failover ${name} --yes`)]);
    await west.produce(name, ['d']);
    assert.deepEqual(await valuesIn(west, name), ['a', 'b', 'c', 'd']);
  }
});

test('mirroring at a quarter of the throttle rate takes more than twice as long', async (t) => {
  const timeOf = async (name: string, throttle: string): Promise<number> => {
    await east.createTopics({ [name]: { partitions: 1 } });
    await atWest.run(`mirror create ${name} ${from} --topics ${name} --throttle ${throttle}`);
    await atWest.run(`mirror pause ${name}`);
    for (let count = 0; count < 160; count++) await east.produce(name, ['x'.repeat(100_000)]);
    const startMs = performance.now();
    await atWest.run(`mirror resume ${name}`);
    await until(
      async () => (await local.admin.offsets([{ topic: name, partition: 0, at: 'latest' }]))[0].offset === 160,
    );
    return performance.now() - startMs;
  };
  const [fastMs, slowMs] = [await timeOf('fast', '4MB'), await timeOf('slower', '1MB')];
  t.diagnostic(`16 MB took ${Math.round(fastMs)} ms at 4MB, and ${Math.round(slowMs)} ms at 1MB`);
  assert.ok(slowMs > 2 * fastMs);
});
