/**
 * `node tools/surface/main.ts` fails if a released name has been removed. `--record COMMIT` saves this checkout's names
 * as that release's surface. tsc checks the exported types through COMMIT/assignable.ts.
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
