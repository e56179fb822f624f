/** What the commands that move partitions have in common. */
import type { Client } from '../../client/client.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { LiveCluster } from './live-cluster.ts';
import type { RunSettings } from './once.ts';

/** As the command line gives them. */
export interface MoveFlags {
  /** Bytes a second. */
  readonly throttle: number;
  /** Percent. */
  readonly tolerance?: number;
  /** Seconds. */
  readonly sample: number;
  /** Milliseconds. */
  readonly slowestAnswer?: number;
  readonly without?: readonly number[];
}

export const defaultTolerancePercent = 10;
export const defaultSlowestAnswerMs = 1000;

export function runSettings(flags: MoveFlags, signal: AbortSignal, say: (line: string) => void): RunSettings {
  return {
    bytesPerSecond: flags.throttle,
    tolerance: (flags.tolerance ?? defaultTolerancePercent) / 100,
    sampleMs: 1000 * flags.sample,
    slowestAnswerMs: flags.slowestAnswer ?? defaultSlowestAnswerMs,
    leaving: flags.without ?? [],
    evensOut: true,
    signal,
    say,
  };
}

/** Ctrl-C and SIGTERM let the work tidy up; a second signal ends the process at once. */
export async function interruptibly(
  client: Client,
  work: (cluster: LiveCluster, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  using signals = new CommandSignals();
  await work(new LiveCluster(client, signals.signal), signals.signal);
}

export async function warnOfOwnThrottles(cluster: LiveCluster, say: (line: string) => void): Promise<void> {
  for (const id of await cluster.ownThrottles()) {
    say(`Broker ${id} has a replication throttle already. It stays, and holds there in place of --throttle.`);
  }
}
