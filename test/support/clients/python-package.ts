/** Packages for Python, which pip installs once into a cache in the checkout. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { findProgram } from '../nodes/find-program.ts';
import { type Skippable, skipForWant } from '../nodes/skip.ts';

const installTimeoutMs = 300_000;

/**
 * The environment in which Python finds the package; null if the test is skipped.
 *
 * @param name may end with extras in brackets.
 */
export function requirePythonPackage(
  t: Skippable,
  name: string,
  version: string,
): Readonly<Record<string, string>> | null {
  const folder = resolve(import.meta.dirname, `../../../.cache/python/${name.replace(/\W+/g, '-')}-${version}`);
  if (existsSync(folder) || (findProgram('python3') !== null && install(`${name}==${version}`, folder))) {
    return { PYTHONPATH: folder };
  }
  return skipForWant(t, `${name} for Python`) || null;
}

function install(requirement: string, folder: string): boolean {
  mkdirSync(dirname(folder), { recursive: true });
  const partial = mkdtempSync(`${folder}.`);
  try {
    const args = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--only-binary', ':all:', '--target', partial];
    if (spawnSync('python3', [...args, requirement], { timeout: installTimeoutMs }).status !== 0) return false;
    // Another process may have installed it meanwhile.
    if (!existsSync(folder)) renameSync(partial, folder);
    return true;
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
