import { importsOf, readSource } from './source-files.ts';

/** One line for each import that closes a cycle among the files under `folders`. Imports of types count too. */
export function importCycles(folders: readonly string[], paths: readonly string[], read = readSource): string[] {
  const files = new Set(
    paths.filter((path) => path.endsWith('.ts') && folders.some((each) => path.startsWith(`${each}/`))),
  );
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (path: string, importers: readonly string[]): void => {
    const first = importers.indexOf(path);
    if (first >= 0) cycles.push([...importers.slice(first), path].join(' imports '));
    if (visited.has(path)) return;
    visited.add(path);
    for (const { target } of importsOf(path, read(path))) {
      if (target !== undefined && files.has(target)) visit(target, [...importers, path]);
    }
  };
  for (const path of files) visit(path, []);
  return cycles;
}
