/**
 * Runs the embedded test node (embedded.ts) from the adjacent bundle, with bytecode cached by an earlier run. Node's
 * own compile cache covers only code compiled during module loading. Startup calls two thousand more functions, and
 * compiling them would take a third of its time.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire, getCompileCacheDir } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const file = fileURLToPath(new URL('./embedded.cjs', import.meta.url));
const bytes = readFileSync(file);
const directory = getCompileCacheDir();
/** Undefined if the user turned Node's cache off. Its directory differs for each V8, and for flags that change bytecode. */
const cache = directory && join(directory, `millrace-embedded-${bytes.length}-${crc32(bytes).toString(16)}`);

const cachedData = cache === undefined ? undefined : readIfPresent(cache);
const source = `(function (require, module, __filename, __dirname) {${bytes.toString()}\n})`;
const script = new Script(source, { filename: file, ...(cachedData === undefined ? {} : { cachedData }) });
if (cache !== undefined && script.cachedDataRejected !== false) process.on('exit', () => writeCodeCache(cache));
script.runInThisContext()(createRequire(file), { exports: {} }, file, dirname(file));

function readIfPresent(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    // There is no cache yet, or it belongs to another user, so compile from source.
    return undefined;
  }
}

function writeCodeCache(path: string): void {
  try {
    writeFileSync(`${path}.${process.pid}`, script.createCachedData());
    renameSync(`${path}.${process.pid}`, path);
  } catch {
    // The disk is full, or the directory belongs to another user. The next start compiles again.
  }
}
