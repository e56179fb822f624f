/** Mutates a small project in a temporary directory. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Coverage } from '#tools/mutations/coverage.ts';
import { lockCache } from '#tools/mutations/lock.ts';
import { Store } from '#tools/mutations/store.ts';
import { Tester } from '#tools/mutations/tester.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const path = 'engine/log/append/roll.ts';
const source = `export const sign = (n: number) => (n < 0 ? -1 : 1);
export function touch(seen: Set<number>) { seen.add(1); }
export async function drain(queue: number[]) { while (queue.length !== 0) { queue.pop(); await new Promise(setImmediate); } }
function checked(isValid: boolean) { if (!isValid) throw new Error('invalid'); }
checked(true);`;
const [near, far] = ['test/unit/engine/log/roll.test.ts', 'test/unit/engine/a/far.test.ts'];

function project(t: TestContext, bodies: Readonly<Record<string, string>>) {
  const root = realpathSync(tempDirFor(t));
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  const writeTest = (file: string, body: string): void => {
    const lines = [
      "import assert from 'node:assert';",
      "import { appendFileSync } from 'node:fs';",
      "import { test } from 'node:test';",
      `import * as roll from '${'../'.repeat(4)}${path}';`,
      `appendFileSync(${JSON.stringify(join(root, 'runs'))}, '${file}\\n');`,
      `test('it works', async () => { ${body} });`,
    ];
    write(file, lines.join('\n'));
  };
  write('package.json', '{"type":"module"}');
  write(path, source);
  for (const [file, body] of Object.entries(bodies)) writeTest(file, body);
  /** Tests a mutation as a new command would, and also returns the test files that ran. */
  const mutate = async (from: string, change: string, cpuSeconds = 100) => {
    write('runs', '');
    const files = { root, subsystems: new Map([['log', [path]]]), testFiles: Object.keys(bodies) };
    const coverage = new Coverage(files, join(root, 'coverage'));
    const limitsOf = () => ({ cpuSeconds, wallSeconds: 1000 });
    const tester = new Tester(coverage, { root, directory: join(root, 'outcomes'), repeats: false, limitsOf });
    const mutation = coverage.mutations.get(path)!.find((each) => each.from === from && each.change === change)!;
    const { kind, detail } = await tester.test(mutation);
    return [kind, detail, ...readFileSync(join(root, 'runs'), 'utf8').split('\n').slice(0, -1)];
  };
  return { mutate, writeTest };
}

test('the nearest covering file runs first, and nothing runs twice until it changes', async (t) => {
  const check = 'assert.equal(roll.sign(-5), -1);';
  const { mutate, writeTest } = project(t, { [far]: check, [near]: `${check} roll.touch(new Set());` });
  assert.deepEqual(await mutate('n < 0', 'invert'), ['caught', `${near}: it works`, near, near]);
  assert.deepEqual(await mutate('n < 0', 'invert'), ['caught', `${near}: it works`]);
  assert.deepEqual(await mutate('n < 0', 'boundary'), ['survived', 'not covered', far]);
  assert.deepEqual(await mutate('seen.add(1)', 'drop'), ['survived', 'covering files: 1', near]);
  writeTest(far, 'const seen = new Set(); roll.touch(seen); assert.equal(seen.size, 1);');
  assert.deepEqual(await mutate('seen.add(1)', 'drop'), ['caught', `${far}: it works`, far, far]);
});

test('an endless loop is caught, but a module that does not load is an error', async (t) => {
  const { mutate } = project(t, { [near]: 'await roll.drain([1]);' });
  assert.deepEqual(await mutate('queue.pop()', 'drop', 1), ['caught', `${near}: timed out while running`, near, near]);
  const [kind, detail] = await mutate('!isValid', 'invert');
  assert.equal(kind, 'error');
  assert.match(detail, /did not load the mutation/);
});

test('a file that fails without the mutation is an error', async (t) => {
  const { mutate } = project(t, { [near]: 'assert.equal(roll.sign(1), 0);' });
  assert.deepEqual(await mutate('n < 0', 'invert'), [
    'error',
    `${near} fails without the mutation: it works`,
    near,
    near,
  ]);
});

test('a second command is refused until the first has ended', async (t) => {
  const directory = join(tempDirFor(t), 'mutations');
  {
    await using _first = await lockCache(directory);
    await assert.rejects(lockCache(directory), /^Error: Another command is using /);
  }
  await using _next = await lockCache(directory);
});

test('a store drops the partial line of an interrupted run', (t) => {
  const file = join(tempDirFor(t), 'store');
  new Store(file).set('ä', 1);
  appendFileSync(file, '["b",');
  new Store(file).set('c', null);
  const store = new Store(file);
  assert.deepEqual([store.get('ä'), store.get('b'), store.get('c')], [1, undefined, null]);
});
