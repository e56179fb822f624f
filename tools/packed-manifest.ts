/**
 * Prepares package.json for packing, by removing development-only fields and the dependencies that are bundled into
 * dist/. `npm pack` runs this file before and after packing, and the second run restores the original.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BundleName } from '#bin/source-stamp.js';
import { repositoryRoot } from './source-files.ts';

/** Packages that cannot be bundled, because they load worker entry points or native addons by relative path. */
export const packagesBesideBundle = ['snappy', 'lz4-napi', '@mongodb-js/zstd', 'piscina'];

const developmentOnlyKeys = ['scripts', 'devDependencies', 'overrides', 'allowScripts'];

export function packedManifest(whole: string): string {
  const manifest = JSON.parse(whole);
  for (const key of developmentOnlyKeys) delete manifest[key];
  manifest.imports = { '#package.json': './package.json', '#native/*': './native-bindings/*' };
  for (const name of Object.keys(manifest.dependencies))
    if (!packagesBesideBundle.includes(name)) delete manifest.dependencies[name];
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** The package contains no sources, so it cannot run without dist/. */
async function requireBundles(): Promise<void> {
  // The second run cannot resolve this import, because the packed manifest has no `#bin`.
  const { bundles, isBundled } = await import('#bin/source-stamp.js');
  const names = Object.keys(bundles) as BundleName[];
  if (names.every((name) => isBundled(repositoryRoot, name))) return;
  process.stderr.write(
    'millrace: there is no package without dist/: type `npm ci` first, which installs what makes it\n',
  );
  process.exit(1);
}

if (import.meta.main) {
  const manifest = join(repositoryRoot, 'package.json');
  const kept = join(repositoryRoot, '.cache/package.json');
  if (process.argv[2] === '--restore') {
    if (existsSync(kept)) renameSync(kept, manifest);
  } else {
    await requireBundles();
    const whole = readFileSync(manifest, 'utf8');
    mkdirSync(join(repositoryRoot, '.cache'), { recursive: true });
    writeFileSync(kept, whole);
    writeFileSync(manifest, packedManifest(whole));
  }
}
