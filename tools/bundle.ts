/**
 * Bundles the runtime code into dist/, which `bin/millrace.js` uses while it is up to date. Each thread then loads one
 * JavaScript file instead of stripping types from 400. Run by `npm ci` and `npm run build`. An optional argument names
 * a different output folder.
 */
import { globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import { type BundleName, bundles, sourceStamp } from '#bin/source-stamp.js';
import { sourceCommit } from '#engine/io/build-commit.ts';
import { licenceTexts } from './licences.ts';
import { packageEntries, writePackageTypes } from './package-types.ts';
import { packagesBesideBundle } from './shipped-packages.ts';
import { shortenLocalNames } from './shorten-local-names.ts';
import { repositoryRoot } from './source-files.ts';

/** Most of these jobs' code is in libraries that the gateway has too. */
const sharingJobs = ['workers/jobs/check-payloads.ts', 'workers/jobs/try-patterns.ts'];

/** The threads' entry points. They keep their paths so that they can find each other (workers/thread-module-url.ts). */
const entries = [
  'bin/main.ts',
  'bin/run.ts',
  'workers/shard.ts',
  'workers/metrics.ts',
  'workers/thread-start.ts',
  ...globSync('workers/jobs/*.ts', { cwd: repositoryRoot, exclude: sharingJobs }),
];

/**
 * These entries only delay startup if tiering is on, so they share chunks instead of each bundling the client and the
 * registry.
 */
const sharingEntries = [
  'cli/commands.ts',
  'bench/harness/load/thread.ts',
  'workers/gateway.ts',
  'workers/mirror.ts',
  'workers/remote.ts',
  'features/gateway/work-on-schemas.ts',
  ...sharingJobs,
];

/** Bundled packages load Node's built-in modules with `require`. */
const requireShim = `import { createRequire as makeRequire } from 'node:module';
const require = makeRequire(import.meta.url);`;

/**
 * Provides `import.meta.url` to CommonJS bundles. `__filename` is undefined inside an application's ES module bundle.
 */
const urlOfRequired = `const importMetaUrl = process.getBuiltinModule('node:url')
  .pathToFileURL(typeof __filename === 'string' ? __filename : (process.argv[1] ?? process.execPath)).href;`;

/** Inside an application's ES module bundle, `require` cannot load Node's built-in modules either. */
const builtinsWithoutRequire: Plugin = {
  name: 'builtins',
  setup(build) {
    build.onResolve({ filter: /^node:/ }, ({ path }) => ({ path, namespace: 'builtin' }));
    build.onLoad({ filter: /^/, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/**
 * AWS's packages are bundled from their ES modules. They import each other dynamically, and a CommonJS module that is
 * split off into a file of its own loses its named exports.
 */
function awsModules(): Record<string, string> {
  const folder = join(repositoryRoot, 'node_modules');
  const aliases = globSync('{@aws-sdk,@smithy}/*', { cwd: folder }).flatMap((name) => {
    const { module, exports } = JSON.parse(readFileSync(join(folder, name, 'package.json'), 'utf8'));
    // With `exports`, the bundler chooses the ES modules by itself.
    return module === undefined || exports !== undefined ? [] : [[name, join(folder, name, module)]];
  });
  return Object.fromEntries(aliases);
}

const dist = resolve(repositoryRoot, process.argv[2] ?? 'dist');

/** Without the development dependencies, neither the bundle nor the sources can run. */
async function loadBundler(): Promise<typeof import('esbuild')> {
  try {
    return await import('esbuild');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    process.stderr.write('millrace: there is no package without dist/: type `npm ci` first, without --omit=dev\n');
    process.exit(1);
  }
}

/** Builds the pages of the web console, and returns the modules that they consist of. */
async function buildConsole(outDir: string): Promise<string[]> {
  const { build } = await import('vite');
  const modules: string[] = [];
  await build({
    configFile: join(repositoryRoot, 'features/gateway/console-ui/vite.config.ts'),
    build: { outDir, emptyOutDir: true },
    plugins: [{ name: 'modules', moduleParsed: ({ id }) => void modules.push(id) }],
  });
  return modules;
}

const bundler = await loadBundler();
const names = Object.keys(bundles) as BundleName[];
const stamps = names.map((name) => [bundles[name].stamp, sourceStamp(repositoryRoot, name)] as const);
const partial = `${dist}.${process.pid}`;
const common = {
  absWorkingDir: repositoryRoot,
  outdir: partial,
  outbase: '.',
  bundle: true,
  // Whitespace is removed later, with the local names.
  minifySyntax: true,
  platform: 'node',
  target: 'node24',
  external: packagesBesideBundle,
  alias: awsModules(),
  sourcemap: false,
  // The licence texts are collected in a separate file.
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
} satisfies BuildOptions;
const modules = { ...common, format: 'esm', banner: { js: requireShim } } satisfies BuildOptions;
const builds = await Promise.all([
  bundler.build({ ...modules, entryPoints: entries }),
  // Shared chunks are at the same depth as the entries, so paths relative to `import.meta` still resolve.
  bundler.build({ ...modules, entryPoints: sharingEntries, splitting: true, chunkNames: 'cli/[name]-[hash]' }),
]);
const inputs = builds.flatMap(({ metafile }) => Object.keys(metafile.inputs));
// Jest loads packages with its own `require`, which does not support ES modules. The embedded node is a script
// because V8 can cache a script's bytecode after it has run (workers/cached-embedded.ts).
const commonJs = {
  ...common,
  format: 'cjs',
  supported: { 'dynamic-import': false },
  outExtension: { '.js': '.cjs' },
  define: { 'import.meta.url': 'importMetaUrl' },
  banner: { js: urlOfRequired },
} satisfies BuildOptions;
await bundler.build({ ...commonJs, entryPoints: ['workers/embedded.ts', 'workers/cached-embedded.ts'] });
await bundler.build({
  ...commonJs,
  entryPoints: { 'embed/bundled': 'features/embed/bundled.ts' },
  plugins: [builtinsWithoutRequire],
});
const scripts = globSync('**/*.{js,cjs}', { cwd: partial }).map((path) => join(partial, path));
await Promise.all(scripts.map((path) => shortenLocalNames(path)));
const ofConsole = await buildConsole(join(partial, 'console'));
writeFileSync(join(partial, 'licences.txt'), licenceTexts([...inputs, ...ofConsole]));
for (const [name, exported] of Object.entries(packageEntries)) {
  const lines = exported.map((each) => `exports.${each} = require('./bundled.cjs').${each};\n`);
  writeFileSync(join(partial, `embed/${name}.cjs`), lines.join(''));
  writeFileSync(join(partial, `embed/${name}.js`), `export * from './${name}.cjs';\n`);
}
writeFileSync(join(partial, 'commit'), `${sourceCommit(repositoryRoot) ?? 'unknown'}\n`);
writePackageTypes(join(partial, 'embed'));
for (const [path, stamp] of stamps) writeFileSync(join(partial, relative('dist', path)), stamp);
rmSync(dist, { recursive: true, force: true });
renameSync(partial, dist);
