/** Shared by the commands that move partitions. */
import type { LiveCluster } from './live-cluster.ts';
import type { RunSettings } from './once.ts';

/** The command-line flags of commands that move partitions. */
export interface MoveFlags {
  /** Bytes per second. */
  readonly throttle: number;
  /** Percent. */
  readonly tolerance?: number;
  /** Seconds. */
  readonly sample: number;
  /** Milliseconds. */
  readonly maxResponseTime?: number;
  readonly without?: readonly number[];
}

export const defaultTolerancePercent = 10;
export const defaultSlowestResponseMs = 1000;

export function runSettings(flags: MoveFlags, signal: AbortSignal, say: (line: string) => void): RunSettings {
  return {
    bytesPerSecond: flags.throttle,
    tolerance: (flags.tolerance ?? defaultTolerancePercent) / 100,
    sampleMs: 1000 * flags.sample,
    slowestResponseMs: flags.maxResponseTime ?? defaultSlowestResponseMs,
    leaving: flags.without ?? [],
    evensOut: true,
    signal,
    say,
  };
}

export async function warnOfOwnThrottles(cluster: LiveCluster, say: (line: string) => void): Promise<void> {
  for (const id of await cluster.ownThrottles()) {
    say(`Broker ${id} already has a replication throttle, which applies there instead of --throttle.`);
  }
}
