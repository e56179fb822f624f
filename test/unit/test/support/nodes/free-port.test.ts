import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { freePorts, freeRange } from '../../../../support/nodes/free-port.ts';
import { killOnExit } from '../../../../support/nodes/run-command.ts';

const support = join(import.meta.dirname, '../../../../support/nodes/free-port.ts');

/** The ports allocated by another process, which runs until the test ends. */
async function portsOfAnother(t: TestContext): Promise<number[]> {
  const program = `import { freePorts } from ${JSON.stringify(support)};
    console.log(JSON.stringify([...await freePorts(100), ...await freePorts(100)]));
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['pipe', 'pipe', 'inherit'] });
  killOnExit(child);
  t.after(() => child.kill('SIGKILL'));
  const [line] = await once(createInterface({ input: child.stdout! }), 'line');
  return JSON.parse(line);
}

test('concurrent processes never share a port, and no port is returned twice', async (t) => {
  const [one, other, first, ...more] = await Promise.all([
    portsOfAnother(t),
    portsOfAnother(t),
    freeRange(110),
    freePorts(2),
    freePorts(2),
  ]);
  const all = [...one, ...other, ...Array.from({ length: 110 }, (_, index) => first + index), ...more.flat()];
  assert.equal(new Set(all).size, 514);
  await assert.rejects(freeRange(1000), /at most \d+ neighbouring ports/);
});
