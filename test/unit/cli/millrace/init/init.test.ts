import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readBrokerConfig, readPropertiesFile } from '#features/common/properties-file.ts';
import { runCommand } from '../../../../support/nodes/run-command.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { fails, filesIn, initialized, notesOf, succeeds } from './commands.ts';

const propertiesOf = (directory: string, folder: string) =>
  readPropertiesFile(join(directory, folder, 'server.properties'));
const certificateOf = (directory: string, file: string) => new X509Certificate(readFileSync(join(directory, file)));

test('each host gets a folder that only the owner reads, and the first three are controllers', async (t) => {
  const directory = await initialized(t, 'A.example.com', '10.0.0.2', '[fd00::3]', 'd', '--racks', 'x,y,z,x');
  assert.deepEqual(readdirSync(directory).sort(), ['.gitignore', '10.0.0.2', 'a.example.com', 'admin', 'd', 'fd00__3']);
  assert.equal(readFileSync(join(directory, '.gitignore'), 'utf8'), '*\n');
  for (const name of ['.', ...readdirSync(directory, { recursive: true, encoding: 'utf8' })]) {
    assert.equal(statSync(join(directory, name)).mode & 0o077, 0, name);
  }
  const third = propertiesOf(directory, 'fd00__3');
  assert.equal(third.get('controller.quorum.bootstrap.servers'), 'a.example.com:9093,10.0.0.2:9093,[fd00::3]:9093');
  assert.equal(third.get('broker.rack'), 'z');
  assert.equal(third.get('min.insync.replicas'), '2');
  assert.ok(readBrokerConfig(join(directory, 'fd00__3/server.properties')).isController);
  assert.ok(!readBrokerConfig(join(directory, 'd/server.properties')).isController);
  assert.ok(certificateOf(directory, 'fd00__3/node.pem').checkIP('fd00::3'));
  assert.ok(certificateOf(directory, 'a.example.com/node.pem').checkHost('a.example.com'));
  const files = filesIn(directory);
  const [, password] = /password="(\w{48})"/.exec(files.get('admin/admin.properties')!)!;
  for (const secret of [password, files.get('admin/authority.key')!]) {
    assert.equal([...files.values()].filter((text) => text.includes(secret)).length, 1);
  }
});

test('one or two hosts get no number of replicas that would stay when they grow, and no two clusters share a secret', async (t) => {
  const logins = new Set<string | undefined>();
  for (const hosts of [['a'], ['a', 'b']]) {
    const directory = await initialized(t, ...hosts);
    const properties = propertiesOf(directory, 'a');
    assert.doesNotMatch([...properties.keys()].join(), /replication\.factor|min\.isr|min\.insync/);
    logins.add(properties.get('listener.name.nodes.plain.sasl.jaas.config'));
    logins.add(readPropertiesFile(join(directory, 'admin/admin.properties')).get('sasl.jaas.config'));
  }
  assert.equal(logins.size, 4);
});

test('bad input is named, and nothing is written', async (t) => {
  const directory = join(tempDirFor(t), 'cluster');
  const cases: [RegExp, ...string[]][] = [
    [/a is given twice/, 'a', 'A'],
    [/fd00::1 is given twice/, 'fd00::1', 'fd00:0::1'],
    [/separate hosts with spaces/, 'a,b'],
    [/--port/, 'a:9092'],
    [/--port/, '[fd00::1]:9092'],
    [/not a valid IP address/, '10.0.0.256'],
    [/not a valid IP address/, 'fd00:::1'],
    [/wildcard/, '0.0.0.0'],
    [/wildcard/, '::'],
    [/zone ID/, 'fe80::1%eth0'],
    [/cannot reach localhost/, 'localhost', 'b'],
    [/administrator's folder/, 'admin'],
    ...['', '../a', 'a_b', 'a.', 'a b', '$(id)', 'a\nb=c', 'bücher', 'x'.repeat(64)].map((host): [RegExp, string] => [
      /cannot be a host: a name has/,
      host,
    ]),
    [/one name for each host/, 'a', 'b', '--racks', 'x'],
    [/--config-dir needs an absolute path/, 'a', '--config-dir', 'etc'],
    [/--log-dirs needs an absolute path/, 'a', '--log-dirs', '/a,b'],
    [/node.id follows from/, 'a', '--override', 'node.id=7'],
    [/not a property name/, 'a', '--override', 'a\nb=7'],
    [/must be key=value/, 'a', '--override', 'a'],
    [/would not start.*num\.partitions/, 'a', '--override', 'num.partitions=many'],
    [/both --ca-cert and --ca-key/, 'a', '--ca-cert', 'ca.pem'],
    [/cluster.json is missing/, '--add', 'a'],
    [/cannot be used with/, '--add', 'a', '--port', '1000'],
  ];
  for (const [expected, ...words] of cases) await fails(expected, 'init', ...words, '-d', directory);
  assert.ok(!existsSync(directory));
});

test('further super users do not displace those of the nodes and the administrator', async (t) => {
  const directory = await initialized(t, 'a', '--override', 'super.users=User:alice; User:admin;');
  assert.equal(propertiesOf(directory, 'a').get('super.users'), 'User:millrace-node;User:admin;User:alice');
});

test('an existing directory is left as it is', async (t) => {
  const directory = await initialized(t, 'a');
  const before = filesIn(directory);
  await fails(/already exists, and nothing is overwritten/, 'init', 'b', '-d', directory);
  await fails(/Cannot write .*ENOTDIR/, 'init', 'b', '-d', join(directory, 'a/node.pem/x/y'));
  assert.deepEqual(filesIn(directory), before);
});

test('text with metacharacters stays text in properties and in the shell', async (t) => {
  const odd = ' a\\b #ü\'$(echo x)`y` "\nz=1';
  const directory = join(tempDirFor(t), odd);
  const flags = ['--config-dir', `/${odd}`, '--override', `millrace.http.cluster.name=${odd}`];
  await succeeds('init', 'a', '-d', directory, ...flags, '--override', 'log.retention.hours=24');
  const properties = propertiesOf(directory, 'a');
  assert.equal(properties.get('ssl.keystore.location'), `/${odd}/node.pem`);
  assert.equal(properties.get('millrace.http.cluster.name'), odd);
  assert.deepEqual(
    filesIn(directory)
      .get('a/server.properties')!
      .match(/^log.retention.*/gm),
    ['log.retention.hours=24'],
  );
  const script = '. "$0/admin/env.sh"; printf %s "$MILLRACE_COMMAND_CONFIG"';
  assert.equal((await runCommand('sh', ['-c', script, directory])).stdout, join(directory, 'admin/admin.properties'));
});

test('--add writes a folder for the same cluster, and changes no other', async (t) => {
  const directory = await initialized(t, 'a', 'b', '--port', '7000');
  const plan = join(directory, 'admin/cluster.json');
  writeFileSync(plan, `\uFEFF${readFileSync(plan, 'utf8').replaceAll('\n', '\r\n')}`);
  const before = filesIn(directory);
  await fails(/b already has a node/, 'init', '--add', 'c', 'B', '-d', directory);
  await fails(/have no racks/, 'init', '--add', 'c', '--racks', 'x', '-d', directory);
  mkdirSync(join(directory, 'e'));
  await fails(/e already exists/, 'init', '--add', 'c', 'e', '-d', directory);
  assert.deepEqual(filesIn(directory), before);
  assert.deepEqual(JSON.parse(await succeeds('init', '--add', 'c', 'd', '-d', directory, '--format', 'json')), [
    { node: 3, broker: 'c:7000', roles: ['broker', 'controller'], folder: join(directory, 'c') },
    { node: 4, broker: 'd:7000', roles: ['broker'], folder: join(directory, 'd') },
  ]);
  const after = filesIn(directory);
  assert.deepEqual(
    [...before.keys()].filter((name) => before.get(name) !== after.get(name)),
    ['admin/cluster.json'],
  );
  const [first, third] = ['a', 'c'].map((folder) => readPropertiesFile(join(directory, folder, 'format.properties')));
  assert.deepEqual([...third], [['cluster-id', first.get('cluster-id')]]);
});

test('of two simultaneous runs of --add, one is refused, so that no node ID is given twice', async (t) => {
  const directory = await initialized(t, 'a');
  const runs = await Promise.allSettled(['b', 'c'].map((host) => succeeds('init', '--add', host, '-d', directory)));
  const refused = runs.filter((run) => run.status === 'rejected');
  assert.equal(refused.length, 1);
  assert.match(refused[0].reason.message, /Another command is adding nodes .* remove .*cluster\.json\.lock/);
  await succeeds('init', '--add', runs[0].status === 'rejected' ? 'b' : 'c', '-d', directory);
  assert.deepEqual(['b', 'c'].map((host) => propertiesOf(directory, host).get('node.id')).sort(), ['2', '3']);
});

test('Ctrl-C ends a command that holds the lock, and releases it', async (t) => {
  const directory = await initialized(t, 'a');
  const lock = join(directory, 'admin/cluster.json.lock');
  const script = `const { lockPlan } = await import('${import.meta.resolve('#cli/millrace/init/plan.ts')}');
    lockPlan(process.argv[1]);
    console.log('locked');
    setTimeout(() => {}, 60_000);`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', script, directory]);
  t.after(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  assert.ok(existsSync(lock));
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGINT']);
  assert.ok(!existsSync(lock));
});

test('init names the limits of small clusters, and the directories that the unit cannot write to', async (t) => {
  const home = tempDirFor(t);
  const init = (name: string, ...words: string[]) => notesOf('init', ...words, '-d', join(home, name));
  assert.equal(await init('one', 'a'), '');
  assert.match(await init('one', '--add', 'b', 'c'), /^Note: a remains the only controller\.$/);
  assert.match(await init('two', 'a', 'b'), /^Note: two controllers .*--check` fails[^\n]*$/);
  assert.equal(await init('two', '--add', 'c'), '');
  assert.equal(await init('three', 'a', 'b', 'c'), '');
  assert.equal(await init('three', '--add', 'd'), '');
  const disks = ['a', '--log-dirs', '/var/lib/millrace, /mnt/disk 1,/var/lib/millrace2'];
  assert.match(
    await init('unit', ...disks),
    /RequiresMountsFor=("\/mnt\/disk 1" "\/var\/lib\/millrace2") under \[Unit\] and ReadWritePaths=\1 under/,
  );
  assert.equal(await init('own', ...disks, '--config-dir', '/opt/node'), '');
});

test('a second renewal is refused while one is running', async (t) => {
  const directory = await initialized(t, 'a', 'b');
  const renew = () => succeeds('certificate', 'renew', '-d', directory);
  const refused = (await Promise.allSettled([renew(), renew()])).filter((run) => run.status === 'rejected');
  assert.equal(refused.length, 1);
  assert.match(refused[0].reason.message, /Another command is .* renewing certificates\./);
  await renew();
});

test('a renewal replaces only the keys and certificates of the nodes', async (t) => {
  const directory = await initialized(t, 'a', 'b');
  const before = filesIn(directory);
  const { subject, subjectAltName } = certificateOf(directory, 'b/node.pem');
  await succeeds('certificate', 'renew', '-d', directory);
  const changed = [...filesIn(directory)].filter(([name, text]) => before.get(name) !== text).map(([name]) => name);
  assert.deepEqual(changed, ['a/node.pem', 'b/node.pem']);
  // A node's folder may have been moved to its host.
  rmSync(join(directory, 'b'), { recursive: true });
  await succeeds('certificate', 'renew', '-d', directory);
  const renewed = certificateOf(directory, 'b/node.pem');
  assert.deepEqual([renewed.subject, renewed.subjectAltName], [subject, subjectAltName]);
  assert.ok(renewed.verify(certificateOf(directory, 'admin/authority.pem').publicKey));
  assert.equal(statSync(join(directory, 'b/node.pem')).mode & 0o777, 0o600);
});

test('certificates that the operator has put in from another CA are neither renewed nor mixed with ours', async (t) => {
  const [directory, other] = [await initialized(t, 'a'), await initialized(t, 'a')];
  for (const name of ['a/node.pem', 'a/authority.pem']) cpSync(join(other, name), join(directory, name));
  const before = filesIn(directory);
  for (const words of [
    ['certificate', 'renew'],
    ['init', '--add', 'b'],
  ]) {
    await fails(/is not in .*a\/authority.pem, which the nodes trust/, ...words, '-d', directory);
  }
  assert.deepEqual(filesIn(directory), before);
});

test('a damaged record of the cluster is an error that quotes no secret', async (t) => {
  const directory = await initialized(t, 'a');
  const path = join(directory, 'admin/cluster.json');
  const text = readFileSync(path, 'utf8');
  for (const [expected, damaged] of [
    [/cluster.json is not valid JSON\.\n$/, text.replace('"nodePassword":', '')],
    [/has no valid "nodePassword"/, text.replace('nodePassword', 'other')],
    [/cannot be a host/, text.replace('"a"', '"../a"')],
  ] as const) {
    writeFileSync(path, damaged);
    await fails(expected, 'certificate', 'renew', '-d', directory);
  }
});
