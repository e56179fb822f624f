import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import test from 'node:test';
import { repositoryRoot } from '../../../../tools/source-files.ts';
import type { Outcome } from '../../../../tools/test/outcome.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const tools = join(repositoryRoot, 'tools/test');

test('what came of each file of tests: well, wrong, broken off, and ended badly after its tests', (t) => {
  const directory = tempDirFor(t, 'millrace-outcomes-');
  const sources = {
    'well.test.mjs': `import test from 'node:test'; test('well', () => {}); test('later', { todo: true }, () => {});`,
    'wrong.test.mjs': `import test from 'node:test'; test('wrong', () => { throw new Error('x'); });`,
    'broken.test.mjs': `process.kill(process.pid, 'SIGKILL');`,
    'status.test.mjs': `import test from 'node:test'; test('well', () => {}); process.on('exit', () => process.exit(3));`,
  };
  const path = (name: string): string => relative(repositoryRoot, join(directory, name));
  for (const [name, source] of Object.entries(sources)) writeFileSync(join(directory, name), source);
  const program = `
    import { runFiles } from ${JSON.stringify(join(tools, 'run-files.ts'))};
    import { Schedule } from ${JSON.stringify(join(tools, 'schedule.ts'))};
    const outcomes = await runFiles(new Schedule(${JSON.stringify(Object.keys(sources).map(path))}, new Map(), 2));
    process.stderr.write(JSON.stringify(outcomes));`;
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  writeFileSync(join(directory, 'runner.mjs'), program);
  const { stdout, stderr } = spawnSync(process.execPath, [join(directory, 'runner.mjs')], { env, encoding: 'utf8' });
  const outcomes = JSON.parse(stderr) as readonly Outcome[];
  const found = Object.fromEntries(outcomes.map(({ file, counts, failures }) => [file, { ...counts, failures }]));
  const passed = { tests: 1, passed: 1, failures: [] };
  const expected = {
    'well.test.mjs': { ...passed, tests: 2, todo: 1 },
    'wrong.test.mjs': { tests: 1, passed: 0, failures: ['wrong'] },
    'broken.test.mjs': { tests: 1, passed: 0, failures: [join(directory, 'broken.test.mjs')] },
    'status.test.mjs': { tests: 2, passed: 1, failures: [join(directory, 'status.test.mjs')] },
  };
  for (const [name, counts] of Object.entries(expected)) assert.partialDeepStrictEqual(found[path(name)], counts, name);
  assert.match(stdout, /✔ well/);
  assert.match(stdout, /failing tests:[\s\S]*✖ wrong/);
  if (process.platform === 'linux') assert.ok(outcomes.some(({ cpuSeconds }) => cpuSeconds > 0));
});
