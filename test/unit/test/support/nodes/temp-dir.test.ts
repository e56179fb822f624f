import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { test } from 'node:test';

const helper = new URL('../../../../support/nodes/temp-dir.ts', import.meta.url);
const program = `
  import { writeFileSync } from 'node:fs';
  import { makeTempDir, removeTempDir } from '${helper}';
  const paths = [makeTempDir(), makeTempDir()];
  for (const path of paths) writeFileSync(path + '/file', 'data');
  removeTempDir(paths[0]);
  console.log(paths.join(' '));
`;

function directoriesOf(env: Readonly<Record<string, string>>): { paths: string[]; stderr: string } {
  const parameters = ['--input-type=module', '--eval', program];
  const { status, stdout, stderr } = spawnSync(process.execPath, parameters, {
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr);
  return { paths: stdout.trim().split(' '), stderr };
}

test('temporary directories are removed on exit, unless MILLRACE_KEEP_DATA=1', (t) => {
  for (const path of directoriesOf({ MILLRACE_KEEP_DATA: '' }).paths) assert.ok(!existsSync(path));
  const { paths, stderr } = directoriesOf({ MILLRACE_KEEP_DATA: '1' });
  t.after(() => {
    for (const path of paths) rmSync(path, { recursive: true });
  });
  for (const path of paths) {
    assert.equal(readFileSync(`${path}/file`, 'utf8'), 'data');
    assert.ok(stderr.includes(`kept: ${path}\n`));
  }
});
