/**
 * The rotation, which ./rotation.json stores. It is the only place that says when a test file runs. A file that it does
 * not list is part of every run, so no file can be missed.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from './usage-error.ts';

export interface Rotation {
  /** Chooses the slice and the seeds. It is raised for each submission. */
  readonly counter: number;
  /** The commit that this submission builds on. Whatever differs from it counts as changed. */
  readonly base: string;
  /** The end-to-end files of every run. */
  readonly core: readonly string[];
  /** Each run has one of these lists of files. */
  readonly slices: readonly (readonly string[])[];
  /** Costly files that catch little. Unless a change selects them, only the whole suite has them, before a release. */
  readonly release: readonly string[];
  /** A change to a path that matches a key selects the files that match its value, whatever they cost. Both are globs. */
  readonly triggers: Readonly<Record<string, string>>;
}

export const sliceCount = 8;
export const rotationPath = join(import.meta.dirname, 'rotation.json');

/** `MILLRACE_ROTATION` overrides the counter, to repeat an earlier run or to try a later one. */
export function readRotation(env: NodeJS.ProcessEnv = process.env): Rotation {
  const stored = JSON.parse(readFileSync(rotationPath, 'utf8')) as Rotation;
  if (stored.slices.length !== sliceCount) throw new UsageError(`${rotationPath} must have ${sliceCount} slices`);
  return { ...stored, counter: wholeNumberOf(env, 'MILLRACE_ROTATION', 0) ?? stored.counter };
}

export function writeRotation(rotation: Rotation): void {
  writeFileSync(rotationPath, `${JSON.stringify(rotation, null, 2)}\n`);
}

/** Reads an environment variable. A typing error must not turn into a run without seeds. */
export function wholeNumberOf(env: NodeJS.ProcessEnv, name: string, min: number): number | undefined {
  const text = env[name];
  if (text === undefined) return undefined;
  if (/^\d{1,10}$/.test(text) && Number(text) >= min) return Number(text);
  throw new UsageError(`${name} must be a whole number of at least ${min}, but is "${text}"`);
}

export function isUnitTest(file: string): boolean {
  return file.startsWith('test/unit/');
}

/** The files of every run: the core, and any file that no other list names, such as most unit tests. */
export function everyRunFiles({ core, slices, release }: Rotation, all: readonly string[]): string[] {
  const missing = core.filter((file) => !all.includes(file));
  if (missing.length > 0)
    throw new UsageError(`${rotationPath} names core files that do not exist: ${missing.join(' ')}`);
  const rotating = new Set([...slices.flat(), ...release]);
  return all.filter((file) => !rotating.has(file));
}

export function sliceFiles({ counter, slices }: Rotation, all: readonly string[]): string[] {
  return all.filter((file) => slices[counter % sliceCount].includes(file));
}

/**
 * Drops deleted files from the lists, and adds each new end-to-end file to the cheapest slice. No other file moves,
 * because a move can make a file miss its turn.
 */
export function withAllFiles(
  rotation: Rotation,
  all: readonly string[],
  cpuSecondsOf: (file: string) => number,
): Rotation {
  const slices = rotation.slices.map((slice) => slice.filter((file) => all.includes(file)));
  const costOf = (slice: readonly string[]): number => slice.reduce((sum, file) => sum + cpuSecondsOf(file), 0);
  const added = everyRunFiles(rotation, all).filter((file) => !isUnitTest(file) && !rotation.core.includes(file));
  for (const file of added.sort((a, b) => cpuSecondsOf(b) - cpuSecondsOf(a))) {
    slices.reduce((cheapest, slice) => (costOf(slice) < costOf(cheapest) ? slice : cheapest)).push(file);
  }
  const release = rotation.release.filter((file) => all.includes(file));
  return { ...rotation, slices: slices.map((slice) => slice.sort()), release };
}
