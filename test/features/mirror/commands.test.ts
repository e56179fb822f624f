/** `millrace mirror`, and mirrors in `apply`, `export`, `status` and `doctor`. Each test has its own topics. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { startBroker, startCluster } from '#features/embed/index.ts';
import { setMirrorState } from '#features/mirror/admin/definitions.ts';
import { type MirrorStatus, readMirrorStatus } from '#features/mirror/admin/status.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { openTransaction } from '../../support/clients/open-transactions.ts';
import { freePorts } from '../../support/nodes/free-port.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import { acl } from '../../support/samples/acl-text.ts';

const [source, target] = await Promise.all([startBroker(), startCluster({ nodes: 3, logLevel: 'error' })]);
const [theirs, own] = [await connect({ bootstrap: source.address }), await connect({ bootstrap: target.address })];
after(async () => {
  await Promise.all([theirs.close(), own.close()]);
  await Promise.all([source.stop(), target.stop()]);
});
const millrace = new InProcessCli(target.nodes[0]!.address);
const home = makeTempDir('millrace-mirror-');

/** Mirrors a single topic of the same name, with three partitions and three records in partition 0. */
async function mirrored(name: string, flags = ''): Promise<void> {
  await source.createTopics({ [name]: { partitions: 3 } });
  await write(name, ['a', 'b', 'c']);
  await millrace.run(`mirror create ${name} --from ${source.address} --topics ${name} ${flags}`);
  await target.read(name, { count: 3 });
}

const write = (topic: string, values: readonly string[]) =>
  source.produce(
    topic,
    values.map((value) => ({ value, partition: 0 })),
  );
const valuesOf = async (topic: string, count?: number) =>
  (await target.read(topic, count === undefined ? {} : { count })).map(({ offset, value }) => `${offset} ${value}`);
const untilStatus = (name: string, isSo: (status: MirrorStatus) => boolean) =>
  until(async () => isSo(await readMirrorStatus(own, name)));

async function jsonOf(line: string, input = '') {
  const words = [...line.split(' '), '--server', target.address, '--format', 'json'];
  const { stdout, stderr } = await runOurs(run, words, input);
  assert.notEqual(stdout, '', stderr);
  return JSON.parse(stdout);
}

test('invalid commands report the cause and store nothing', async () => {
  const create = `mirror create x --from ${source.address}`;
  const [unused] = await freePorts(1);
  writeFileSync(join(home, 'bad.properties'), 'security.protocol=SASL');
  const errors: Record<string, RegExp> = {
    'mirror status nobody': /There is no mirror nobody/,
    'mirror promote nobody': /There is no mirror nobody/,
    'mirror pause a/b': /A name has at most 64/,
    'mirror alter x': /Specify an option to change/,
    'mirror alter x --schemas http://user:secret@127.0.0.1:1': /belong in source-config/,
    'export --registry http://user:secret@127.0.0.1:1': /must not contain credentials.*MILLRACE_REGISTRY/,
    [`${create} --topics '*'`]: /not a regular expression.*Write \.\*/,
    [`${create} --topics ''`]: /--topics needs a pattern/,
    [`${create} --topics x --refresh-interval 5ms`]: /less than 100ms/,
    [`${create} --topics x --schemas registry`]: /must be a URL/,
    [`${create} --topics x --source-config ${home}/missing`]: /Cannot read .*missing/,
    [`${create} --topics x --source-config ${home}/bad.properties`]: /bad\.properties: security\.protocol=SASL/,
    [`mirror create x --from 127.0.0.1:${unused} --topics x`]: /Cannot connect to the source/,
    [`mirror create x --from ${target.address} --topics x`]: /cannot mirror itself/,
  };
  for (const [line, error] of Object.entries(errors)) assert.match(await millrace.run(line, 1), error);
  assert.deepEqual(await jsonOf('mirror status'), []);
});

test('a mirror can be altered, paused and resumed, even by concurrent commands', async () => {
  await mirrored('life');
  assert.match(await millrace.run(`mirror create life --from ${source.address} --topics x`, 1), /already exists/);
  await Promise.all(
    ['--throttle 1MB', '--groups a,b{1,2}', '--replication-factor 2'].map((flag) =>
      millrace.run(`mirror alter life ${flag}`),
    ),
  );
  const { definition } = await jsonOf('mirror status life');
  assert.deepEqual(
    [definition.version, definition.throttledRate, definition.groupsInclude, definition.replicationFactor],
    [4, 1_000_000, ['a', 'b{1,2}'], 2],
  );
  assert.equal((await jsonOf('mirror alter life --no-throttle')).definition.throttledRate, null);

  await Promise.all([millrace.run('mirror pause life'), millrace.run('mirror pause life')]);
  await write('life', ['d']);
  assert.match(await millrace.run('mirror status life'), /^life +PAUSED +3 +unknown +unknown$/m);
  assert.match(await millrace.run('mirror promote life', 1), /waiting cannot help.\n.*paused/);
  assert.equal((await valuesOf('life')).length, 3);
  await millrace.run('mirror resume life');
  assert.equal((await valuesOf('life', 4))[3], '3 d');

  assert.match(await millrace.run('mirror delete life', 1), /has read-only topics \(life\)/);
  assert.match(await millrace.run('mirror delete life --delete-topics', 1), /Nothing was changed/);
  assert.deepEqual(await jsonOf('mirror delete life --delete-topics', 'y\n'), {
    name: 'life',
    deletedTopics: ['life'],
  });
  assert.match(await millrace.run('mirror status life', 1), /no mirror life/);
});

test('mirror create reports a failing schema sync without revealing credentials', async () => {
  const [port] = await freePorts(1);
  const file = join(home, 'registry.properties');
  writeFileSync(file, 'schema.registry.basic.auth.user.info=user:hidden');
  const flags = `--from ${source.address} --topics nothing --schemas http://127.0.0.1:${port} --source-config ${file}`;
  const printed = await millrace.run(`mirror create broken ${flags}`, 1);
  assert.match(printed, /cannot sync schemas.*\n.*\nMirror broken is stored, but has errors/);
  const shown = [await millrace.run('mirror status broken --format json', 1), await millrace.run('export')];
  assert.doesNotMatch([printed, ...shown].join(), /user:hidden/);
  await millrace.run('mirror alter broken --no-schemas');
  await millrace.run('mirror delete broken');
});

test('a single --command-config applies to the source if the destination needs none', async () => {
  const file = join(home, 'source.properties');
  writeFileSync(file, 'security.protocol=SSL');
  const printed = await millrace.run(`mirror check --from ${source.address} --topics x --command-config ${file}`, 1);
  assert.match(printed, /source\.properties is for the source\nCannot connect to the source/);
});

test('mirror check reports topic name conflicts and a source without an authorizer', async () => {
  await Promise.all([source.createTopics(['both', 'large']), target.createTopics(['both'])]);
  await source.produce('large', Array(4).fill('x'.repeat(500_000)));
  const printed = await millrace.run(`mirror check --from ${source.address} --topics both,large,typo --acls`, 1);
  assert.match(printed, /^blocker +topics +Not mirrored, because this cluster has a topic of that name.*: both$/m);
  assert.match(printed, /^warning +topics +Patterns that select no topic: typo$/m);
  assert.match(printed, /^warning +acls +The source has no authorizer/m);
  assert.match(printed, /^warning +destination +.*fewer replicas than the default of 3: both, large$/m);
  assert.match(printed, /^ok +size +The topics have 2 MB, and need 2 MB here/m);
  assert.match(printed, /^ok +size +The first copy takes about .*short sample/m);
  assert.equal(await own.admin.findTopic('large'), null);
  await source.createTopics(['a'.repeat(200)]);
  const slow = `mirror check --from ${source.address} --topics '(a*)*\\1b'`;
  assert.match(await millrace.run(slow, 1), /A pattern takes too long/);
});

test('mirror recover shows the data loss before it skips offsets or recopies a topic', async () => {
  await source.createTopics(['gap-recreated']);
  await mirrored('gap', '--topics gap-recreated --refresh-interval 200ms');
  await millrace.run('mirror pause gap');
  await write('gap', ['d', 'e', 'f']);
  await theirs.admin.deleteRecords([{ topic: 'gap', partition: 0, offset: 5 }]);
  await theirs.admin.deleteTopic('gap-recreated');
  await source.createTopics(['gap-recreated']);
  await write('gap-recreated', ['new']);
  await millrace.run('mirror resume gap');
  await untilStatus('gap', ({ topics }) => topics.every(({ failed }) => failed > 0));
  assert.match(await millrace.run('mirror status', 1), /^gap +FAILED \(1\) +3 +unknown/m);
  for (const command of ['status', 'doctor']) {
    assert.match(await millrace.run(command), /1 failed partition \(overtaken\): gap-0.*\n.*mirror recover gap/);
  }
  assert.match(await millrace.run('mirror promote gap', 1), /waiting cannot help.\n +gap-0 has failed/);
  assert.match(
    await millrace.run('mirror recover gap', 1),
    /ends at offset 3, and continues at 5.*Nothing was changed/s,
  );
  assert.deepEqual(await valuesOf('gap'), ['0 a', '1 b', '2 c']);

  const { partitions } = await jsonOf('mirror recover gap --topics gap --yes');
  assert.deepEqual([partitions.length, partitions[0].action, partitions[0].isRecovered], [1, 'skip', true]);
  assert.deepEqual(await valuesOf('gap', 1), ['5 f']);
  assert.match(await millrace.run('mirror recover gap --yes'), /Deletes topic gap-recreated .*\nRecovered 1 partition/);
  await untilStatus('gap', ({ state, topics }) => state === 'MIRRORING' && topics.length === 2);
  assert.deepEqual(await valuesOf('gap-recreated', 1), ['0 new']);
  assert.match(await millrace.run('mirror recover gap'), /No partition has failed/);
  await millrace.run('mirror delete gap --delete-topics --yes');
});

test('a promotion that times out or is interrupted leaves the mirror running', async () => {
  await mirrored('busy');
  await openTransaction(theirs, 'busy', 'busy');
  assert.match(
    await millrace.run('mirror promote busy --timeout 0s --quiet-period 0s', 1),
    /not promoted.*\n.*transaction/is,
  );
  const launcher = join(import.meta.dirname, '../../../bin/millrace.js');
  const child = spawn(process.execPath, [launcher, 'mirror', 'promote', 'busy', '--server', target.address]);
  let printed = '';
  child.stderr.on('data', (text) => (printed += text));
  await until(() => printed.includes('waiting: '));
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [1, null]);
  assert.match(printed, /was not promoted, and is unchanged: the command was interrupted/);
  assert.equal((await readMirrorStatus(own, 'busy')).definition.version, 1);
});

test('status reports a stopped mirror with read-only topics, and promote completes the cutover', async () => {
  await until(async () => (await valuesOf('busy')).length === 4);
  await setMirrorState(own, 'busy', 'STOPPED');
  assert.match(await millrace.run('mirror status busy', 1), /still read-only: busy.\n.*mirror promote busy/);
  assert.match(await millrace.run('mirror resume busy', 1), /has stopped permanently/);
  const { opened, aborted } = await jsonOf('mirror promote busy');
  assert.deepEqual([opened, aborted.length, aborted[0].firstOffset], [['busy'], 1, 3]);
  await target.produce('busy', ['written here']);
  await millrace.run('mirror delete busy');
});

test('a cutover does not start if the user is not authorized to finish it', async () => {
  const properties = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
  };
  await using secured = await startBroker({ properties, logLevel: 'error' });
  await using client = await connect({ bootstrap: secured.address });
  const limited = new InProcessCli(secured.address);
  await source.createTopics(['rights']);
  await limited.run(`mirror create rights --from ${source.address} --topics rights`);
  const untilDenied = (isDenied: boolean) =>
    until(
      async () => (await describeAcls(client))!.some((acl) => acl.permissionType === aclPermission.deny) === isDenied,
    );
  for (const [resourceType, resourceName, operation, error] of [
    [aclResource.Topic, 'rights', aclOperation.AlterConfigs, /needs DescribeConfigs and AlterConfigs on rights/],
    [aclResource.Topic, 'rights', aclOperation.DescribeConfigs, /needs DescribeConfigs and AlterConfigs on rights/],
    [aclResource.Cluster, 'kafka-cluster', aclOperation.AlterConfigs, /needs AlterConfigs on the cluster/],
  ] as const) {
    const rule = { resourceType, resourceName, patternType: aclPattern.literal, principal: 'User:*', host: '*' };
    const denial = { ...rule, operation, permissionType: aclPermission.deny };
    await createAcls(client, [{ ...rule, operation: aclOperation.All, permissionType: aclPermission.allow }, denial]);
    await untilDenied(true);
    assert.match(await limited.run('mirror failover rights --yes', 1), error);
    await deleteAcls(client, [denial]);
    await untilDenied(false);
  }
  await createAcls(client, [acl('deny User:* Delete Topic rights')]);
  await untilDenied(true);
  assert.match(
    await limited.run('mirror delete rights --delete-topics --yes', 1),
    /Nothing was changed.*Delete on rights/,
  );
  assert.equal((await readMirrorStatus(client, 'rights')).definition.state, 'MIRRORING');
});

test('two concurrent promotions both succeed', async () => {
  await mirrored('twice');
  await Promise.all([1, 2].map(() => millrace.run('mirror promote twice --quiet-period 100ms')));
  await target.produce('twice', ['written here']);
  await millrace.run('mirror delete twice');
});

test('apply creates, changes and prunes a mirror, and leaves its topics alone', async () => {
  await source.createTopics(['declared']);
  const file = join(home, 'cluster.yaml');
  const apply = (text: string, flags = '', status = 0) => {
    writeFileSync(file, text);
    return millrace.run(`apply ${file} ${flags}`, status);
  };
  process.env.MIRROR_PROPERTIES = 'client.id=hidden-value';
  const mirror = `mirrors:\n  declared:\n    from: ${source.address}\n    topics: [declared]\n`;
  const secret = `${mirror}    source-config: {env: MIRROR_PROPERTIES}\n`;
  assert.match(await apply(`${mirror}    throttle: fast\n`, '', 1), /cluster\.yaml:5: throttle is invalid/);
  assert.match(await apply(`${mirror}    schemas: http://a:b@registry\n`, '', 1), /belong in source-config/);
  assert.match(await apply(`${mirror}topics: {declared: {}}\n`, '', 1), /topics that the files also create: declared/);
  assert.match(await apply(secret), /^\+ mirror declared$/m);
  assert.match(await apply(`${secret}    throttle: 1MB\n`), /throttle: \(default\) -> 1000000/);
  assert.match(await apply(`${secret}    throttle: 1MB\n`, '--set-secrets'), /source-config: \(secret\)/);

  const exported = await jsonOf('export');
  assert.deepEqual(exported.mirrors, { declared: { from: source.address, topics: ['declared'], throttle: 1_000_000 } });
  assert.doesNotMatch(JSON.stringify(exported), /millrace\.mirror|hidden-value/);
  assert.deepEqual([exported.topics.declared, exported.topics.twice.partitions], [undefined, 3]);
  assert.match(await apply(JSON.stringify(exported), '--prune --yes'), /The cluster is as declared/);
  const kept = await apply(JSON.stringify({ ...exported, mirrors: {} }), '--prune --yes');
  assert.match(kept, /topics of mirrors stay \(declared\).*mirror declared stays.*as declared/s);

  await millrace.run('mirror failover declared --yes');
  assert.match(await apply(JSON.stringify(exported), '--prune --yes'), /mirror declared has stopped.*as declared/s);
  assert.match(await apply('mirrors: {}', '--prune --yes'), /^- mirror declared$/m);
  assert.deepEqual(await jsonOf('mirror status'), []);
});

test('a partition without a leader keeps only its own topic read-only', async () => {
  await source.createTopics(['part-replicated']);
  await mirrored('part', '--replication-factor 1');
  await millrace.run('mirror alter part --topics part.* --replication-factor 3');
  await target.nodes[2]!.stop();
  for (const node of [1, 2]) {
    await until(async () => (await own.call(apiKey.Metadata, { topics: [] }, { node })).brokers.length === 2);
  }
  assert.match(await millrace.run('mirror status part', 1), /lag unknown.*^part +UNKNOWN \(1\).*without a leader/ms);
  const printed = await millrace.run('mirror failover part --yes --timeout 3s', 1);
  assert.match(
    printed,
    /Made 1 topic writable.*\npart is still read-only: .*LEADER_NOT_AVAILABLE.*\n.*Run the command again/,
  );
  await target.produce('part-replicated', ['written here']);
  await target.nodes[2]!.start();
  assert.deepEqual((await jsonOf('mirror failover part')).opened, ['part']);
  await target.produce('part', ['written here']);
});
