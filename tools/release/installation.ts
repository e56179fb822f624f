/**
 * An installation is a folder with everything that a node and the commands need, including Node. The image, the Debian
 * package and the single executable are built from it. The Dockerfile runs this file: installation.ts FOLDER
 */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { packagesBesideBundle, readLockedPackages } from '../shipped-packages.ts';
import { readSource, repositoryRoot } from '../source-files.ts';
import { sbomOf } from './sbom.ts';
import { stripProgram } from './strip-program.ts';
import { type Architecture, hostArchitecture, type TargetPackages, targetPackages } from './target-packages.ts';

/** Where bin/run-node.sh looks for Node first. */
export const nodeInInstallation = 'node_modules/.bin/node';
/** Piscina only loads this for `niceIncrement`, which no pool sets. */
const threadPriorityPackage = '@napi-rs/nice';
const lockedPackages = readLockedPackages();

/** @param dist the output of tools/bundle.ts for the current sources. */
export function makeInstallation(folder: string, processor: Architecture, dist = join(repositoryRoot, 'dist')): void {
  if (!existsSync(dist)) throw new Error('there is no installation without dist/: type `npm ci` first');
  const scratch = mkdtempSync(join(tmpdir(), 'millrace-packages-'));
  try {
    populate(folder, processor, dist, targetPackages(processor, scratch));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function populate(folder: string, processor: Architecture, dist: string, { root, node }: TargetPackages): void {
  const natives = `native-bindings/prebuilt/linux-${processor}-glibc/*`;
  copyFiles(repositoryRoot, folder, ['LICENSE', 'bin/*.{js,sh}', 'bin/millrace', natives], ['bin/check-node.sh']);
  // Embedded brokers only ship in the npm package.
  copyFiles(dist, join(folder, 'dist'), ['**'], ['embed', 'workers/*embedded.cjs', '**/stamp']);
  const packages = withDependencies(packagesBesideBundle, root, processor);
  for (const path of packages) {
    const wanted = ['{LICENSE,LICENCE,license}*', 'package.json', '{.,dist/**}/*.{js,cjs,mjs,node}'];
    copyFiles(join(root, path), join(folder, path), wanted, []);
  }
  for (const addon of filesIn(folder, ['node_modules/**/*.node']))
    writeFileIn(folder, addon, stripProgram(readFileSync(join(folder, addon))));
  writeFileIn(folder, nodeInInstallation, stripProgram(readFileSync(join(node, 'bin/node'))), 0o755);
  writeFileIn(folder, 'LICENSE.node', readFileSync(join(node, 'LICENSE')));
  writeFileIn(folder, 'package.json', readSource('package.json'));
  writeFileIn(folder, 'sbom.cdx.json', sbomOf(packages, readFileSync(join(dist, 'licences.txt'), 'utf8')));
  makeFoldersReadable(folder);
}

/** Returns the paths of these packages and their transitive dependencies on this architecture. */
function withDependencies(names: readonly string[], root: string, processor: Architecture): string[] {
  const paths = new Set(names.map((name) => `node_modules/${name}`));
  for (const path of paths) {
    if (!existsSync(join(root, path))) throw new Error(`${path} is not installed for ${processor}`);
    const { dependencies = {}, optionalDependencies = {} } = lockedPackages[path];
    const isWanted = (name: string) =>
      name !== threadPriorityPackage && (name.endsWith(`-linux-${processor}-gnu`) || isForAllSystems(name));
    const needed = [...Object.keys(dependencies), ...Object.keys(optionalDependencies).filter(isWanted)];
    for (const name of needed) paths.add(`node_modules/${name}`);
  }
  return [...paths];
}

function isForAllSystems(name: string): boolean {
  const entry = lockedPackages[`node_modules/${name}`];
  return entry !== undefined && !('cpu' in entry) && !('os' in entry);
}

/** The paths of the files below a folder, relative to it. */
export function filesIn(folder: string, patterns: readonly string[] = ['**'], exclude: string[] = []): string[] {
  return globSync(patterns, { cwd: folder, exclude })
    .filter((path) => statSync(join(folder, path)).isFile())
    .sort();
}

function copyFiles(from: string, to: string, patterns: readonly string[], exclude: string[]): void {
  for (const path of filesIn(from, patterns, exclude)) {
    mkdirSync(dirname(join(to, path)), { recursive: true });
    copyFileSync(join(from, path), join(to, path));
    chmodSync(join(to, path), statSync(join(from, path)).mode & 0o100 ? 0o755 : 0o644);
  }
}

/** The file's mode does not depend on the umask. */
export function writeFileIn(folder: string, path: string, content: string | Buffer, mode = 0o644): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), content);
  chmodSync(join(folder, path), mode);
}

/** Makes the folder and its subfolders accessible to all users, regardless of the umask. */
export function makeFoldersReadable(folder: string): void {
  for (const path of globSync(['**', '**/.bin'], { cwd: folder, withFileTypes: true })) {
    if (path.isDirectory()) chmodSync(join(path.parentPath, path.name), 0o755);
  }
}

if (import.meta.main) makeInstallation(resolve(process.argv[2]), hostArchitecture());
