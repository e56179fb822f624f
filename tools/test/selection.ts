/** Chooses the files of `npm test` and of a rotation's run, and the files that share processes. */
import { globSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { readSource, repositoryRoot } from '../source-files.ts';
import type { ChangedTests } from './changed-tests.ts';
import { costOf, type FileCosts } from './file-costs.ts';
import { everyRunFiles, isUnitTest, type Rotation, sliceCount, sliceFiles } from './rotation.ts';

const clusterFile = 'test/cluster/cluster.test.ts';
/** The end-to-end files of `npm test`, which need only Node: a real client, three nodes, and kill -9. */
export const endToEndFiles: readonly string[] = [
  'test/clients/kafkajs.test.ts',
  clusterFile,
  'test/crash/kill-nine.test.ts',
];
/** A unit test opts out of sharing with this comment, which must give the reason. */
const ownProcessComment = /^\/\/ This file needs its own process, because \S/m;
/** Cores are sometimes idle, at the end of a run and while tests are waiting. */
const shareOfTimeUsed = 0.85;
/** Most changes to the engine concern hundreds of files, so the related ones may cost only this share of a slice. */
const relatedShare = 1 / 6;

export function allTestFiles(): string[] {
  return globSync('test/**/*.test.ts', { cwd: repositoryRoot }).sort();
}

/** Returns the files of `npm test`. Throws if a named file is not among `all`. */
export function defaultFiles(rotation: Rotation, all: readonly string[]): readonly string[] {
  const missing = endToEndFiles.filter((file) => !all.includes(file));
  if (missing.length > 0)
    throw new Error(`tools/test/selection.ts names files that do not exist: ${missing.join(' ')}`);
  return everyRunFiles(rotation, all).filter((file) => isUnitTest(file) || endToEndFiles.includes(file));
}

export interface RotationRun {
  readonly files: readonly string[];
  /** The related files that are too costly for this run, and wait for their slices. */
  readonly deferred: readonly string[];
}

/** Returns the files of every run, the slice, the required files, and as many related files as the budget allows. */
export function rotationRun(
  rotation: Rotation,
  all: readonly string[],
  { required, related }: ChangedTests,
  costs: FileCosts,
): RotationRun {
  const slice = sliceFiles(rotation, all);
  const chosen = new Set([...everyRunFiles(rotation, all), ...slice, ...required]);
  let leftSeconds = relatedShare * cpuSecondsOf(slice, costs);
  for (const file of related) {
    const { cpuSeconds } = costOf(file, costs);
    if (chosen.has(file) || cpuSeconds > leftSeconds) continue;
    chosen.add(file);
    leftSeconds -= cpuSeconds;
  }
  return { files: all.filter((file) => chosen.has(file)), deferred: related.filter((file) => !chosen.has(file)) };
}

/**
 * Returns the files that a rotation's run repeats on another release of Node: a cluster, and a slice of the unit tests.
 * A file's slice depends only on its path, so that new files cannot make it miss its turn.
 */
export function repeatedFiles({ counter }: Rotation, all: readonly string[]): readonly string[] {
  const isInSlice = (file: string): boolean => crc32(file) % sliceCount === counter % sliceCount;
  return all.filter((file) => file === clusterFile || (isUnitTest(file) && isInSlice(file)));
}

/** Unit tests share processes, because loading the engine takes longer than most of them run. */
export function sharingFiles(files: readonly string[]): ReadonlySet<string> {
  return new Set(files.filter((file) => isUnitTest(file) && !ownProcessComment.test(readSource(file))));
}

/** Estimates the files' total duration in minutes from their recorded costs. */
export function expectedMinutes(files: readonly string[], costs: FileCosts, cores: number): number {
  const longestSeconds = Math.max(0, ...files.map((file) => costOf(file, costs).wallSeconds));
  const seconds = Math.max(cpuSecondsOf(files, costs) / cores / shareOfTimeUsed, longestSeconds);
  return Math.max(1, Math.round(seconds / 60));
}

function cpuSecondsOf(files: readonly string[], costs: FileCosts): number {
  return files.reduce((sum, file) => sum + costOf(file, costs).cpuSeconds, 0);
}
