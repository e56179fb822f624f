import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { rotateIfFull, serverLogPath, serverLogWriter } from '#engine/io/server-log.ts';

test('a writer follows rotations, which keep nine old files', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'server-log-'));
  const path = join(folder.path, 'server.log');
  const write = serverLogWriter(path, assert.fail);
  for (const letter of 'abcdefghijklmnopqrstuvwxy') {
    write(letter);
    rotateIfFull(path, 2);
  }
  assert.equal(readdirSync(folder.path).length, 10);
  assert.deepEqual(
    ['', '.1', '.9'].map((suffix) => readFileSync(path + suffix, 'utf8')),
    ['y', 'wx', 'gh'],
  );
});

test('a failure is reported once, and writing resumes after it', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'server-log-'));
  const [directory, failures] = [join(folder.path, 'logs'), [] as string[]];
  writeFileSync(directory, '');
  const write = serverLogWriter(join(directory, 'server.log'), (reason) => failures.push(reason));
  write('a');
  write('b');
  rmSync(directory);
  write('c');
  assert.deepEqual([failures.length, readFileSync(join(directory, 'server.log'), 'utf8')], [1, 'c']);
});

test('server.log is written in LOG_DIR, and only if that is set', (t) => {
  const env: NodeJS.ProcessEnv = {};
  t.mock.property(process, 'env', env);
  const pathWith = (directory: string | undefined) => {
    env.LOG_DIR = directory;
    return serverLogPath();
  };
  assert.deepEqual(['/var/log/kafka', 'logs', '', undefined].map(pathWith), [
    '/var/log/kafka/server.log',
    resolve('logs/server.log'),
    null,
    null,
  ]);
});
