import { importsOf, readSource } from './source-files.ts';

/** A layer is a folder or a single file. A file belongs to the innermost layer that contains it. */
export interface LayerTable {
  /** Layers that may not use Node's APIs, the wall clock or randomness. */
  readonly pure: readonly string[];
  /** The packages that pure layers may import, because they use none of those either. */
  readonly purePackages: readonly string[];
  /** Layers whose subfolders may import only those listed before them. The files at the top may import all. */
  readonly parts: Readonly<Record<string, readonly string[]>>;
  /** Folders that may not contain import cycles between their files. */
  readonly acyclic: readonly string[];
  /** Folders whose files need no layer, because no layer may import them. */
  readonly unlayered: readonly string[];
  /** Each layer with the layers that it may import; `engine/*` stands for all other layers inside `engine`. */
  readonly mayImport: Readonly<Record<string, readonly string[]>>;
}

export function readLayerTable(): LayerTable {
  return JSON.parse(readSource('tools/layers.json')) as LayerTable;
}

export function layerOf(table: LayerTable, path: string): string | undefined {
  for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
    if (Object.hasOwn(table.mayImport, path.slice(0, end))) return path.slice(0, end);
  }
  return undefined;
}

/** One line for each source file without a layer, and for each import that the table does not allow. */
export function layerViolations(table: LayerTable, paths: readonly string[], read = readSource): string[] {
  const violations: string[] = [];
  for (const path of paths.filter((each) => /\.(tsx?|js)$/.test(each))) {
    const layer = layerOf(table, path);
    if (layer === undefined) {
      if (!table.unlayered.some((folder) => path.startsWith(`${folder}/`))) violations.push(`${path} is in no layer`);
      continue;
    }
    for (const { specifier, target } of importsOf(path, read(path))) {
      if (target === undefined) {
        if (table.pure.includes(layer) && !table.purePackages.includes(specifier))
          violations.push(`${path}: the pure folder ${layer} imports ${specifier}`);
        continue;
      }
      // The bundles are made from the sources that the same launchers import.
      if (target.startsWith('dist/')) continue;
      const imported = layerOf(table, target) ?? target;
      if (imported !== layer && !importableBy(table, layer).includes(imported)) {
        violations.push(`${path}: ${layer} may not import ${imported} (${specifier})`);
      } else if (imported === layer && rankOf(table, layer, target) > rankOf(table, layer, path)) {
        violations.push(`${path}: its part of ${layer} may not import a later one (${specifier})`);
      }
    }
  }
  return violations;
}

/** The position of a file's part in its layer. Throws if the table does not list its subfolder. */
function rankOf(table: LayerTable, layer: string, path: string): number {
  const [part, ...rest] = path.slice(layer.length + 1).split('/');
  const parts = table.parts[layer] ?? [];
  if (parts.length === 0 || rest.length === 0) return parts.length;
  if (!parts.includes(part)) throw new Error(`${layer}/${part} is not listed as a part of its layer`);
  return parts.indexOf(part);
}

/** The layers that `layer` may import. Throws if the table names a layer that it does not define. */
export function importableBy(table: LayerTable, layer: string): string[] {
  const others = Object.keys(table.mayImport).filter((each) => each !== layer);
  return table.mayImport[layer].flatMap((entry) => {
    const named = others.filter((each) =>
      entry.endsWith('/*') ? each.startsWith(entry.slice(0, -1)) : each === entry,
    );
    if (named.length === 0) throw new Error(`${layer} may import ${entry}, which is not another layer`);
    return named;
  });
}
