/** Chooses the files of `npm test`, and the files that share processes. */
import { readSource } from '../source-files.ts';
import { costOf, type FileCosts, isUnitTest } from './file-costs.ts';

/** The end-to-end files of `npm test`, which need only Node: a real client, three nodes, and kill -9. */
export const endToEndFiles: readonly string[] = [
  'test/clients/kafkajs.test.ts',
  'test/cluster/cluster.test.ts',
  'test/crash/kill-nine.test.ts',
];
/** A unit test opts out of sharing with this comment, which must give the reason. */
const ownProcessComment = /^\/\/ This file needs its own process, because \S/m;
/** Cores are sometimes idle, at the end of a run and while tests are waiting. */
const shareOfTimeUsed = 0.85;

/** Returns the files of `npm test`. Throws if a named file is not among `all`. */
export function defaultFiles(all: readonly string[]): readonly string[] {
  const missing = endToEndFiles.filter((file) => !all.includes(file));
  if (missing.length > 0)
    throw new Error(`tools/test/selection.ts names files that do not exist: ${missing.join(' ')}`);
  return all.filter((file) => isUnitTest(file) || endToEndFiles.includes(file));
}

/** Unit tests share processes, because loading the engine takes longer than most of them run. */
export function sharingFiles(files: readonly string[]): ReadonlySet<string> {
  return new Set(files.filter((file) => isUnitTest(file) && !ownProcessComment.test(readSource(file))));
}

/** Estimates the files' total duration in minutes from their recorded costs. */
export function expectedMinutes(files: readonly string[], costs: FileCosts, cores: number): number {
  const each = files.map((file) => costOf(file, costs));
  const cpuSeconds = each.reduce((sum, cost) => sum + cost.cpuSeconds, 0);
  const longestSeconds = Math.max(0, ...each.map(({ wallSeconds }) => wallSeconds));
  const seconds = Math.max(cpuSeconds / cores / shareOfTimeUsed, longestSeconds);
  return Math.max(1, Math.round(seconds / 60));
}
