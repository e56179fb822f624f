/** The programs in the manual's sections about faults and time run as they are written. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../../../support/nodes/run-command.ts';

const root = join(import.meta.dirname, '../../../..');
const page = readFileSync(join(root, 'docs/getting-started/embedding.md'), 'utf8');

for (const section of ['Faults', 'Time']) {
  test(`the program in the section ${section} runs`, async () => {
    const program = page.split(`\n## ${section}\n`)[1]?.match(/```js\n(.*?)```/s)?.[1];
    assert.match(program ?? '', /assert\.equal/);
    // Within the repository, the package can import itself by its name.
    const { code, stderr } = await runCommand(process.execPath, ['--input-type=module', '-e', program!], { cwd: root });
    assert.equal(code, 0, stderr);
  });
}
