/** Provides Node and the native npm packages for each target architecture. */
import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { readSource, repositoryRoot } from '../source-files.ts';
import { runProgram } from './run-program.ts';

/** Maps Node's architecture names to those of Debian and container images. All targets are Linux with glibc. */
export const processors = { x64: 'amd64', arm64: 'arm64' } as const;
export type Architecture = keyof typeof processors;

export const manifest: {
  readonly version: string;
  readonly description: string;
  readonly license: string;
  readonly devDependencies: { readonly node: string };
} = JSON.parse(readSource('package.json'));

export function hostArchitecture(): Architecture {
  if (process.arch === 'x64' || process.arch === 'arm64') return process.arch;
  throw new Error(`there is no release for the processor ${process.arch}`);
}

export interface TargetPackages {
  /** The folder that has node_modules. */
  readonly root: string;
  /** The folder with bin/node and its LICENSE. */
  readonly node: string;
}

/** Uses the checkout's packages if they match. Otherwise, npm installs the locked versions into `scratch`. */
export function targetPackages(processor: Architecture, scratch: string): TargetPackages {
  const name = `node-linux-${processor}`;
  const own = join(repositoryRoot, 'node_modules/node/node_modules', name);
  if (existsSync(own)) return { root: repositoryRoot, node: own };
  const [root, ofNode] = [join(scratch, 'packages'), join(scratch, 'node')];
  for (const folder of [root, ofNode]) mkdirSync(folder, { recursive: true });
  for (const file of ['package.json', 'package-lock.json']) cpSync(join(repositoryRoot, file), join(root, file));
  const flags = ['--os=linux', `--cpu=${processor}`, '--libc=glibc', '--ignore-scripts', '--no-audit', '--no-fund'];
  runProgram('npm', ['ci', '--omit=dev', ...flags], root);
  // Without --force, npm refuses to install an explicitly named package for another architecture.
  runProgram('npm', ['install', '--force', '--prefix', ofNode, ...flags, `${name}@${manifest.devDependencies.node}`]);
  return { root, node: join(ofNode, 'node_modules', name) };
}
