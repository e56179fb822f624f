/**
 * Divides the tests between `npm test` and `npm run test:all`. `npm test` gets the files that need only Node, cheapest
 * first, up to a budget of five minutes on two cores.
 */
import { globSync } from 'node:fs';
import { importsOf, readSource, repositoryRoot } from '../source-files.ts';
import { costOf, type FileCosts } from './file-costs.ts';

/** Tests that need an optional program import this file, directly or through a helper. */
const wantOfPrograms = 'test/support/nodes/skip.ts';
/** This helper only starts Apache Kafka on request, and the tests that request it check for Java themselves. */
const wantsOnRequest = 'test/support/nodes/cluster.ts';
/** Always in the short run, regardless of cost: a killed node, a leader failover, and the simulator. */
export const alwaysShort: ReadonlySet<string> = new Set([
  'test/crash/kill-nine.test.ts',
  'test/crash/quorum-failover.test.ts',
  'test/simulation/seeds-first.test.ts',
  'test/clients/kafkajs.test.ts',
]);
const shortRunSeconds = 300;
const shortRunCores = 2;
/** Cores are sometimes idle, at the end of a run and while tests are waiting. */
const shareOfTimeUsed = 0.85;
/** The costs were measured on a fast machine. The short run must also fit on one with two thirds of its speed. */
const slowerMachine = 1.5;

export interface Selection {
  /** What `npm test` runs. */
  readonly short: readonly string[];
  readonly needingPrograms: readonly string[];
  readonly long: readonly string[];
}

export function selectFiles(files: readonly string[], needing: ReadonlySet<string>, costs: FileCosts): Selection {
  const cpuSeconds = (file: string): number => costOf(file, costs).cpuSeconds;
  const rank = (file: string): number => (alwaysShort.has(file) ? 0 : cpuSeconds(file));
  const short = new Set<string>();
  let free = (shortRunSeconds * shortRunCores * shareOfTimeUsed) / slowerMachine;
  const own = files.filter((file) => !needing.has(file));
  for (const file of own.toSorted((a, b) => rank(a) - rank(b))) {
    free -= cpuSeconds(file);
    if (free < 0) break;
    short.add(file);
  }
  return {
    short: own.filter((file) => short.has(file)),
    needingPrograms: files.filter((file) => needing.has(file)),
    long: own.filter((file) => !short.has(file)),
  };
}

/** Returns the files under `test` that import the skip helper, directly or transitively. */
export function filesNeedingPrograms(): ReadonlySet<string> {
  const importers = new Map<string, string[]>();
  for (const file of globSync('test/**/*.ts', { cwd: repositoryRoot })) {
    if (file === wantsOnRequest) continue;
    for (const { target } of importsOf(file, readSource(file))) {
      if (target?.startsWith('test/')) importers.set(target, [...(importers.get(target) ?? []), file]);
    }
  }
  const found = new Set([wantOfPrograms]);
  for (const file of found) for (const importer of importers.get(file) ?? []) found.add(importer);
  return found;
}

/** Estimates the files' total duration in minutes from their recorded costs. */
export function expectedMinutes(files: readonly string[], costs: FileCosts, cores: number): number {
  const each = files.map((file) => costOf(file, costs));
  const cpuSeconds = each.reduce((sum, cost) => sum + cost.cpuSeconds, 0);
  const longestSeconds = Math.max(0, ...each.map(({ wallSeconds }) => wallSeconds));
  const seconds = Math.max(cpuSeconds / cores / shareOfTimeUsed, longestSeconds);
  return Math.max(1, Math.round(seconds / 60));
}
