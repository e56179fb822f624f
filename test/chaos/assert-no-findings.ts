/** The settings and assertions that the short runs share. */
import assert from 'node:assert/strict';
import { byLength } from '../support/nodes/run-length.ts';
import type { ChaosOptions, ChaosResult } from './chaos.ts';
import type { Finding } from './history.ts';

export const short: Omit<ChaosOptions, 'programs' | 'directory' | 'seed'> = {
  nodes: 3,
  seconds: 12,
  partitions: 2,
  faultSeconds: 3,
  // Most of a run's CPU time goes into its load, so the short form has the same faults with fewer records.
  intervalMs: byLength(40, 10),
};

/**
 * Each producer gets two writes acknowledged after startup and two after a fault. A slow machine may manage no more.
 */
export const fewestOfProducer = 4;
const producersPerPartition = 2;

export function assertNoFindings(result: ChaosResult): void {
  const { findings, ...rest } = result;
  assert.deepEqual(findings as Finding[], [], JSON.stringify(rest));
  const fewest = fewestOfProducer * producersPerPartition * short.partitions;
  assert.ok(result.acknowledged >= fewest && result.records >= result.acknowledged, JSON.stringify(rest));
  assert.ok(Object.keys(result.faults).length > 0, 'faults happened');
  assert.ok(result.passedByProxy > 0, 'nodes reach each other through the proxies only');
}
