/** Finds the tests of what has changed since a commit. */
import { existsSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import { git, importsOf, readSource, repositoryRoot } from '../source-files.ts';
import { isUnitTest, type Rotation } from './rotation.ts';

export interface ChangedTests {
  /** The files whose own tests were edited, those that a trigger selects, and the unit files that a change affects. */
  readonly required: readonly string[];
  /** The files that test other changes. Those that import or name a changed file come first. */
  readonly related: readonly string[];
}

/** The sources whose end-to-end tests are not in the folder of the same name. */
const testFolders: readonly (readonly [RegExp, string])[] = [
  [/^client\//, 'test/clients'],
  [/^(?:bin|config|docker|tools\/release)\/|^package(?:-lock)?\.json$|^tools\/bundle\.ts$/, 'test/packaging'],
];

/** Lists the paths that differ from a commit, whether they are committed or not. */
export function changedPaths(base: string): string[] {
  const lists = [git('diff', '--name-only', '--no-renames', base, '--'), git('ls-files', '-o', '--exclude-standard')];
  return lists.join('').split('\n').filter(Boolean);
}

export function changedTests(
  files: readonly string[],
  changed: readonly string[],
  triggers: Rotation['triggers'],
): ChangedTests {
  const [required, direct, nearby]: string[][] = [[], [], []];
  const triggered = Object.entries(triggers)
    .filter(([sources]) => changed.some((path) => matchesGlob(path, sources)))
    .flatMap(([, tests]) => files.filter((file) => matchesGlob(file, tests)));
  const selected = new Set([...triggered, ...affectedTests(files.filter(isUnitTest), changed)]);
  const folders = changed.flatMap(foldersThatTest);
  for (const file of files) {
    const modules = testModulesOf(file);
    const changedModules = changed.filter((path) => modules.has(path));
    // Shared helpers import most of the engine, so their imports say nothing about a test's subject.
    const own = [...modules].filter(([path]) => !isShared(path));
    const imported = new Set(own.flatMap(([path]) => moduleAt(path)!.imports));
    const isNamed = (path: string): boolean => path.includes('/') && own.some(([, source]) => source.includes(path));
    const isEdited = changedModules.some(
      (path) => path === file || (!isShared(path) && declaresTests(modules.get(path)!)),
    );
    if (isEdited || selected.has(file)) required.push(file);
    else if (changed.some((path) => imported.has(path) || isNamed(path))) direct.push(file);
    else if (changedModules.length > 0 || folders.some((folder) => file.startsWith(`${folder}/`))) nearby.push(file);
  }
  return { required, related: [...direct, ...nearby] };
}

/**
 * The files that load a changed file, directly or not, or whose own modules name one. Types are not loaded, so an import
 * of nothing else does not count.
 */
export function affectedTests(files: readonly string[], changed: readonly string[]): string[] {
  // The generated codecs are not tracked, and follow from the schemas.
  const hasNewCodecs = changed.some((path) => path.endsWith('.schema'));
  const isChanged = (path: string) => changed.includes(path) || (hasNewCodecs && path.includes('/generated/'));
  return files.filter((file) => {
    const loaded = new Set([file]);
    for (const path of loaded) for (const target of moduleAt(path)?.valueImports ?? []) loaded.add(target);
    const sources = [...testModulesOf(file).values()];
    return (
      loaded.values().some(isChanged) || changed.some((path) => sources.some((source) => source.includes(`'${path}'`)))
    );
  });
}

interface Module {
  readonly source: string;
  readonly imports: readonly string[];
  readonly valueImports: readonly string[];
}

/** Hundreds of test files import the same helpers. */
const knownModules = new Map<string, Module>();

/** An import inside a string, such as a program that a test writes, may name a file that does not exist. */
function moduleAt(path: string): Module | undefined {
  if (!knownModules.has(path) && existsSync(join(repositoryRoot, path))) {
    const source = readSource(path);
    const targetsOf = (text: string) => importsOf(path, text).flatMap(({ target }) => target ?? []);
    const valueImports = targetsOf(source.replaceAll(/^(?:import|export) type \{[^}]*\} from .*$/gm, ''));
    knownModules.set(path, { source, imports: targetsOf(source), valueImports });
  }
  return knownModules.get(path);
}

/** Returns the sources of a test file and of all modules under test/ that it imports, by path. */
export function testModulesOf(file: string): ReadonlyMap<string, string> {
  const modules = new Map<string, string>();
  const paths = new Set([file]);
  for (const path of paths) {
    const module = moduleAt(path);
    if (module === undefined) continue;
    modules.set(path, module.source);
    for (const target of module.imports) if (target.startsWith('test/')) paths.add(target);
  }
  return modules;
}

export function declaresTests(source: string): boolean {
  return /^import (?:test\b|\{[^}]*\b(?:test|it|describe|suite)\b[^}]*\}).* from 'node:test';$/m.test(source);
}

function isShared(path: string): boolean {
  return path.startsWith('test/support/');
}

/** For example, test/features/backup tests features/backup/format/manifest.ts, and test/golden/avro its own samples. */
function foldersThatTest(path: string): string[] {
  if (path.startsWith('test/')) return path.endsWith('.ts') ? [] : [path.split('/', 2).join('/')];
  const depth = /^(?:engine|features)\//.test(path) ? 2 : 1;
  const others = testFolders.filter(([pattern]) => pattern.test(path)).map(([, folder]) => folder);
  return [join('test', ...dirname(path).split('/', depth)), ...others].filter((folder) => folder !== 'test');
}
