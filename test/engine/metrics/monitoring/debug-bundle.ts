import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { run } from '#cli/millrace/main.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { freePort } from '../../../support/nodes/free-port.ts';
import { runCommand } from '../../../support/nodes/run-command.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { client, cluster, createTopic, millrace, secrets } from './cluster.ts';

/** Makes a bundle, and unpacks it with the system's tar. */
async function bundle(t: TestContext, ...words: readonly string[]): Promise<Map<string, string>> {
  const home = tempDirFor(t);
  const out = join(home, 'bundle.tar.gz');
  const made = await millrace('debug', 'bundle', '--out', out, ...words);
  assert.equal(made.code, 0, made.stderr);
  assert.equal(statSync(out).mode & 0o777, 0o600);
  const unpacked = await runCommand('tar', ['-xzf', out, '-C', home]);
  assert.deepEqual([unpacked.code, unpacked.stderr], [0, '']);
  const cwd = join(home, 'millrace-debug');
  return new Map(globSync('**/*.*', { cwd }).map((name) => [name, readFileSync(join(cwd, name), 'utf8')]));
}

test('a debug bundle describes the cluster, and contains no record data or secrets', async (t) => {
  const [topic, groupId] = ['private', 'readers'];
  const data = {
    key: 'key-of-a-record',
    value: 'value-of-a-record',
    header: 'header-of-a-record',
    note: 'note-of-an-offset',
  };
  const [salted, inUrl] = ['salted-password-of-alice-32-long', 'password-in-a-url'];
  await createTopic(topic, [[1]], { 'retention.ms': '123456789' });
  await using producer = client.producer();
  await producer.send({ topic, key: data.key, value: data.value, headers: [{ key: data.header, value: data.header }] });
  const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: data.note }];
  const commit = { groupId, generationIdOrMemberEpoch: -1, topics: [{ name: topic, partitions }] };
  await client.call(apiKey.OffsetCommit, commit, { coordinatorOf: { group: groupId }, newestVersion: 9 });
  const upsertions = [
    { name: 'alice', mechanism: 1, iterations: 4096, salt: Buffer.from(salted), saltedPassword: Buffer.from(salted) },
  ];
  assert.equal((await client.call(apiKey.AlterUserScramCredentials, { upsertions })).results[0].errorCode, 0);
  const node = cluster.node(1);
  const log = join(tempDirFor(t), 'kafkaServer.out');
  const careless = [
    `a plug-in printed ${secrets.custom} and ${secrets.password}`,
    `https://me:${inUrl}@example.com/keys`,
  ];
  writeFileSync(log, [...node.running.lines, ...careless].join('\n'));
  const segment = join(node.directory, `${topic}-0/00000000000000000000.log`);
  assert.ok(readFileSync(segment).includes(data.value));

  const files = await bundle(t, '--config', node.file, '--log', log, '--log', segment);

  const ofBroker = [
    'config.json',
    'health.json',
    'load.json',
    'log-dirs.json',
    'metrics.txt',
    'transactions.json',
    'versions.json',
  ];
  assert.deepEqual([...files.keys()].sort(), [
    ...[1, 2, 3].flatMap((id) => ofBroker.map((name) => `broker-${id}/${name}`)),
    ...['cluster.json', 'config-1/files-1.txt', 'config-1/properties.json', 'groups.json', 'log-1.txt', 'machine.json'],
    ...['missing.txt', 'quorum.json', 'quotas.json', 'reassignments.json', 'topics.json'],
  ]);
  const json = Object.fromEntries(
    [...files].filter(([name]) => name.endsWith('.json')).map(([name, text]) => [name, JSON.parse(text)]),
  );
  assert.deepEqual(json['topics.json'].find(({ name }: { name: string }) => name === topic).configs, {
    'retention.ms': '123456789',
  });
  assert.equal(
    json['groups.json'].find((group: { groupId: string }) => group.groupId === groupId).committed[0].offset,
    1,
  );
  assert.equal(json['broker-2/config.json']['ssl.key.password'], '[hidden]');
  assert.equal(json['broker-3/health.json'].nodeId, 3);
  assert.equal(json['config-1/properties.json']['node.id'], '1');
  assert.ok(files.get('config-1/files-1.txt')!.includes(`${segment} ${statSync(segment).size} `));
  assert.match(files.get('log-1.txt')!, /metrics on http:.*a plug-in printed \[hidden\] and \[hidden\]/s);
  assert.match(files.get('missing.txt')!, /^log-2\.txt: .* is not a text file, and may contain records\n$/);
  for (const text of [...Object.values(data), ...Object.values(secrets), salted, inUrl]) {
    const forms = [text, Buffer.from(text).toString('base64').slice(0, 12), Buffer.from(text).toString('hex')];
    for (const [name, content] of files)
      assert.ok(!forms.some((form) => content.includes(form)), `${name} has ${text}`);
  }
});

test('without a cluster, a bundle contains local information and lists what is missing', async (t) => {
  const files = await bundle(
    t,
    '--server',
    `127.0.0.1:${await freePort()}`,
    '--wait',
    '0',
    '--config',
    cluster.node(2).file,
  );
  assert.deepEqual([...files.keys()].sort(), [
    'config-1/files-1.txt',
    'config-1/properties.json',
    'machine.json',
    'missing.txt',
  ]);
  assert.match(files.get('missing.txt')!, /^the cluster: /);
});

test('a bundle overwrites no file, and leaves none after an error', async (t) => {
  const out = join(tempDirFor(t), 'bundle.tar.gz');
  assert.equal((await millrace('debug', 'bundle', '--out', out, '--command-config', `${out}.absent`)).code, 1);
  assert.ok(!existsSync(out));
  writeFileSync(out, 'mine');
  assert.match((await millrace('debug', 'bundle', '--out', out)).stderr, /Cannot create .*EEXIST/);
  assert.equal(readFileSync(out, 'utf8'), 'mine');
});

test('a bundle can go to standard output, for a read-only container', async () => {
  const chunks: Buffer[] = [];
  const stdout = new PassThrough().on('data', (chunk: Buffer) => chunks.push(chunk));
  const streams = { stdin: Readable.from([]), stdout, stderr: new PassThrough().resume() };
  assert.equal(await run(['debug', 'bundle', '--out', '-', '--server', cluster.bootstrap(1)], streams), 0);
  await finished(stdout.end());
  assert.match(gunzipSync(Buffer.concat(chunks)).toString(), /millrace-debug\/cluster\.json/);
});
