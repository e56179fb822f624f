import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { dataDirectoryMode, dataFileMode } from '#engine/base/file-modes.ts';
import { callByCall, durableOperations } from '#engine/io/disk/durable-operations.ts';
import { durableNames } from '#native/durable-names.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';

test('the parent of an existing directory is synced too, in case the creator was killed before its sync', async (t) => {
  const home = tempDirFor(t);
  const opened = t.mock.method(fs, 'open');
  const synced = (): unknown[] => opened.mock.calls.map((call) => call.arguments[0]);
  await callByCall.makeDirectory(join(home, 'a', 'b'));
  assert.deepEqual(synced(), [join(home, 'a'), home]);
  opened.mock.resetCalls();
  mkdirSync(join(home, 'c'));
  await callByCall.makeDirectory(join(home, 'c'));
  assert.deepEqual(synced(), [home]);
});

for (const [name, operations] of [
  ['call by call', callByCall],
  ['at once', durableOperations],
] as const) {
  test(`${name}: other users get no access to what is created, whatever the umask`, async (t) => {
    const [home, umask] = [tempDirFor(t), process.umask(0)];
    t.after(() => process.umask(umask));
    await operations.makeDirectory(join(home, 'a', 'b'));
    await operations.replaceFile(join(home, 'a', 'file'), Buffer.from('x'), true);
    const modes = ['a', 'a/b', 'a/file'].map((name) => statSync(join(home, name)).mode & 0o777);
    assert.deepEqual(modes, [dataDirectoryMode, dataDirectoryMode, dataFileMode]);
  });

  test(`${name}: directories and files are created, replaced and removed`, async (t) => {
    const home = tempDirFor(t);
    const at = (...names: string[]): string => join(home, ...names);
    await operations.makeDirectory(at('a', 'b', 'c'));
    await operations.makeDirectory(at('a', 'b'));
    await operations.replaceFile(at('a', 'b', 'file'), Buffer.from('first, and longer'), true);
    await operations.replaceFile(at('a', 'b', 'file'), Buffer.from('second'), false);
    assert.deepEqual(readdirSync(at('a', 'b')), ['c', 'file'], 'the temporary file is gone');
    assert.equal(readFileSync(at('a', 'b', 'file'), 'utf8'), 'second');
    await operations.replaceFile(at('a', 'empty'), new Uint8Array(0), true);
    assert.equal(readFileSync(at('a', 'empty'), 'utf8'), '');
    await operations.syncFile(at('a', 'empty'));
    await operations.syncDirectory(at('a'));

    mkdirSync(at('kept'));
    symlinkSync(at('kept'), at('a', 'b', 'c', 'link'));
    writeFileSync(at('kept', 'file'), '');
    await operations.removeDirectory(at('a', 'b'));
    await operations.removeDirectory(at('a', 'b'));
    assert.deepEqual(readdirSync(at('a')), ['empty']);
    assert.deepEqual(readdirSync(at('kept')), ['file'], 'what a link leads to stays');
  });

  test(`${name}: kernel errors keep their code`, async (t) => {
    const home = tempDirFor(t);
    const file = join(home, 'file');
    writeFileSync(file, '');
    const fails = (done: Promise<void>, code: string) => assert.rejects(done, { code });
    await fails(operations.makeDirectory(file), 'EEXIST');
    await fails(operations.makeDirectory(join(file, 'below')), 'ENOTDIR');
    await fails(operations.syncDirectory(join(home, 'absent')), 'ENOENT');
    await fails(operations.syncFile(join(home, 'absent')), 'ENOENT');
    await fails(operations.replaceFile(join(home, 'absent', 'file'), Buffer.from('x'), true), 'ENOENT');
    await fails(operations.replaceFile(home, Buffer.from('x'), true), 'EISDIR');
    await fails(operations.removeDirectory(file), 'ENOTDIR');
  });
}

test('eviction keeps unsynced writes, and reports a file that cannot be opened', { skip: !durableNames }, async (t) => {
  const home = tempDirFor(t);
  writeFileSync(join(home, 'file'), 'not synced');
  mkdirSync(join(home, 'inner'));
  for (const path of [home, join(home, 'missing')]) assert.equal(await durableNames!.evictFiles(path), 0);
  assert.equal(readFileSync(join(home, 'file'), 'utf8'), 'not synced');
  symlinkSync('loop', join(home, 'loop'));
  assert.equal(await durableNames!.evictFiles(home), constants.errno.ELOOP);
});
