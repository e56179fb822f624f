import { layerOf, readLayerTable } from '../layers.ts';
import { listFiles, readSource } from '../source-files.ts';
import { tidy, type Violation } from './rules.ts';

/** Lists the sources that the rules apply to, which excludes generated files. */
export function tidyFiles(): string[] {
  return listFiles().filter(
    (path) => path.endsWith('.ts') && !path.includes('/generated/') && path !== 'tools/tidy/rules.ts',
  );
}

/** Returns the tree's rule violations, except those on the list of exceptions, which may only shrink. */
export function tidyTree(): Violation[] {
  const exceptions = JSON.parse(readSource('tools/tidy/exceptions.json')) as string[];
  const table = readLayerTable();
  return tidyFiles()
    .flatMap((path) => tidy(path, readSource(path), table.pure.includes(layerOf(table, path) ?? '')))
    .filter((complaint) => !exceptions.includes(complaint.path));
}
