import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import './no-cloud-credentials.ts';

const made = new Set<string>();
let watching = false;
/** `MILLRACE_KEEP_DATA=1` keeps all test directories for inspection, and prints their paths. */
const isKept = process.env.MILLRACE_KEEP_DATA === '1';

/** Creates an empty temporary directory under `parent`. It is removed at process exit at the latest. */
export function makeTempDir(prefix = 'millrace-', parent = tmpdir()): string {
  const path = mkdtempSync(join(parent, prefix));
  made.add(path);
  if (isKept) process.stderr.write(`kept: ${path}\n`);
  if (!watching) {
    watching = true;
    process.on('exit', removeAll);
  }
  return path;
}

/** Recursively removes a directory created by `makeTempDir`. */
export function removeTempDir(path: string): void {
  if (!isKept) rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  made.delete(path);
}

/**
 * Creates a directory for one test. Removal can fail while a node uses it, and a hook that throws would skip the later
 * hooks that stop the node. A failed removal is therefore retried after those hooks.
 */
export function tempDirFor(t: { after(run: () => void): void }, prefix = 'millrace-'): string {
  const path = makeTempDir(prefix);
  t.after(() => {
    try {
      removeTempDir(path);
    } catch {
      t.after(() => removeTempDir(path));
    }
  });
  return path;
}

function removeAll(): void {
  for (const path of made) removeTempDir(path);
}
