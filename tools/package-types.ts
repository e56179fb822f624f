/** Generates the package's public type declarations from its entry points. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repositoryRoot } from './source-files.ts';

/** Files in features/embed that package.json exports, each with its functions and classes. */
export const packageEntries = { index: ['startBroker', 'startCluster'], queue: ['openQueue', 'UnrecoverableError'] };
const entries = Object.keys(packageEntries);

const options = ['--ignoreConfig', '--declaration', '--emitDeclarationOnly', '--noCheck', '--skipLibCheck'];
const language = ['--module', 'nodenext', '--target', 'esnext', '--types', 'node', '--allowImportingTsExtensions'];

/** The file extension of declarations and of their imports, for ES modules and for CommonJS. */
const endings = [
  ['.d.ts', '.js'],
  ['.d.cts', '.cjs'],
] as const;

/** Declarations of the module and of those whose types it exports, by name. */
function declarationsOf(name: string, folder: string, found = new Map<string, string>()): Map<string, string> {
  if (found.has(name)) return found;
  const text = readFileSync(join(folder, `${name}.d.ts`), 'utf8').replaceAll(/^import '.*';\n/gm, '');
  found.set(name, text);
  for (const [, imported] of text.matchAll(/^(?:import|export) .* from '(.*)';$/gm)) {
    const other = /^\.\/([\w-]+)\.ts$/.exec(imported!)?.[1];
    if (other === undefined)
      throw new Error(`features/embed/${name}.ts exports types of ${imported}, which the package lacks`);
    declarationsOf(other, folder, found);
  }
  return found;
}

export function writePackageTypes(folder: string): void {
  const made = mkdtempSync(join(tmpdir(), 'millrace-types-'));
  try {
    const files = [...entries.map((name) => `features/embed/${name}.ts`), '--outDir', made, '--rootDir', '.'];
    execFileSync('node_modules/.bin/tsc', [...options, ...language, ...files], { cwd: repositoryRoot });
    for (const [name, text] of entries.flatMap((entry) => [...declarationsOf(entry, join(made, 'features/embed'))]))
      for (const [ending, imported] of endings)
        writeFileSync(join(folder, name + ending), text.replaceAll(/(from '\.\/[\w-]+)\.ts'/g, `$1${imported}'`));
  } finally {
    rmSync(made, { recursive: true });
  }
}
