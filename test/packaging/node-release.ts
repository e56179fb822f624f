import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

const cache = resolve(import.meta.dirname, '../../.cache');
const own = `${process.versions.node.split('.')[0]}`;

/** The Node releases that the package is tested with. */
export const nodeReleases = { 24: '24.24.0', 26: '26.15.1' } as const;

/**
 * Returns the path of that Node release: the running executable, or a copy that npm installs into the checkout's cache.
 */
export function nodeRelease(major: keyof typeof nodeReleases): string {
  if (String(major) === own) return process.execPath;
  const name = `node-${process.platform}-${process.arch}`;
  const folder = join(cache, `${name}-${nodeReleases[major]}`);
  const program = join(folder, 'node_modules', name, 'bin/node');
  if (existsSync(program)) return program;
  mkdirSync(cache, { recursive: true });
  const partial = mkdtempSync(join(cache, 'node-'));
  const wanted = ['install', '--prefix', partial, '--no-audit', '--no-fund', `${name}@${nodeReleases[major]}`];
  const { status, stderr } = spawnSync('npm', wanted, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`npm could not install ${name}: ${stderr}`);
  // Another test file may have installed it meanwhile.
  if (existsSync(program)) rmSync(partial, { recursive: true });
  else renameSync(partial, folder);
  return program;
}
