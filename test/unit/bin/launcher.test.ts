import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { commandOf } from '#bin/command-words.js';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const root = resolve(import.meta.dirname, '../../..');
const git = (...words: string[]): string => execFileSync('git', words, { cwd: root, encoding: 'utf8' });

test('the first argument is a command unless it could be a file, and help works after any argument', () => {
  const cases: readonly (readonly [string, string | null])[] = [
    ['', null],
    ['start', null],
    ['start topic', null],
    ['server.properties --override a=b', null],
    ['config/node', null],
    ['LICENSE', null],
    ['--port 0 --json', null],
    ['topic list', 'topic list'],
    ['topics', 'topics'],
    ['engine', 'engine'],
    ['--server h:1 topic list', '--server h:1 topic list'],
    ['--server=h:1 topic list', '--server=h:1 topic list'],
    ['--port=0', null],
    ['start --help', 'start --help'],
    ['server.properties -h', 'start --help'],
    ['topic create --help', 'topic create --help'],
  ];
  const directory = process.cwd();
  process.chdir(root);
  try {
    for (const [line, expected] of cases) {
      assert.equal(commandOf(line.split(' ').filter(Boolean))?.join(' ') ?? null, expected, line);
    }
  } finally {
    process.chdir(directory);
  }
});

test('scripts that users and npm run are executable in git', () => {
  const { bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { bin: Record<string, string> };
  const commands = new Set(Object.values(bin));
  const lines = git('ls-files', '--stage', 'bin').trimEnd().split('\n');
  for (const line of lines) {
    const [, mode, path] = /^(\d+) \S+ \d\t(.*)$/.exec(line)!;
    const isProgram = commands.delete(path!) || readFileSync(join(root, path!), 'utf8').startsWith('#!');
    if (isProgram) assert.equal(mode, '100755', path);
  }
  assert.deepEqual([...commands], []);
});

test("bin/millrace prefers the Node installed by `npm ci` to the system's, even through symlinks", (t) => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  const link = join(tempDirFor(t), 'millrace');
  symlinkSync(join(root, 'bin/millrace'), link);
  // No other Node is on this path.
  const env = { ...process.env, PATH: '/usr/bin:/bin' };
  assert.equal(execFileSync(link, ['--version'], { env, encoding: 'utf8' }), `${version}\n`);
});

test('a clone without a complete `npm ci` fails with a one-sentence error', (t) => {
  const clone = tempDirFor(t);
  for (const path of ['bin', 'package.json']) cpSync(join(root, path), join(clone, path), { recursive: true });
  mkdirSync(join(clone, 'engine/protocol'), { recursive: true });
  for (const words of [['millrace.js'], ['millrace.js', 'topic', 'list'], ['command.js', 'kafka-topics']]) {
    const [file, ...parameters] = words;
    const { status, stderr } = spawnSync(process.execPath, [join(clone, 'bin', file!), ...parameters]);
    assert.match(String(stderr), /^millrace: this checkout has no codecs yet .*: run `npm ci` first\n$/);
    assert.equal(status, 1);
  }
});

test('a start after `git pull` regenerates missing or stale codecs', (t) => {
  const clone = tempDirFor(t);
  for (const path of ['bin', 'package.json', 'tools/generate', 'engine/protocol/schemas']) {
    cpSync(join(root, path), join(clone, path), { recursive: true });
  }
  const codecs = join(clone, 'engine/protocol/generated/fetch-request.js');
  // This clone has no broker code, so each start exits quickly.
  const start = () => spawnSync(process.execPath, [join(clone, 'bin/millrace.js')]);
  assert.equal(String(start().stdout), '');
  assert.ok(existsSync(codecs));
  rmSync(codecs);
  start();
  assert.ok(!existsSync(codecs), 'the schemas are older');
  const soon = new Date(Date.now() + 60_000);
  utimesSync(join(clone, 'engine/protocol/schemas/headers.schema'), soon, soon);
  start();
  assert.ok(existsSync(codecs));
});
