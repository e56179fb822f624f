import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';

const cache = resolve(import.meta.dirname, '../../.cache');
const own = `${process.versions.node.split('.')[0]}`;

/** The Node releases that Millrace is tested with. */
export const nodeReleases = { 24: '24.24.0', 26: '26.15.1' } as const;

export type NodeMajor = keyof typeof nodeReleases;

/**
 * Returns the path of that Node release: the running executable, or a copy that npm installs into the checkout's cache.
 */
export function nodeRelease(major: NodeMajor): string {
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

export interface TestRuntime {
  readonly program: string;
  /** With this PATH, `node` is that program. */
  readonly path: string;
  readonly version: string;
}

/** Returns the Node that runs the tests and the processes that they start: that release, or else the running one. */
export function testRuntime(major: NodeMajor | undefined): TestRuntime {
  const program = major === undefined ? process.execPath : nodeRelease(major);
  const path = [dirname(program), process.env.PATH].join(delimiter);
  if (major === undefined) return { program, path, version: process.version };
  const version = execFileSync('node', ['--version'], { env: { ...process.env, PATH: path }, encoding: 'utf8' }).trim();
  if (!version.startsWith(`v${major}.`)) throw new Error(`${program} should be Node ${major}, but is ${version}`);
  return { program, path, version };
}
