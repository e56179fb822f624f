/** Compiles the harness's C programs with the system's cc, once per version of their source. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..');

/** Returns the path of the executable. */
export function compile(source: string): string {
  return compileCached(join(root, 'bench', source), '', []);
}

/** Returns the path of the output, which ends with `suffix`. */
export function compileCached(path: string, suffix: string, flags: readonly string[]): string {
  const source = relative(root, path);
  const digest = digestOf(path);
  const directory = join(root, '.cache/bench');
  const program = join(directory, `${source.replaceAll('/', '-').replace(/\.c$/, '')}-${digest}${suffix}`);
  if (existsSync(program)) return program;
  mkdirSync(directory, { recursive: true });
  const partial = `${program}.${process.pid}`;
  const done = spawnSync('cc', ['-O2', '-Wall', '-Wextra', '-pthread', '-o', partial, path, ...flags], {
    encoding: 'utf8',
  });
  if (done.status !== 0) throw new Error(`cc could not compile ${source}: ${done.error?.message ?? done.stderr}`);
  renameSync(partial, program);
  return program;
}

/** Hashes a source file and the local headers that it includes. */
function digestOf(path: string): string {
  const source = readFileSync(path, 'utf8');
  const headers = [...source.matchAll(/^#include "(.+)"$/gm)].map(([, name]) =>
    readFileSync(join(dirname(path), name)),
  );
  return [source, ...headers]
    .reduce((hash, part) => hash.update(part), createHash('sha256'))
    .digest('hex')
    .slice(0, 16);
}
