/** The local parts of a debug bundle. No file in a log directory is opened. */
import { closeSync, fstatSync, opendirSync, openSync, readSync, statSync } from 'node:fs';
import * as os from 'node:os';
import { join } from 'node:path';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import manifest from '#package.json' with { type: 'json' };
import type { Bundle } from './bundle.ts';

const logTailBytes = 8 * 1024 * 1024;
/** For each log directory. */
const maxFiles = 20_000;

/** Environment variables are omitted, because they hold passwords in containers. */
export function machineInfo(): object {
  return {
    millrace: manifest.version,
    node: process.version,
    time: new Date().toISOString(),
    host: os.hostname(),
    system: `${os.type()} ${os.release()} ${os.arch()}`,
    processor: os.cpus()[0]?.model,
    cores: os.availableParallelism(),
    loadAverage: os.loadavg(),
    memoryBytes: { total: os.totalmem(), available: process.availableMemory(), limit: process.constrainedMemory() },
  };
}

/** The properties of a node of this machine, and the names, sizes and times of its files. */
export async function addNodeFiles(bundle: Bundle, folder: string, file: string): Promise<void> {
  const properties = await bundle.add(`${folder}/properties.json`, () =>
    bundle.secrets.withoutSecrets(readPropertiesAsWritten(file)),
  );
  const named = [properties?.['log.dirs'] ?? properties?.['log.dir'] ?? '', properties?.['metadata.log.dir'] ?? ''];
  const directories = new Set(named.flatMap((list) => list.split(',').map((path) => path.trim())));
  directories.delete('');
  for (const [at, directory] of [...directories].entries()) {
    await bundle.add(`${folder}/files-${at + 1}.txt`, () => {
      const lines = [...filesIn(directory, 1).take(maxFiles + 1)];
      return [...lines.slice(0, maxFiles).sort(), ...(lines.length > maxFiles ? ['and more'] : []), ''].join('\n');
    });
  }
}

function* filesIn(directory: string, depth: number): Generator<string> {
  using entries = opendirSync(directory);
  for (let entry = entries.readSync(); entry !== null; entry = entries.readSync()) {
    const path = join(directory, entry.name);
    // A running node may delete files concurrently, and `lost+found` belongs to root.
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined || entry.name === 'lost+found') continue;
    if (stats.isDirectory() && depth > 0) yield* filesIn(path, depth - 1);
    else yield `${path} ${stats.size} ${stats.mtime.toISOString()}`;
  }
}

/** The last complete lines of a node's output. Throws for binary files, because segments also end in `.log`. */
export function logTail(path: string): string {
  if (!statSync(path).isFile()) throw new Error(`${path} is not a file`);
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const read = (from: number, length: number): Buffer => {
      const bytes = Buffer.alloc(length);
      return bytes.subarray(0, readSync(file, bytes, 0, length, from));
    };
    // A segment begins with an offset, whose first byte is 0.
    if (read(0, 8).includes(0)) throw new Error(`${path} is not a text file, and may contain records`);
    const from = Math.max(0, size - logTailBytes);
    const text = read(from, size - from).toString();
    return from === 0 ? text : text.slice(text.indexOf('\n') + 1);
  } finally {
    closeSync(file);
  }
}
