/** `millrace app add` and MILLRACE_COMMAND_CONFIG, on a node that `millrace init` did not configure. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { test } from 'node:test';
import { runCommand as runInProcess } from '#cli/kit/run-command.ts';
import { run } from '#cli/millrace/main.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { propertiesText, startMillrace } from '../support/nodes/millrace.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { saslClient, saslNode } from '../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const launcher = join(import.meta.dirname, '../../bin/millrace.js');

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
test('an application gets a user, ACLs and settings', async (t) => {
  const properties = {
    ...saslNode(),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'millrace.shards.min': '2',
    'num.io.threads': '2',
    'super.users': 'User:admin;User:operator',
  };
  await using node = await startMillrace({ properties });
  const server = node.bootstrap;
  const cwd = tempDirFor(t);
  writeFileSync(join(cwd, 'admin.properties'), propertiesText(saslClient('PLAIN')));
  const millrace = async (line: string, status = 0, file = 'admin.properties') => {
    const env = { MILLRACE_SERVER: server, MILLRACE_COMMAND_CONFIG: file };
    const ran = await runCommand(process.execPath, [launcher, ...line.split(' ')], { cwd, env, input: 'one\n' });
    assert.equal(ran.code, status, `${line}\n${ran.stdout}${ran.stderr}`);
    return ran;
  };
  const refuses = async (line: string, expected: RegExp, file?: string) =>
    assert.match((await millrace(line, 1, file)).stderr, expected);
  const asShop = 'shop/java.properties';
  await millrace('topic create orders');

  await t.test('the settings are printed and saved, and allow only what was asked for', async () => {
    const { stdout, stderr } = await millrace('app add shop --produce orders --produce ordres');
    assert.match(stderr, /there is no topic ordres/);
    for (const name of ['java.properties', 'librdkafka.properties', 'kafkajs.json']) {
      assert.ok(stdout.includes(readFileSync(join(cwd, 'shop', name), 'utf8')));
      assert.equal(statSync(join(cwd, 'shop', name)).mode & 0o777, 0o600);
    }
    assert.equal(readFileSync(join(cwd, 'shop/.gitignore'), 'utf8'), '*\n');
    await millrace('produce orders', 0, asShop);
    await refuses('consume orders', /authoriz/i, asShop);
  });

  await t.test('a second run adds ACLs and keeps the password', async () => {
    assert.match(
      (await millrace('app add shop --consume ord* --transactional-id shop-*')).stderr,
      /keeps its password/,
    );
    assert.equal((await millrace('consume orders', 0, asShop)).stdout, 'one\n');
    const { acls } = JSON.parse((await millrace('export --format json')).stdout);
    const principal = 'User:shop';
    for (const acl of [
      { principal, topic: 'orders', operations: ['Describe', 'Write'] },
      { principal, topic: 'ord', pattern: 'prefixed', operations: ['Describe', 'Read'] },
      { principal, group: 'shop', operations: ['Read'] },
      { principal, 'transactional-id': 'shop-', pattern: 'prefixed', operations: ['Write'] },
    ]) {
      assert.ok(
        acls.some((each: object) => JSON.stringify(each) === JSON.stringify(acl)),
        JSON.stringify(acls),
      );
    }
  });

  await t.test('a refusal changes nothing', async () => {
    const before = (await millrace('export')).stdout;
    await refuses('app add other', /Say what other may do/);
    await refuses('app add a";b --produce orders', /cannot name an application/);
    await refuses('app add other --produce a,b', /Invalid Topic "a,b"/);
    await refuses('app add operator --produce orders', /it is in super.users/);
    await refuses('app add other --produce orders --out shop', /shop already exists/);
    await refuses('app add shop --new-password', /shop already exists/);
    await refuses('app add other --produce orders', /authoriz/i, asShop);
    await refuses(
      `app add other --produce orders --server 127.0.0.1:${(await freePorts(1))[0]} --wait 0`,
      /ECONNREFUSED/,
    );
    assert.equal((await millrace('export')).stdout, before);
    assert.ok(!existsSync(join(cwd, 'other')));
  });

  await t.test('a new password replaces the old one', async () => {
    const { files } = JSON.parse((await millrace('app add shop --new-password --out next --format json')).stdout);
    assert.equal(files['next/java.properties'], readFileSync(join(cwd, 'next/java.properties'), 'utf8'));
    await millrace('produce orders', 0, 'next/java.properties');
    await refuses('produce orders', /authenticat/i, asShop);
  });

  await t.test('no settings are written if another command replaces the password in the meantime', async () => {
    const add = (folder: string) => [
      ...['app', 'add', 'rival', '--produce', 'orders', '--new-password', '--out', join(cwd, folder)],
      ...['--server', server, '--command-config', join(cwd, 'admin.properties')],
    ];
    let printed = '';
    const out = new Writable({
      write(chunk, _encoding, done) {
        printed += chunk;
        // The first command is blocked from the moment that it reports its user until the second has ended.
        if (/user rival/.test(printed) && !existsSync(join(cwd, 'second')))
          execFileSync(process.execPath, [launcher, ...add('second')], { stdio: 'ignore' });
        done();
      },
    });
    assert.equal(await runInProcess(run, add('first'), { stdin: Readable.from([]), stdout: out, stderr: out }), 1);
    assert.match(printed, /The cluster rejects the new password of rival/);
    assert.ok(!existsSync(join(cwd, 'first')));
    await millrace('produce orders', 0, 'second/java.properties');
  });

  await t.test('the flag takes precedence over the variable, and an empty variable is unset', async () => {
    assert.match((await millrace('topic list --command-config admin.properties', 0, 'missing')).stdout, /orders/);
    await refuses('topic list', /Cannot read missing/, 'missing');
    await using open = await startMillrace();
    const openServer = open.bootstrap;
    await millrace(`topic list --server ${openServer}`, 0, '');
    await refuses(`app add other --produce orders --server ${openServer}`, /Users need a SASL listener/, '');
    // With the flag, the file would be taken for the source's.
    await refuses(
      `mirror check --server ${openServer} --from ${server} --topics orders --wait 0`,
      /^(?!.*is for the source).*(SASL|closed|authenticat)/is,
    );
  });
});

test('a benchmark of a broker of its own ignores the variable', async () => {
  // The start time is checked after the file, and ends the command before it starts anything.
  const words = [
    '-u',
    'MILLRACE_SERVER',
    process.execPath,
    launcher,
    'bench',
    'produce',
    '--start-at',
    '2020-01-01T00:00Z',
  ];
  const { stderr } = await runCommand('env', words, { env: { MILLRACE_COMMAND_CONFIG: 'admin.properties' } });
  assert.match(stderr, /--start-at must be within the next day/);
});
