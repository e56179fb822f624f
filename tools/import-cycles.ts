import { importableBy, type LayerTable } from './layers.ts';
import { importsOf, readSource } from './source-files.ts';

/** One line for each import that closes a cycle among the files under `folders`. Imports of types count too. */
export function importCycles(folders: readonly string[], paths: readonly string[], read = readSource): string[] {
  const files = new Set(
    paths.filter((path) => path.endsWith('.ts') && folders.some((each) => path.startsWith(`${each}/`))),
  );
  return cyclesAmong(files, (path) =>
    importsOf(path, read(path)).flatMap(({ target }) => (target !== undefined && files.has(target) ? target : [])),
  );
}

/** One line for each entry of the table that would allow a cycle between layers. */
export function layerCycles(table: LayerTable): string[] {
  return cyclesAmong(Object.keys(table.mayImport), (layer) => importableBy(table, layer));
}

function cyclesAmong(names: Iterable<string>, importedBy: (name: string) => readonly string[]): string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (name: string, importers: readonly string[]): void => {
    const first = importers.indexOf(name);
    if (first >= 0) cycles.push([...importers.slice(first), name].join(' imports '));
    if (visited.has(name)) return;
    visited.add(name);
    for (const imported of importedBy(name)) visit(imported, [...importers, name]);
  };
  for (const name of names) visit(name, []);
  return cycles;
}
