/** Nodes from `startBroker` and `startCluster` exit with their parent process, and leave nothing behind. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBroker } from '#features/embed/index.ts';
import { killOnExit } from '../../support/nodes/run-command.ts';
import { until } from '../../support/nodes/until.ts';

const script = join(import.meta.dirname, 'embed-and-end.ts');

/** An exited process may stay a zombie for seconds, until init reaps it. */
function isAlive(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

/** Directories of brokers that the process started. */
function homesOf(pid: number): string[] {
  const places = ['/dev/shm', tmpdir()].filter((place) => existsSync(place));
  return places.flatMap((place) => readdirSync(place)).filter((name) => name.startsWith(`millrace-${pid}-`));
}

async function started(way: string): Promise<{ child: ChildProcess; nodePid: number }> {
  const child = spawn(process.execPath, [script, way], { stdio: ['ignore', 'pipe', 'ignore'], detached: true });
  killOnExit(child);
  const [line] = (await once(child.stdout!, 'data')) as [Buffer];
  const nodePid = Number(line.toString());
  assert.ok(nodePid > 0);
  return { child, nodePid };
}

const ways = [
  { way: 'none', title: 'a normal exit without stop()', status: 0 },
  { way: 'exit', title: 'process.exit', status: 7 },
  { way: 'throw', title: 'an uncaught exception', status: 1 },
  { way: 'wait', title: 'SIGKILL of its process group', status: null },
] as const;

test('nothing is left behind after a `using` block', async () => {
  let pid: number;
  {
    using broker = await startBroker();
    pid = broker.node.pid!;
    assert.deepEqual([isAlive(pid), homesOf(process.pid).length], [true, 1]);
  }
  await until(() => !isAlive(pid) && homesOf(process.pid).length === 0, 'the node ends, without its home');
});

for (const { way, title, status } of ways) {
  test(`no process or directory is left after ${title}`, async () => {
    const { child, nodePid } = await started(way);
    if (way === 'wait') {
      assert.deepEqual([isAlive(nodePid), homesOf(child.pid!).length], [true, 1]);
      process.kill(-child.pid!, 'SIGKILL');
    }
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    assert.equal(child.exitCode, status);
    await until(() => !isAlive(nodePid), 'the node ends');
    assert.deepEqual(homesOf(child.pid!), []);
  });
}
