/** Packs and installs the npm package, so that tests see what users get. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { listFiles } from '#tools/source-files.ts';
import { findProgram } from './find-program.ts';
import { makeTempDir } from './temp-dir.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The paths that `npm pack` reads. The rest of the repository is not copied. */
const packed =
  /^(?:bench\/harness|bin|cli|client|config|engine|features|native-bindings|tools|workers)\/|^(?:package\.json|tsconfig\.json|README\.md|LICENSE)$/;

/** Copies the files that `npm pack` reads to a new folder, without installed packages. */
export function copySources(): string {
  const copy = join(makeTempDir('millrace-pack-'), 'millrace');
  for (const file of listFiles().filter((name) => packed.test(name))) cpSync(join(root, file), join(copy, file));
  return copy;
}

let path: string | undefined;

/**
 * Runs `npm pack` on the current sources, once per process. It packs a copy, so that the checkout's dist/ stays
 * unchanged for other tests.
 */
export function packedPackage(): string {
  if (path !== undefined) return path;
  const copy = copySources();
  for (const name of ['node_modules', '.git']) symlinkSync(join(root, name), join(copy, name));
  const name = run('npm', ['pack', '--silent'], copy, process.env).trim().split('\n').at(-1)!;
  path = join(copy, name);
  return path;
}

export interface Installation {
  readonly directory: string;
  /** A minimal environment with `node` and npm, but no compiler on the PATH. */
  readonly env: NodeJS.ProcessEnv;
}

/** The programs that npm and our scripts call, plus git for installing from a repository. */
const programs = ['npm', 'npx', 'sh', 'git', 'readlink', 'dirname', 'basename', 'sed', 'grep', 'ls', 'uname', 'cat'];

/** Installs a package from `packedPackage()` or a URL into an empty folder, using the given `node`. */
export function installPackage(spec: string, node: string): Installation {
  const directory = makeTempDir('millrace-install-');
  const path = join(directory, 'path');
  mkdirSync(path);
  symlinkSync(node, join(path, 'node'));
  for (const name of programs) {
    const program = findProgram(name);
    if (program !== null) symlinkSync(program, join(path, name));
  }
  const { NODE_OPTIONS: _, NODE_TEST_CONTEXT: __, ...rest } = process.env;
  const env = { ...rest, PATH: path };
  writeFileSync(join(directory, 'package.json'), '{ "name": "an-empty-folder", "private": true }\n');
  run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', spec], directory, env);
  return { directory, env };
}

/** Returns the program's output, or throws if it fails. */
export function run(program: string, parameters: readonly string[], cwd: string, env: NodeJS.ProcessEnv): string {
  const { status, stdout, stderr, error } = spawnSync(program, parameters, { cwd, env, encoding: 'utf8' });
  if (status !== 0)
    throw error ?? new Error(`${program} ${parameters.join(' ')} ended with ${status}: ${stdout}${stderr}`);
  return stdout;
}
