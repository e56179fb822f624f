/** Applications with only what `app add` gives them, on a node from `millrace init`. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { run as tokenTool } from '#cli/kafka/kafka-delegation-tokens.ts';
import { UnrecoverableError } from '#features/embed/queue.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { freePort } from '../../support/nodes/free-port.ts';
import { until } from '../../support/nodes/until.ts';
import { AppFolder, LoopbackCluster } from './loopback-cluster.ts';

const cluster = await LoopbackCluster.start({ after }, ['127.0.0.1'], '--override delegation.token.secret.key=secret');
const millrace = cluster.millrace.bind(cluster);
for (const topic of ['orders', 'salaries']) await millrace(`topic create ${topic}`);

async function add(name: string, flags: string): Promise<AppFolder> {
  await millrace(`app add ${name} ${flags}`);
  return new AppFolder(name);
}

function apply(state: object, flags = '') {
  writeFileSync('state.json', JSON.stringify(state));
  return millrace(`apply state.json ${flags}`);
}

async function listed(name: string) {
  return JSON.parse((await millrace('app list --format json')).stdout).find(
    ({ user }: { user: string }) => user === name,
  );
}

test('every job of a queue ends as done or as a dead letter, without a warning', async (t) => {
  assert.match((await millrace('app add mailer --queue mails', 1)).stderr, /Create the queue first/);
  assert.equal(await listed('mailer'), undefined);
  await millrace('topic create mails --config millrace.delayed.delivery=true');
  await millrace('config group mailer --set share.delivery.count.limit=2');
  const warnings = t.mock.method(process, 'emitWarning', () => {});
  await using adding = await (await add('web', '--enqueue mails')).queue<string>('mails', 'web');
  for (const job of ['early', 'rejected', 'failing']) await adding.add(job);
  await adding.add('delayed', { delayMs: 1 });
  await using working = await (await add('mailer', '--queue mails')).queue<string>('mails', 'mailer');
  await millrace('app add mailer --queue mails');
  const attempts: string[] = [];
  const handle = ({ data }: { data: string }): void => {
    attempts.push(data);
    if (data === 'rejected') throw new UnrecoverableError('no such address');
    if (data === 'failing') throw new Error('the mailbox is full');
  };
  await working.work(handle, { onFailed() {} }).ready;
  await until(() => attempts.length >= 5);
  await until(async () => (await millrace('consume dlq.mailer')).stdout === '"rejected"\n"failing"\n');
  assert.deepEqual(attempts.sort(), ['delayed', 'early', 'failing', 'failing', 'rejected']);
  assert.deepEqual(
    warnings.mock.calls.map((call) => call.arguments[0]),
    [],
  );
  assert.match((await millrace('config group mailer')).stdout, /retry\.backoff\.ms +1000/);
  for (const line of ['produce mails', 'produce dlq.mailer', 'config group mailer --set share.delivery.count.limit=3'])
    assert.match((await millrace(`${line} --command-config mailer/java.properties`, 1, 'x\n')).stderr, /authoriz/i);
});

test('schemas follow the ACLs of their topics, from the first one on', async () => {
  const shop = await add('shop', '--produce orders --produce com.example.Money');
  const payroll = await add('payroll', '--produce salaries --consume orders');
  const statusOf = async (app: AppFolder, line: string, body?: object) => (await app.http(line, body)).status;
  const schema = { schema: '"string"' };
  assert.equal(await statusOf(payroll, 'POST /subjects/orders-value/versions', schema), 403);
  for (const subject of ['orders-value', 'com.example.Money'])
    assert.equal(await statusOf(shop, `POST /subjects/${subject}/versions`, schema), 200);
  assert.equal(await statusOf(payroll, 'POST /subjects/salaries-value/versions', { schema: '"long"' }), 200);
  assert.equal(await statusOf(payroll, 'GET /schemas/ids/1'), 200);
  assert.equal((await shop.http('GET /subjects')).body, '["com.example.Money","orders-value"]');
  for (const line of ['GET /schemas/ids/2', 'DELETE /subjects/salaries-value', 'DELETE /config'])
    assert.equal(await statusOf(shop, line), 403, line);
  await apply({ acls: [{ principal: 'User:shop', topic: '_schemas', operations: ['Read', 'AlterConfigs'] }] });
  assert.equal(await statusOf(shop, 'GET /schemas/ids/2'), 200);
  assert.equal(await statusOf(shop, 'PUT /config', { compatibility: 'FULL' }), 200);
});

test('a removed application leaves nothing to the next one of its name', async () => {
  await add('old', "--consume 'sal*'");
  await add('older', '--consume orders');
  await apply({ quotas: [{ user: 'old', 'client-id': 'one', producer_byte_rate: 1000 }] });
  await millrace('app remove old --dry-run');
  assert.match((await millrace('app list')).stdout, /^old +SCRAM-SHA-512 +topic sal\* +Describe,Read$/m);
  assert.match((await millrace('app remove old')).stdout, /^- user old.*^- acl .*^- quota /ms);
  assert.equal(await listed('old'), undefined);
  assert.equal((await listed('older')).acls.length, 2);
  assert.equal((await millrace('export --only quotas')).stdout, 'quotas: []\n');
  // A later address that is down does not hide the reason.
  const servers = `--server ${process.env.MILLRACE_SERVER},127.0.0.1:${await freePort()} --wait 0`;
  assert.match(
    (await millrace(`topic list ${servers} --command-config old/java.properties`, 1)).stderr,
    /authenticat/i,
  );
  assert.match((await millrace('app remove old', 1)).stderr, /has no password, ACL or quota/);
  assert.match((await millrace('app remove admin', 1)).stderr, /not an application's user/);
  for (const line of ['app list', 'app remove older'])
    assert.match((await millrace(`${line} --command-config older/java.properties`, 1)).stderr, /authoriz/i);
});

test('ACLs without a user are listed, and a new user is told that it inherits them', async () => {
  await apply({ acls: [{ principal: 'User:moved', topic: 'orders', operations: 'Write' }] });
  assert.deepEqual((await listed('moved')).mechanisms, []);
  assert.match((await millrace('app add moved')).stderr, /inherits these ACLs: User:moved may Write topic orders/);
  await millrace('produce orders --command-config moved/java.properties', 0, 'x\n');
});

test('of simultaneous commands for one name, one writes settings, which work', async () => {
  const folders = ['first', 'second', 'third'];
  await Promise.all(folders.map((folder) => millrace(`app add twin --produce orders --out ${folder}`)));
  const written = folders.filter((folder) => existsSync(folder));
  assert.equal(written.length, 1);
  await (await new AppFolder(written[0]!).connect()).close();
});

test("a prefix that reaches another application's resources is pointed out", async () => {
  await millrace('topic create sales-archive');
  await add('europe', '--streams sales-eu');
  const { stderr } = await millrace('app add sales --streams sales');
  assert.match(stderr, /deleting sales-archive.*the prefix sales- is shared: User:europe/s);
});

test('apply warns of what weakens the cluster or cannot be used, and export selects sections', async () => {
  writeFileSync('password', 'secret');
  const user = (mechanism: string) => ({ password: { file: 'password' }, mechanisms: [mechanism] });
  await apply({ topics: { strict: { configs: { 'min.insync.replicas': 2 } } } });
  const state = {
    brokers: { '<default>': { configs: { 'log.retention.ms': 1000, 'unclean.leader.election.enable': true } } },
    topics: {
      fine: {},
      thin: { replication: 1, configs: { 'min.insync.replicas': 2 } },
      orders: { configs: { 'millrace.write.caching': true } },
      strict: { configs: { 'min.insync.replicas': 1 } },
    },
    groups: { workers: { configs: { 'errors.deadletterqueue.topic.name': 'dlq.missing' } } },
    users: { fine: user('SCRAM-SHA-512'), locked: user('SCRAM-SHA-256'), admin: user('SCRAM-SHA-512') },
    acls: [
      { principal: 'User:fine', topic: 'orders', operations: 'Read' },
      { principal: 'User:mirror', cluster: true, operations: ['Alter', 'Describe'] },
      { principal: 'User:mirror', topic: '*', operations: 'Read' },
      { principal: 'User:*', topic: 'orders', operations: 'Write', permission: 'deny' },
    ],
  };
  const warnings = (await apply(state, '--dry-run')).stderr.match(/(?<=^warning: )[^,\n]*/gm);
  assert.deepEqual(warnings, [
    'log.retention.ms of all brokers becomes 1000 instead of 604800000',
    'unclean.leader.election.enable of all brokers becomes true instead of false',
    'topic thin gets a replication factor of 1',
    'millrace.write.caching of topic orders becomes true instead of false',
    'min.insync.replicas of topic strict becomes 1 instead of 2',
    'the dead-letter topic dlq.missing of group workers is missing or hidden',
    'user locked cannot authenticate with SCRAM-SHA-256',
    'user admin is a super user',
    'User:mirror may Alter cluster kafka-cluster: this gives control of the cluster',
    'User:mirror may Read topic *: this includes those of all other applications',
    'User:* must not Write topic orders: this locks out everybody but super users',
  ]);
  const { stdout } = await millrace('export --only users,topics --only quotas --format json');
  assert.deepEqual(Object.keys(JSON.parse(stdout)), ['topics', 'quotas', 'users']);
  assert.match((await millrace('export --only topic', 1)).stderr, /no section "topic"\. Choose from brokers, topics/);
});

test("a removed application's delegation tokens end, and those of others stay", async () => {
  const tokens = (words: string) =>
    runOurs(tokenTool, ['--bootstrap-server', process.env.MILLRACE_SERVER!, ...words.split(' ')]);
  const create = async (user: string, renewer: string) => {
    await add(user, '--consume orders');
    const flags = `--max-life-time-period -1 --renewer-principal User:${renewer}`;
    const { stdout } = await tokens(`--create ${flags} --command-config ${user}/java.properties`);
    const [id, hmac] = stdout.trim().split('\n').at(-1)!.split(/\s+/);
    const login = `username="${id}" password="${hmac}" tokenauth="true"`;
    const settings = readFileSync(`${user}/java.properties`, 'utf8');
    writeFileSync(`${user}.properties`, settings.replace(/username="[^"]*" password="[^"]*"/, login));
    await until(async () => (await attempt(user)).code === 0, `the token of ${user} is accepted`);
    return { id, hmac };
  };
  const attempt = (user: string) => cluster.attempt(`topic list --wait 0 --command-config ${user}.properties`);
  const [leaving, staying] = [await create('leaving', 'nobody'), await create('staying', 'leaving')];
  const expire = `--expire --hmac ${leaving.hmac} --expiry-time-period`;
  // An administrator cannot prolong a token, and other users cannot end it.
  for (const words of [`${expire} 999999`, `${expire} -1 --command-config staying/java.properties`])
    assert.match((await tokens(words)).stderr, /OwnerMismatch/);
  assert.ok((await millrace('app remove leaving')).stdout.includes(`- token ${leaving.id}`));
  assert.match((await attempt('leaving')).stderr, /authenticat/i);
  assert.equal((await attempt('staying')).code, 0);
  // Without --command-config, the tool uses env.sh.
  assert.ok((await tokens('--describe')).stdout.includes(staying.id));
});
