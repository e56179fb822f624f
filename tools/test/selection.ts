/**
 * What `npm test` runs and what it leaves to `npm run test:all`. It takes the files that need no program besides Node,
 * the cheapest first, until five minutes on two cores are full.
 */
import { globSync } from 'node:fs';
import { importsOf, readSource, repositoryRoot } from '../source-files.ts';
import { costOf, type FileCosts } from './file-costs.ts';

/** A test that wants a program which may be missing says so through this file, directly or by way of a helper. */
const wantOfPrograms = 'test/support/nodes/skip.ts';
/** Starts Apache Kafka only for tests that ask for it, and these look for Java themselves. */
const wantsOnRequest = 'test/support/nodes/cluster.ts';
/** In the short run whatever they cost: a killed node, a cluster that loses its leader, and the simulator. */
export const alwaysShort: ReadonlySet<string> = new Set([
  'test/crash/kill-nine.test.ts',
  'test/crash/quorum-failover.test.ts',
  'test/simulation/seeds-first.test.ts',
  'test/clients/kafkajs.test.ts',
]);
const shortRunSeconds = 300;
const shortRunCores = 2;
/** Cores wait now and then: for the last files, and for files that wait themselves. */
const shareOfTimeUsed = 0.85;
/** The table of costs comes from a quick machine; the short run stays short on one with two thirds of its speed. */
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

/** Files below `test` that import the one that skips for want of a program, directly or through others. */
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

/** How many minutes the files take together, by the table of costs. */
export function expectedMinutes(files: readonly string[], costs: FileCosts, cores: number): number {
  const each = files.map((file) => costOf(file, costs));
  const cpuSeconds = each.reduce((sum, cost) => sum + cost.cpuSeconds, 0);
  const longestSeconds = Math.max(0, ...each.map(({ wallSeconds }) => wallSeconds));
  const seconds = Math.max(cpuSeconds / cores / shareOfTimeUsed, longestSeconds);
  return Math.max(1, Math.round(seconds / 60));
}
