/** bin/kafka-server-start.sh and bin/kafka-server-stop.sh, with nodes whose ids no other test has. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isRunning, killDaemonAfter, pidOf } from '../support/nodes/daemon.ts';
import { freePorts } from '../support/nodes/free-port.ts';
import { plainProperties, propertiesText } from '../support/nodes/millrace.ts';
import { killOnExit, runCommand } from '../support/nodes/run-command.ts';
import { runScript } from '../support/nodes/run-script.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const bin = join(import.meta.dirname, '../../bin');

/** Writes a node's config to a new directory. Any daemon still running there is killed after the test. */
async function writeNode(t: TestContext, nodeId: number): Promise<{ home: string; file: string }> {
  const home = tempDirFor(t);
  const [port, controllerPort] = await freePorts(2);
  const file = join(home, 'server.properties');
  const properties = { ...plainProperties(port, controllerPort, join(home, 'data')), 'node.id': String(nodeId) };
  writeFileSync(file, propertiesText(properties));
  killDaemonAfter(t, home, nodeId);
  return { home, file };
}

test('a daemon starts from any directory, writes a log and a PID file, and is stopped by node ID', async (t) => {
  const nodeId = 71_801;
  const { home, file } = await writeNode(t, nodeId);
  symlinkSync(join(bin, 'kafka-server-start.sh'), join(home, 'start'));
  const env = { LOG_DIR: join(home, 'logs') };
  const started = await runCommand(join(home, 'start'), ['-daemon', 'server.properties'], { cwd: home, env });
  assert.equal(started.code, 0, started.stderr);
  assert.equal(started.stdout, '');
  const pid = pidOf(home, nodeId)!;
  const log = join(home, 'logs/kafkaServer.out');
  await until(() => readFileSync(log, 'utf8').includes('"serving on '), 'it serves');
  const nobody = await runScript('kafka-server-stop.sh', ['--node-id', '71899']);
  assert.equal(nobody.code, 1);
  assert.equal(nobody.stderr, 'No kafka server to stop\n');
  assert.ok(isRunning(pid));
  const stopped = await runScript('kafka-server-stop.sh', ['--node-id', String(nodeId)]);
  assert.equal(stopped.code, 0, stopped.stderr);
  await until(() => !isRunning(pid), 'it stops');
  assert.match(readFileSync(log, 'utf8'), /"stopped"/);
  assert.ok(file.startsWith(home));
});

test('a daemon that cannot start says why, and nothing is left running', async (t) => {
  const { home, file } = await writeNode(t, 71_802);
  const env = { LOG_DIR: join(home, 'logs') };
  // A sparse file simulates the large log of a long-running node.
  mkdirSync(env.LOG_DIR);
  writeFileSync(join(env.LOG_DIR, 'kafkaServer.out'), '');
  truncateSync(join(env.LOG_DIR, 'kafkaServer.out'), 600_000_000);
  appendFileSync(join(env.LOG_DIR, 'kafkaServer.out'), '\n');
  const args = [
    '-daemon',
    file,
    '--override',
    'authorizer.class.name=some.Authorizer',
    '--override',
    'client.quota.callback.class=some.Quotas',
  ];
  const started = await runScript('kafka-server-start.sh', args, { env });
  assert.equal(started.code, 1);
  for (const text of [started.stderr, readFileSync(join(env.LOG_DIR, 'server.log'), 'utf8')])
    assert.match(text, /^millrace: authorizer\.class\.name=some\.Authorizer.*\n.*some\.Quotas/);
  const bad = await runScript('kafka-server-start.sh', ['-daemon', file, '--override', 'node.id=x'], { env });
  assert.equal(bad.code, 1);
  assert.match(bad.stderr, /Invalid value x .* Not a number/);
  const none = await runScript('kafka-server-start.sh', ['-daemon', file, '--override', 'node.id'], { env });
  assert.match(none.stderr, /^USAGE: .*\nan override must be key=value, not node\.id\n$/);
  assert.equal(pidOf(home, 71_802), null);
});

test('in the foreground, kafka-server-start.sh applies overrides and passes signals to the node', async (t) => {
  const nodeId = 71_803;
  const { home, file } = await writeNode(t, 1);
  const args = [file, '--override', `node.id=${nodeId}`];
  const child: ChildProcess = spawn(join(bin, 'kafka-server-start.sh'), args, { cwd: home, stdio: 'pipe' });
  killOnExit(child);
  let output = '';
  child.stdout!.on('data', (chunk) => {
    output += String(chunk);
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  await until(() => output.includes('"serving on '), 'it serves');
  assert.ok(output.includes(`"nodeId":${nodeId}`));
  const stopped = await runScript('kafka-server-stop.sh', ['--node-id', String(nodeId), '--process-role', 'broker']);
  assert.equal(stopped.code, 0, stopped.stderr);
  assert.equal(await ended, 0);
});

test('closing the terminal shuts the node down cleanly, except under nohup', async (t) => {
  const nodeId = 71_804;
  const { home, file } = await writeNode(t, nodeId);
  const start = async (...words: string[]) => {
    const command = [...words, join(bin, 'kafka-server-start.sh'), file];
    const child = spawn(command[0]!, command.slice(1), { cwd: home, stdio: ['ignore', 'pipe', 'ignore'] });
    killOnExit(child);
    const node = { child, output: '', ended: new Promise<number | null>((end) => child.once('close', end)) };
    child.stdout.on('data', (chunk) => {
      node.output += String(chunk);
    });
    await until(() => node.output.includes('"serving on '), 'it serves');
    child.kill('SIGHUP');
    return node;
  };
  const stopped = await start();
  assert.equal(await stopped.ended, 0);
  assert.match(stopped.output, /"stopped"/);
  const kept = await start('nohup');
  // Signals arrive in order. If SIGHUP had stopped the node, the log would not mention SIGTERM.
  await runScript('kafka-server-stop.sh', ['--node-id', String(nodeId)]);
  assert.equal(await kept.ended, 0);
  assert.match(kept.output, /"signal":"SIGTERM"/);
});

test('without a config file the start script prints its usage', async () => {
  // Apache Kafka's script also treats --help as an error.
  for (const args of [[], ['-daemon'], ['--help'], ['server.properties', '--help']]) {
    const ran = await runScript('kafka-server-start.sh', args);
    assert.equal(ran.code, 1);
    assert.match(ran.stderr, /USAGE: .*kafka-server-start\.sh \[-daemon\] server\.properties \[--override/);
  }
  const version = await runScript('kafka-server-start.sh', ['--version']);
  assert.deepEqual([version.code, version.stdout], [0, '4.4.0\n']);
  const stop = await runScript('kafka-server-stop.sh', ['--process-role', 'none']);
  assert.equal(stop.code, 1);
  assert.match(stop.stderr, /no such role: none/);
});
