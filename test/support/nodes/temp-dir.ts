import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import './no-cloud-credentials.ts';

const made = new Set<string>();
let watching = false;
/** `MILLRACE_KEEP_DATA=1` leaves all directories of a test for a look at them, and prints their names. */
const isKept = process.env.MILLRACE_KEEP_DATA === '1';

/** Makes an empty directory under the system's temporary one, or under `parent`. It is removed when the process ends, if not before. */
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

/** Removes a directory made by `makeTempDir`, with all that is in it. */
export function removeTempDir(path: string): void {
  if (!isKept) rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  made.delete(path);
}

/**
 * A directory for the time of one test. It cannot always be removed while a node uses it, and a hook that throws skips
 * the later hooks that stop the node. A failed removal is therefore repeated after those.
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
