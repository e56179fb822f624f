import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { endWithUs } from '#bench/children.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

test('child processes share one exit listener, which is removed when they have exited', async () => {
  const before = process.listenerCount('exit');
  const children = Array.from({ length: 20 }, () => spawn('sleep', ['60']));
  for (const child of children) endWithUs(child);
  assert.equal(process.listenerCount('exit'), before + 1);
  const ended = children.map((child) => once(child, 'close'));
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(ended);
  assert.equal(process.listenerCount('exit'), before);
});

test('SIGTERM also stops the child processes and removes their data', async () => {
  const directory = join(makeTempDir('millrace-children-'), 'kept');
  const source = `
    import { spawn } from 'node:child_process';
    import { mkdirSync } from 'node:fs';
    import { endWithUs, exitOnSignals } from ${JSON.stringify(resolve(import.meta.dirname, '../../../bench/children.ts'))};
    exitOnSignals();
    mkdirSync(${JSON.stringify(directory)});
    const child = spawn('sleep', ['60']);
    endWithUs(child, ${JSON.stringify(directory)});
    console.log(child.pid);
    setInterval(() => {}, 1000);`;
  const harness = spawn(process.execPath, ['--input-type=module', '-e', source], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [chunk] = (await once(harness.stdout, 'data')) as [Buffer];
  const pid = Number(chunk.toString());
  assert.ok(existsSync(directory));
  harness.kill('SIGTERM');
  const [code] = await once(harness, 'close');
  assert.equal(code, 143);
  assert.equal(existsSync(directory), false);
  await untilExited(pid);
});

/** Waits until the process has exited, bounded only by the test timeout. */
async function untilExited(pid: number): Promise<void> {
  while (existsSync(`/proc/${pid}`)) await new Promise((done) => setTimeout(done, 10));
}
