import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const root = resolve(import.meta.dirname, '../../..');
/** Fakes an old Node version. */
const old = `data:text/javascript,Object.defineProperty(process,'versions',{value:{...process.versions,node:'20.1.0'}})`;

test('the node and the commands reject an old Node version in one sentence', () => {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { engines: { node: string } };
  const needed = engines.node.replace('>=', '');
  for (const args of [['bin/millrace.js'], ['bin/command.js', 'cluster']]) {
    const command = ['--import', old, ...args];
    const { status, stdout, stderr } = spawnSync(process.execPath, command, { cwd: root, encoding: 'utf8' });
    assert.equal(status, 1);
    assert.equal(stdout, '');
    assert.match(stderr, /^millrace: [^\n]+\n$/);
    assert.ok(stderr.includes(`Node ${needed} or newer is needed`) && stderr.includes('is Node 20.1.0'), stderr);
  }
});

test('bin/millrace.js has no named imports that an old Node lacks', () => {
  // A missing name is a SyntaxError before the version can be checked.
  const source = readFileSync(join(root, 'bin/millrace.js'), 'utf8');
  assert.match(source, /^import '\.\/node-version\.js';$/m);
  assert.doesNotMatch(source, /^import \{.*\} from 'node:module'/m);
});

test('an installation whose Node cannot run here says what to install', (t) => {
  const directory = tempDirFor(t);
  const broken = join(directory, 'node');
  writeFileSync(broken, '#!/bin/sh\nexit 127\n');
  chmodSync(broken, 0o755);
  const env = { ...process.env, PATH: `${directory}:/usr/bin:/bin` };
  const checked = spawnSync('sh', [join(root, 'bin/check-node.sh')], { env, encoding: 'utf8' });
  assert.equal(checked.status, 1);
  assert.match(checked.stderr, /^millrace: .*musl.*npm ci --ignore-scripts && npm run build[^\n]*\n$/);
});
