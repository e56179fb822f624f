import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import manifest from '#package.json' with { type: 'json' };

export const repositoryRoot = fileURLToPath(new URL('..', import.meta.url));

/** Returns the output of a git command in this repository, and throws if it fails. */
export function git(...parameters: string[]): string {
  return execFileSync('git', parameters, { cwd: repositoryRoot, encoding: 'utf8', maxBuffer: 64 << 20 });
}

/** Lists all tracked files, and untracked files that are not ignored, relative to the root. */
export function listFiles(): string[] {
  const output = git('ls-files', '--cached', '--others', '--exclude-standard');
  return output.split('\n').filter((path) => path !== '' && !path.startsWith('node_modules'));
}

export function readSource(path: string): string {
  return readFileSync(join(repositoryRoot, path), 'utf8');
}

export interface Import {
  readonly specifier: string;
  /** The path relative to the root, if the import refers to a file in this repository. */
  readonly target: string | undefined;
}

const importPattern =
  /(?:^|\n)\s*(?:import|export)\s[^'"`;]*?from\s*['"]([^'"]+)['"]|(?:^|\n)\s*import\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)|new URL\(\s*['"](\.[^'"]+\.ts)['"]/g;

/** The subpath imports of package.json, each with its top-level folder, such as `#engine/` and `engine/`. */
const aliases: ReadonlyMap<string, string> = new Map(
  Object.entries(manifest.imports)
    .filter(([alias]) => alias.endsWith('/*'))
    .map(([alias, folder]) => [alias.slice(0, -1), folder.slice('./'.length, -1)]),
);

export function importsOf(path: string, source: string): Import[] {
  const found: Import[] = [];
  for (const match of source.matchAll(importPattern)) {
    const specifier = match[1] ?? match[2] ?? match[3] ?? match[4]!;
    found.push({ specifier, target: resolveInternal(path, specifier) });
  }
  return found;
}

function resolveInternal(path: string, specifier: string): string | undefined {
  if (specifier.startsWith('.')) return normalize(join(dirname(path), specifier));
  for (const [alias, folder] of aliases) {
    if (specifier.startsWith(alias)) return folder + specifier.slice(alias.length);
  }
  return undefined;
}

/**
 * One line for each import that is not in the house style: relative within a top-level folder, and a subpath import
 * such as `#engine/` between two.
 */
export function importStyleViolations(path: string, source: string): string[] {
  const folderOf = (file: string): string => file.split('/')[0];
  const importsOnly = source.replaceAll('new URL(', '');
  return importsOf(path, importsOnly).flatMap(({ specifier, target }) => {
    if (target === undefined || specifier.startsWith('.') === (folderOf(target) === folderOf(path))) return [];
    return `${path}: ${specifier} should be ${specifier.startsWith('.') ? 'a subpath import' : 'relative'}`;
  });
}
