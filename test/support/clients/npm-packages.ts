/** Installs packages that are too large to be dev dependencies on demand, into a cache in the checkout. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { runCommand } from '../nodes/run-command.ts';

const cache = resolve(import.meta.dirname, '../../../.cache/npm');
const installTimeoutMs = 600_000;

/** Installs the packages of the lock file in `project`, once for each version of it. Returns their parent folder. */
export async function lockedPackages(project: string): Promise<string> {
  const lock = readFileSync(join(project, 'package-lock.json'));
  const folder = join(cache, `${basename(project)}-${createHash('sha1').update(lock).digest('hex').slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}.`);
  try {
    for (const file of ['package.json', 'package-lock.json']) cpSync(join(project, file), join(partial, file));
    const args = ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
    const { code, stderr } = await runCommand('npm', args, { cwd: partial, timeoutMs: installTimeoutMs });
    if (code !== 0) throw new Error(`npm could not install the packages of ${project}: ${stderr}`);
    // Another process may have installed them in the meantime.
    if (!existsSync(folder)) renameSync(partial, folder);
    return folder;
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
