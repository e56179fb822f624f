/** Millrace as it is shipped: `node bin/millrace.js server.properties`. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { launch, type Target } from '../target.ts';
import type { NodeFiles } from './node-properties.ts';

const thisCheckout = resolve(import.meta.dirname, '../..');
const entry = 'bin/millrace.js';

export function canStartOurs(checkout = thisCheckout): boolean {
  return existsSync(join(checkout, entry));
}

/** `compileCache` is Node's compile cache directory, which is empty for a cold start. */
export function startOurs(
  files: NodeFiles,
  compileCache = join(files.directory, 'compile-cache'),
  env: Readonly<Record<string, string>> = {},
  spawned?: (pid: number) => void,
  checkout = thisCheckout,
): Promise<Target> {
  return launch({
    name: 'ours',
    command: process.execPath,
    args: [join(checkout, entry), files.file],
    env: { NODE_COMPILE_CACHE: compileCache, ...env },
    port: files.port,
    directory: files.directory,
    spawned,
  });
}

/** The counters that a Millrace broker logs at shutdown. */
export interface Counters {
  readonly producedBytes: number;
  readonly fetchedBytes: number;
  readonly copiedProduceBytes: number;
  readonly copiedFetchBytes: number;
  readonly connectionsByShard: readonly number[];
}

/**
 * Parses the structured `counters` log line that the broker writes to either stream at shutdown. Returns null if there
 * is none.
 */
export function readCounters(output: string): Counters | null {
  const lines = output.split('\n').filter((line) => line.startsWith('{') && line.includes('"counters"'));
  const last = lines.at(-1);
  return last === undefined ? null : JSON.parse(last).counters;
}
