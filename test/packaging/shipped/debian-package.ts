/** The Debian package in a separate root. There is no systemd, so the test starts the node as the unit specifies. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeDebianPackage } from '#tools/release/debian-package.ts';
import { hostArchitecture, manifest } from '#tools/release/target-packages.ts';
import { sharedInstallation } from './installation.ts';
import { makeLocalDebian } from './local-debian.ts';
import { requireSandbox, Sandbox } from './sandbox.ts';
import { StartedProgram } from './started-program.ts';

const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin' };
const unitFile = '/lib/systemd/system/millrace.service';
const configuration = '/etc/millrace/server.properties';

/** Prints the datagrams that come to a Unix socket, which Node cannot receive. */
const receiver = `import os, socket, sys
own = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
own.bind(sys.argv[1])
os.chmod(sys.argv[1], 0o777)
print('listening', flush=True)
while True: print(own.recv(4096).decode(), flush=True)`;

async function shell(t: TestContext, root: string, script: string, user = '0:0'): Promise<string> {
  const sandbox = new Sandbox(t, ['sh', '-ec', script], { root, writes: 'kept', user, env, cwd: '/', network: [] });
  assert.equal(await sandbox.ended, 0, `${script}\n${sandbox.printed}`);
  return sandbox.printed;
}

function install(t: TestContext, root: string, version: string): Promise<string> {
  const options = {
    processor: hostArchitecture(),
    maintainer: 'Test <test@example.com>',
    version,
    compression: 'none',
  } as const;
  makeDebianPackage(sharedInstallation(), join(root, 'tmp/millrace.deb'), options);
  return shell(t, root, 'dpkg --force-unsafe-io --install /tmp/millrace.deb');
}

function settingOf(root: string, key: string): string {
  return new RegExp(`^${key}=(.*)$`, 'm').exec(readFileSync(join(root, unitFile), 'utf8'))![1];
}

function userOf(root: string): string {
  const entry = new RegExp(`^${settingOf(root, 'User')}:[^:]*:(\\d+:\\d+):`, 'm');
  return entry.exec(readFileSync(join(root, 'etc/passwd'), 'utf8'))![1];
}

/** Starts the unit's command as its user, with only its state writable, and waits for the notification. */
async function startService(t: TestContext, root: string, socket: string): Promise<Sandbox> {
  const manager = new StartedProgram(t, 'python3', ['-c', receiver, join(root, socket)], {});
  await manager.prints(/listening/);
  const state = `/var/lib/${settingOf(root, 'StateDirectory')}`;
  const node = new Sandbox(t, settingOf(root, 'ExecStart').split(' '), {
    root,
    writes: 'refused',
    mounts: { [state]: join(root, state) },
    user: userOf(root),
    env: { ...env, NOTIFY_SOCKET: socket },
    cwd: settingOf(root, 'WorkingDirectory'),
    network: [],
  });
  await node.until(() => /^READY=1\nSTATUS=serving on PLAINTEXT:.*:9092$/m.test(manager.printed), 'systemd is told');
  return node;
}

/** Fakes a systemd that is running the service. Returns a function that lists the commands since its last call. */
function standInForSystemd(root: string): () => string[] {
  mkdirSync(join(root, 'run/systemd/system'), { recursive: true });
  const script = '#!/bin/sh\nif [ "$1" = is-active ]; then echo active; else echo "$*" >>/tmp/calls; fi\n';
  writeFileSync(join(root, 'usr/local/bin/systemctl'), script, { mode: 0o755 });
  return () => {
    const calls = readFileSync(join(root, 'tmp/calls'), 'utf8').trim().split('\n');
    writeFileSync(join(root, 'tmp/calls'), '');
    return calls;
  };
}

test('the Debian package installs, starts, upgrades and uninstalls without losing records', async (t) => {
  if (!requireSandbox(t, 'dpkg-deb', 'systemd-analyze', 'python3')) return;
  const root = makeLocalDebian(['diffutils', 'passwd', 'systemd']);
  await install(t, root, `${manifest.version}-rc.1`);
  assert.equal(await shell(t, root, `dpkg --verify millrace; systemd-analyze verify ${unitFile}`), '');
  // Fails if the unit's exposure score is above 2.0 out of 10.
  await shell(t, root, `systemd-analyze security --offline=true --threshold=20 ${unitFile}; systemctl enable millrace`);
  assert.equal(statSync(join(root, 'etc/millrace')).mode & 0o007, 0);

  const [, format] = /^# +sudo -u millrace (.*)$/m.exec(readFileSync(join(root, configuration), 'utf8'))!;
  await shell(t, root, format, userOf(root));
  const first = await startService(t, root, '/run/first');
  await first.sh(
    'kafka-topics.sh --bootstrap-server 127.0.0.1:9092 --create --topic a; echo kept | millrace produce a',
  );
  assert.equal(await first.stop(), 0);
  assert.doesNotMatch(first.printed, /could not be notified|using a JavaScript fallback for/);

  appendFileSync(join(root, configuration), 'num.partitions=7\n');
  const calls = standInForSystemd(root);
  assert.doesNotMatch(await install(t, root, manifest.version), /downgrading/);
  assert.deepEqual(calls(), [
    'stop millrace.service',
    'daemon-reload',
    'daemon-reload',
    'start --no-block millrace.service',
  ]);
  assert.match(readFileSync(join(root, configuration), 'utf8'), /^num\.partitions=7$/m);
  const second = await startService(t, root, '/run/second');
  assert.equal(await second.sh('millrace consume a'), 'kept\n');
  assert.equal(await second.stop(), 0);

  const keyStore = '/etc/millrace/node.pem';
  writeFileSync(join(root, keyStore), 'a private key');
  const paths = ['/usr/lib/millrace', unitFile, configuration, keyStore, '/var/lib/millrace/data/a-0'];
  const left = () => paths.filter((path) => existsSync(join(root, path)));
  await shell(t, root, 'dpkg --remove millrace');
  assert.deepEqual(calls(), ['stop millrace.service', 'daemon-reload']);
  assert.deepEqual(left(), paths.slice(2));
  const purge = 'dpkg --purge millrace >/dev/null; ls /etc/systemd/system/multi-user.target.wants /run';
  assert.doesNotMatch(await shell(t, root, purge), /millrace/);
  assert.deepEqual(left(), paths.slice(4));
});
