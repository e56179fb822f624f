/**
 * Compiles the C files for every platform in prebuilt/. Run it after changing one, and commit the binaries with the
 * change. `--check` only reports stale binaries. `--verify` compiles everything again, and fails unless the results
 * match the committed files byte for byte.
 *
 * The compiler is zig, which bundles the headers and libraries of all these platforms. It comes from PyPI, so Python is
 * needed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** Each addon is built from the C file with its name. */
export const addonNames = [
  'records',
  'inflate',
  'deflate',
  'descriptors',
  'sockets',
  'tls',
  'writes',
  'durable-names',
  'read-directory',
  'kerberos',
] as const;

/** Maps the folders of prebuilt/ to zig targets. Node 24 requires glibc 2.28 or later. */
const targets = {
  'linux-x64-glibc': 'x86_64-linux-gnu.2.28',
  'linux-x64-musl': 'x86_64-linux-musl',
  'linux-arm64-glibc': 'aarch64-linux-gnu.2.28',
  'linux-arm64-musl': 'aarch64-linux-musl',
} as const;

const folders = Object.keys(targets) as (keyof typeof targets)[];

const zigVersion = '0.17.0';
/** The targets are the oldest CPUs of each architecture; records.c detects further instructions at run time. */
const flags = ['-O3', '-fomit-frame-pointer', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC', '-fvisibility=hidden'];

const products = join(import.meta.dirname, 'prebuilt');
const digestsPath = join(products, 'digests.json');

/** The folder with the headers of Node-API. */
export function headers(): string {
  return join(dirname(createRequire(import.meta.url).resolve('node-api-headers/package.json')), 'include');
}

/** A digest of an addon's build inputs and binaries. */
function digestOf(name: string): string {
  const sum = createHash('sha256').update(JSON.stringify([zigVersion, flags, targets]));
  for (const header of ['node_api.h', 'node_api_types.h', 'js_native_api.h', 'js_native_api_types.h'])
    sum.update(readFileSync(join(headers(), header)));
  const source = readFileSync(join(import.meta.dirname, `${name}.c`));
  sum.update(source);
  for (const [, header] of source.toString().matchAll(/^#include "(.+)"/gm))
    sum.update(readFileSync(join(import.meta.dirname, header)));
  for (const folder of folders) {
    const product = join(products, folder, `${name}.node`);
    sum.update(existsSync(product) ? readFileSync(product) : 'none');
  }
  return sum.digest('hex');
}

function readDigests(): Record<string, string> {
  return existsSync(digestsPath) ? JSON.parse(readFileSync(digestsPath, 'utf8')) : {};
}

/** The addons whose binaries do not match the current source. */
export function staleNatives(): string[] {
  const digests = readDigests();
  return addonNames.filter((name) => digests[name] !== digestOf(name));
}

function downloadZig(scratch: string): string {
  // The system's Python may have no pip, but a virtual environment does.
  execFileSync('python3', ['-m', 'venv', join(scratch, 'venv')], { stdio: 'inherit' });
  const install = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--target', join(scratch, 'packages')];
  execFileSync(join(scratch, 'venv/bin/python'), [...install, `ziglang==${zigVersion}`], { stdio: 'inherit' });
  return join(scratch, 'packages/ziglang');
}

/**
 * Installs the compiler once for all checkouts, and returns its path. Several checkouts may do so at the same time, so
 * each downloads into its own folder, and the shared folder appears through one rename and never changes.
 */
export function installZig(
  cache = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'millrace'),
  download = downloadZig,
): string {
  const folder = join(cache, `ziglang-${zigVersion}`);
  const zig = join(folder, 'zig');
  if (existsSync(zig)) return zig;
  mkdirSync(cache, { recursive: true });
  const scratch = mkdtempSync(`${folder}.partial-`);
  try {
    const downloaded = download(scratch);
    try {
      renameSync(downloaded, folder);
    } catch (error) {
      // The rename fails if another checkout has finished first.
      if (!existsSync(zig)) throw error;
    }
  } finally {
    rmSync(scratch, { recursive: true });
  }
  return zig;
}

/** Returns false if compilation failed. The compiler prints the reason. */
function compile(zig: string, name: string, folder: keyof typeof targets, root = products): boolean {
  mkdirSync(join(root, folder), { recursive: true });
  const files = ['-s', '-I', headers(), '-o', join(root, folder, `${name}.node`), `${name}.c`];
  const { status, error } = spawnSync(zig, ['cc', '-target', targets[folder], ...flags, ...files], {
    cwd: import.meta.dirname,
    stdio: 'inherit',
  });
  if (error !== undefined) throw error;
  return status === 0;
}

function build(): void {
  const zig = installZig();
  for (const name of staleNatives()) {
    if (!folders.every((folder) => compile(zig, name, folder))) {
      process.exitCode = 1;
      return;
    }
    const digests = { ...readDigests(), [name]: digestOf(name) };
    writeFileSync(digestsPath, `${JSON.stringify(digests, addonNames.toSorted(), 2)}\n`);
    process.stdout.write(`native-bindings/${name}.c is compiled for ${folders.join(', ')}\n`);
  }
}

function check(): void {
  for (const name of staleNatives()) {
    process.exitCode = 1;
    process.stdout.write(`native-bindings/${name}.c, its headers or flags changed: type \`npm run natives\`\n`);
  }
}

function verify(): void {
  const zig = installZig();
  const scratch = mkdtempSync(join(tmpdir(), 'millrace-natives-'));
  try {
    for (const folder of folders) {
      for (const name of addonNames) if (!compile(zig, name, folder, scratch)) process.exitCode = 1;
    }
    // A committed binary that no source produces is a difference too, and so is a missing one.
    const files = new Set([scratch, products].flatMap((cwd) => globSync('**/*.node', { cwd })));
    const different = [...files].filter((file) => !areEqual(join(scratch, file), join(products, file)));
    for (const file of different) process.stdout.write(`native-bindings/prebuilt/${file} DIFFERS from a fresh build\n`);
    process.stdout.write(`${files.size - different.length} of ${files.size} prebuilt binaries equal a fresh build\n`);
    if (different.length > 0) process.exitCode = 1;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function areEqual(one: string, other: string): boolean {
  return existsSync(one) && existsSync(other) && readFileSync(one).equals(readFileSync(other));
}

if (import.meta.main) {
  if (process.argv.includes('--check')) check();
  else if (process.argv.includes('--verify')) verify();
  else build();
}
