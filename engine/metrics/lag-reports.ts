import type { Clock } from '../base/clock.ts';
import { type LagReport, mergeGroups } from './lag.ts';

/** How long a scrape waits for shards. After that it takes their last reports. */
export const shardWaitMs = 2000;
/** Older reports are discarded as stale. */
export const oldestReportMs = 150_000;

/** Asks shards for the lag of their groups, and keeps the last report of each. */
export class LagReports {
  private readonly clock: Pick<Clock, 'schedule'>;
  private readonly requestReport: (shard: number) => void;
  private readonly reports = new Map<number, { readonly report: LagReport; readonly atMs: number }>();
  private round: { readonly left: Set<number>; readonly ended: Promise<void>; end(): void } | undefined;

  constructor(clock: Pick<Clock, 'schedule'>, ask: (shard: number) => void) {
    this.clock = clock;
    this.requestReport = ask;
  }

  /** Resolves when the shards have responded or timed out. Concurrent scrapes share the same responses. */
  refresh(shards: readonly number[]): Promise<void> {
    if (this.round !== undefined || shards.length === 0) return this.round?.ended ?? Promise.resolve();
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const end = (): void => {
      timer.cancel();
      this.round = undefined;
      resolve();
    };
    const timer = this.clock.schedule(shardWaitMs, end);
    this.round = { left: new Set(shards), ended, end };
    for (const shard of shards) this.requestReport(shard);
    return ended;
  }

  reported(shard: number, report: LagReport, atMs: number): void {
    this.reports.set(shard, { report, atMs });
    const { round } = this;
    if (round?.left.delete(shard) === true && round.left.size === 0) round.end();
  }

  /** Merges the shards' reports. */
  all(nowMs: number): LagReport {
    const reports = [...this.reports.values()].filter(({ atMs }) => nowMs - atMs <= oldestReportMs);
    return {
      groups: mergeGroups(reports.flatMap(({ report }) => report.groups)),
      leftOut: reports.reduce((sum, { report }) => sum + report.leftOut, 0),
    };
  }
}
