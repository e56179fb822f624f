import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isBundled } from '#bin/source-stamp.js';

let found: string | undefined;

/** The path of an embedded node's entry point. Installed packages and built checkouts use the bundle. */
export function nodeProgram(): string {
  if (found === undefined) {
    const root = packageRoot(dirname(fileURLToPath(import.meta.url)));
    found = join(root, isBundled(root, 'broker') ? 'dist/workers/cached-embedded.cjs' : 'workers/embedded.ts');
  }
  return found;
}

/** This module lies in features/embed/ of a checkout, and in dist/embed/ of a package. */
function packageRoot(directory: string): string {
  if (existsSync(join(directory, 'bin/millrace.js'))) return directory;
  const parent = dirname(directory);
  if (parent === directory)
    throw new Error(`Millrace is not installed completely: files are missing next to ${import.meta.url}`);
  return packageRoot(parent);
}
