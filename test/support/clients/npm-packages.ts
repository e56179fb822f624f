/** Installs packages that are too large to be dev dependencies on demand, into a cache in the checkout. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

const installTimeoutMs = 600_000;

/** The folder from which programs can `require` the package. */
export function packageFolder(name: string, version: string): string {
  const folder = resolve(import.meta.dirname, '../../../.cache/npm', `${name.replace('/', '-')}-${version}`);
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}.`);
  try {
    writeFileSync(`${partial}/package.json`, '{}');
    const args = ['install', '--ignore-scripts', '--no-audit', '--no-fund', `${name}@${version}`];
    const done = spawnSync('npm', args, { cwd: partial, encoding: 'utf8', timeout: installTimeoutMs });
    if (done.status !== 0) throw new Error(`npm could not install ${name}: ${done.stderr}`);
    // Another process may have installed it in the meantime.
    if (!existsSync(folder)) renameSync(partial, folder);
    return folder;
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
