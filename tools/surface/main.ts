/**
 * `node tools/surface/main.ts` fails if a name of the last release is gone, and `--record` makes this checkout's names
 * those of the last release. tsc checks the exported types through release/assignable.ts.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { currentSurface } from './current.ts';
import { exceptions, surfaceProblems } from './exceptions.ts';

const path = join(import.meta.dirname, 'release/names.txt');
const current = await currentSurface();
if (parseArgs({ options: { record: { type: 'boolean' } } }).values.record) {
  writeFileSync(path, `${current.join('\n')}\n`);
}
for (const problem of surfaceProblems(readFileSync(path, 'utf8').trim().split('\n'), current, exceptions)) {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 1;
}
