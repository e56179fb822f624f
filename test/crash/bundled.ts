/**
 * Bundles the nodes with fault injection, as `npm run build` bundles the real one. A thread that starts from source
 * takes a second of CPU time, so bundling pays off in a file that starts several nodes or restarts several shards.
 */
import { readFileSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { repositoryRoot } from '#tools/source-files.ts';
import type * as Embedded from '../support/nodes/embedded-node.ts';
import { makeTempDir } from '../support/nodes/temp-dir.ts';

export type BundledNode = Embedded.EmbeddedNode;

const nodes = join(repositoryRoot, 'test/support/nodes');
const embeddedNode = join(nodes, 'embedded-node.ts');
const metricsThread = join(repositoryRoot, 'workers/metrics.ts');

/** The path of a program that behaves like faulty-disk-node.ts. */
export function bundleFaultyDiskNode(): Promise<string> {
  return bundle(join(nodes, 'faulty-disk-node.ts'), [join(nodes, 'faulty-disk-shard.ts')]);
}

/** A copy of embedded-node.ts that starts bundled threads. */
export async function bundleEmbeddedNode(): Promise<typeof Embedded> {
  return import(await bundle(embeddedNode, [join(nodes, 'faulty-shard.ts'), metricsThread]));
}

const outputName = (source: string): string => basename(source).replace(/\.ts$/, '.mjs');

async function bundle(entry: string, threads: readonly string[]): Promise<string> {
  const outdir = makeTempDir('millrace-bundle-');
  symlinkSync(join(repositoryRoot, 'node_modules'), join(outdir, 'node_modules'));
  await build({
    entryPoints: [entry, ...threads],
    entryNames: '[name]',
    outExtension: { '.js': '.mjs' },
    outdir,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    plugins: [keepLocations(threads, outdir)],
    logLevel: 'warning',
  });
  return join(outdir, outputName(entry));
}

/** Modules find native code and jobs relative to their source, and the bundled `threads` in `outdir`. */
function keepLocations(threads: readonly string[], outdir: string): Plugin {
  const urlText = (path: string): string => JSON.stringify(pathToFileURL(path).href);
  return {
    name: 'keep-locations',
    setup(bundler) {
      // The test's thread must have a single copy of the engine, because native code keeps state for each thread.
      bundler.onResolve({ filter: /^[.#]/ }, ({ path, importer }) => {
        if (importer !== embeddedNode) return undefined;
        return { path: path.startsWith('#') ? import.meta.resolve(path) : join(nodes, path), external: true };
      });
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = readFileSync(path, 'utf8')
          .replace(/new URL\('([^']+)', import\.meta\.url\)/g, (whole, relative) => {
            const target = resolve(dirname(path), relative);
            return threads.includes(target) ? `new URL(${urlText(join(outdir, outputName(target)))})` : whole;
          })
          .replaceAll('import.meta.url', () => urlText(path));
        return { contents, loader: 'ts' };
      });
    },
  };
}
