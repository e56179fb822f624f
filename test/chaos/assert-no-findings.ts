/** The settings and assertions that the short runs share. */
import assert from 'node:assert/strict';
import type { ChaosOptions, ChaosResult } from './chaos.ts';
import type { Finding } from './history.ts';

export const short: Omit<ChaosOptions, 'programs' | 'directory' | 'seed'> = {
  nodes: 3,
  seconds: 12,
  partitions: 2,
  faultSeconds: 3,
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
