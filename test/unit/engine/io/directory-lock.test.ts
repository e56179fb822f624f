import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { type DirectoryLockError, lockDirectories, lockDirectory } from '#engine/io/directory-lock.ts';
import { holderIn } from '#engine/io/file-lock.ts';
import { isPortable } from '#native/portable.ts';
import { javaProgram } from '../../../support/apache/java-program.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

const support = join(import.meta.dirname, '../../../support');

interface Holder {
  readonly child: ChildProcess;
  /** The first line of standard output, or of standard error if the process exited without output. */
  readonly word: string;
}

async function start(t: TestContext, command: string, args: string[]): Promise<Holder> {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'] });
  t.after(() => child.kill('SIGKILL'));
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  const [first] = (await Promise.race([once(child.stdout, 'data'), once(child, 'close')])) as unknown[];
  return { child, word: first instanceof Buffer ? first.toString().trim() : errors.trim() };
}

const lockWithMillrace = (t: TestContext, ...directories: string[]) =>
  start(t, process.execPath, [join(support, 'nodes/lock-holder.ts'), ...directories]);
const lockWithJava = (t: TestContext, directory: string) =>
  start(t, 'java', [...javaProgram(join(support, 'apache/java/LockHolder.java')), join(directory, '.lock')]);

it('rejects a second start with a one-line error, and creates no file except .lock', async (t) => {
  const directory = tempDirFor(t);
  const other = tempDirFor(t);
  const first = await lockWithMillrace(t, directory);
  assert.equal(first.word, 'locked');
  const second = await lockWithMillrace(t, other, directory);
  assert.match(second.word, /^log directory \S+ is in use by (another process|process \d+ \(.+\))$/);
  assert.ok(second.word.includes(directory));
  assert.ok(isPortable || second.word.includes(`process ${first.child.pid}`));
  assert.equal(second.child.exitCode, 3);
  assert.deepEqual(readdirSync(directory), ['.lock']);
  const [lock] = await lockDirectories([other]);
  await lock!.release();
});

it('is free again after a release, an exit or kill -9', async (t) => {
  const directory = tempDirFor(t);
  const released = await lockDirectory(directory);
  await released.release();
  const ended = await lockWithMillrace(t, directory);
  assert.equal(ended.word, 'locked');
  ended.child.stdin!.end();
  await once(ended.child, 'close');
  const killed = await lockWithMillrace(t, directory);
  assert.equal(killed.word, 'locked');
  killed.child.kill('SIGKILL');
  await once(killed.child, 'close');
  const again = await lockWithMillrace(t, directory);
  assert.equal(again.word, 'locked');
});

it('rejects a duplicate directory in one process, and releases the locks acquired so far', async (t) => {
  const directory = tempDirFor(t);
  const held = (error: DirectoryLockError) => error.reason === 'held' && /^log directory/.test(error.message);
  await assert.rejects(lockDirectories([directory, directory]), held);
  const lock = await lockDirectory(directory);
  await assert.rejects(lockDirectory(directory), held);
  await lock.release();
});

it('reports a missing directory', async (t) => {
  await assert.rejects(
    lockDirectory(join(tempDirFor(t), 'absent')),
    (error: DirectoryLockError) => error.reason === 'unavailable' && /ENOENT/.test(error.message),
  );
});

it("is mutually exclusive with Apache Kafka's lock", async (t) => {
  if (findProgram('java') === null && !skipForWant(t, 'Java')) return;
  const directory = tempDirFor(t);
  const java = await lockWithJava(t, directory);
  assert.equal(java.word, 'locked');
  await assert.rejects(lockDirectory(directory), (error: DirectoryLockError) => error.reason === 'held');
  java.child.stdin!.end();
  await once(java.child, 'close');
  const lock = await lockDirectory(directory);
  assert.equal((await lockWithJava(t, directory)).word, 'refused');
  await lock.release();
  assert.equal((await lockWithJava(t, directory)).word, 'locked');
});

it("finds the holder in the kernel's lock table", () => {
  const locks = [
    '1: FLOCK  ADVISORY  WRITE 7 fe:00:42 0 EOF',
    '2: POSIX  ADVISORY  WRITE 8 fe:00:421 0 EOF',
    '3: POSIX  ADVISORY  WRITE 9 fe:00:42 1073741824 1073742335',
    '3: -> POSIX  ADVISORY  WRITE 10 fe:00:43 0 EOF',
  ].join('\n');
  assert.equal(holderIn(locks, 42n), 9);
  assert.equal(holderIn(locks, 43n), null);
  assert.equal(holderIn('', 42n), null);
});
