import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplacedProcess } from '#tools/mutations/replaced-process.ts';
import type { FileEnd } from '#tools/test/messages.ts';
import { TestProcess } from '#tools/test/test-process.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

test('a file that a busy machine delays times out by its CPU time, and one that waits by its last use of the CPU', async (t) => {
  const directory = tempDirFor(t);
  const replaced = new ReplacedProcess(directory, directory, new Map(), 'any.test.ts');
  t.mock.timers.enable({ apis: ['setInterval'] });
  const used = { wallSeconds: 0, cpuSeconds: 0 };
  t.mock.method(performance, 'now', () => 1000 * used.wallSeconds);
  t.mock.method(replaced as unknown as { cpuSecondsSoFar(): number }, 'cpuSecondsSoFar', () => used.cpuSeconds);
  /** Simulates the next file of the process, second by second. Returns why and when it is killed. */
  const timeoutOf = async (cpuSecondsAt: (second: number) => number) => {
    const ending = Promise.withResolvers<FileEnd>();
    t.mock.method(TestProcess.prototype, 'run', () => ending.promise, { times: 1 });
    const { mock } = t.mock.method(TestProcess.prototype, 'kill', () => {});
    const running = replaced.run('any.test.ts', { cpuSeconds: 10, wallSeconds: 5 });
    const before = used.cpuSeconds;
    let second = 0;
    while (mock.callCount() === 0 && second < 60) {
      used.wallSeconds += 1;
      used.cpuSeconds = before + cpuSecondsAt(++second);
      t.mock.timers.tick(1000);
    }
    const reason = mock.calls[0]?.arguments[0];
    mock.restore();
    ending.resolve({ type: 'end', problem: null, isReusable: true, cpuSeconds: cpuSecondsAt(second) });
    await running;
    return [reason, second];
  };
  try {
    assert.deepEqual(await timeoutOf((second) => second), ['timed out while running', 11]);
    assert.deepEqual(await timeoutOf((second) => second / 4), ['timed out while running', 44]);
    assert.deepEqual(await timeoutOf((second) => Math.min(second / 4, 3)), ['timed out while waiting', 18]);
    assert.deepEqual(await timeoutOf(() => 0), ['timed out while waiting', 6]);
  } finally {
    await replaced.end();
  }
});
