/**
 * Fails if a name that a release had is gone: `node tools/surface/main.ts`. With `--record COMMIT` it writes the names
 * of this checkout as those of a release. The types of the exports are checked by tsc, in COMMIT/assignable.ts.
 */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { currentSurface } from './current.ts';

const { record } = parseArgs({ options: { record: { type: 'string' } } }).values;
const current = await currentSurface();
if (record !== undefined) {
  mkdirSync(join(import.meta.dirname, record), { recursive: true });
  writeFileSync(join(import.meta.dirname, record, 'names.txt'), `${current.join('\n')}\n`);
}
const present = new Set(current);
const files = globSync('*/names.txt', { cwd: import.meta.dirname });
if (files.length === 0) throw new Error('no release is recorded');
for (const file of files) {
  const names = readFileSync(join(import.meta.dirname, file), 'utf8')
    .trim()
    .split('\n');
  for (const name of names.filter((each) => !present.has(each))) {
    process.stderr.write(`Release ${dirname(file)} had this, and it is gone: ${name}\n`);
    process.exitCode = 1;
  }
}
