import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { realDisk } from '../../../../support/worlds/real-disk.ts';

const { O_DIRECT, O_DSYNC } = fs.constants;

/** Writes two blocks, while `refusal` decides the error code of each open. Returns the flags of the opens. */
async function writeBlocks(t: TestContext, refusal: (flags: number, count: number) => string | false) {
  const root = tempDirFor(t);
  const disk = realDisk(root);
  const other = disk.file('other');
  await completed((done) => disk.write(other, 0, [Uint8Array.of(1)], done));
  const opens: number[] = [];
  const { open } = fs;
  t.mock.method(fs, 'open', (path: string, flags: number, mode: number, done: (error: Error | null) => void) => {
    const code = refusal(flags, opens.push(flags));
    if (code === false) open(path, flags, mode, done);
    else done(Object.assign(new Error(code), { code }));
  });
  const file = disk.openSynchronous('journal');
  for (const block of [1, 0])
    await completed((done) => file.write(4096 * block, file.allocate(4096).fill(block + 7), done));
  await completed((done) => file.close(done));
  await completed((done) => disk.close(other, done));
  assert.deepEqual(
    fs.readFileSync(join(root, 'journal')),
    Buffer.concat([Buffer.alloc(4096, 7), Buffer.alloc(4096, 8)]),
  );
  return opens;
}

test('a synchronous file stays synchronous on a file system without O_DIRECT', async (t) => {
  const opens = await writeBlocks(t, (flags) => (flags & O_DIRECT) !== 0 && 'EINVAL');
  assert.equal(opens.at(-1)! & (O_DIRECT | O_DSYNC), O_DSYNC);
  assert.ok(opens.length <= 2, `${opens.length} opens`);
});

test('a synchronous file takes the descriptor of a segment if there is no other', async (t) => {
  assert.ok((await writeBlocks(t, (_, count) => count === 1 && 'EMFILE')).length >= 2);
});
