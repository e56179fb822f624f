import type { ThreadIndex } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { pinnedLoadWarning, recommendedHomeShards } from '../base/pinned-load-warning.ts';
import { pinnedLoadLimits } from '../base/shard-limits.ts';
import { noConnection } from '../broker/traffic-sample.ts';
import type { ShardPlacement } from '../metadata/columns/shard-placement.ts';
import { type Flow, noSlot } from '../shard/handoff/handoff-messages.ts';

export interface PinnedLoadOptions {
  readonly placement: ShardPlacement;
  readonly maxShards: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Reports a home shard that stays saturated by groups, transactions, share partitions and delayed records. No handoff
 * relieves it, so the operator has to raise `millrace.shards.min`.
 */
export class PinnedLoad {
  private readonly options: PinnedLoadOptions;
  /** For each shard, when its present series of such samples began, and when the latest was taken. */
  private readonly series = new Map<ThreadIndex, { readonly firstMs: number; readonly lastMs: number }>();
  private reportEndMs = 0;

  constructor(options: PinnedLoadOptions) {
    this.options = options;
  }

  /** Takes the traffic of all shards, which was sampled because `shard` is saturated. */
  sampled(shard: ThreadIndex, flows: ReadonlyMap<ThreadIndex, readonly Flow[]>): void {
    const { placement, maxShards, clock, logger } = this.options;
    if (shard >= placement.homeShards || this.pinnedShareOf(shard, flows) < pinnedLoadLimits.share) {
      this.series.delete(shard);
      return;
    }
    const nowMs = clock.monotonicMs();
    const known = this.series.get(shard);
    const firstMs = known !== undefined && nowMs - known.lastMs <= pinnedLoadLimits.gapMs ? known.firstMs : nowMs;
    this.series.set(shard, { firstMs, lastMs: nowMs });
    if (nowMs - firstMs < pinnedLoadLimits.afterMs) return;
    this.reportEndMs = nowMs + pinnedLoadLimits.reportedMs;
    if (placement.saturatedShard !== undefined) return;
    placement.saturatedShard = shard;
    const { what, advice } = pinnedLoadWarning(shard, recommendedHomeShards(placement.homeShards, maxShards));
    logger.warn({ shard }, `${what}. ${advice}`);
  }

  /** Withdraws a report that no sample has confirmed for a long time. */
  expire(): void {
    const { placement, clock } = this.options;
    if (clock.monotonicMs() >= this.reportEndMs) placement.saturatedShard = undefined;
  }

  /** A request for a coordinator can arrive on any shard, so the home shards are taken to have equal parts of them. */
  private pinnedShareOf(shard: ThreadIndex, flows: ReadonlyMap<ThreadIndex, readonly Flow[]>): number {
    const { placement } = this.options;
    let [pinned, other] = [0, 0];
    for (const [sampler, sampled] of flows) {
      for (const { connection, slot, cost } of sampled) {
        if (connection === noConnection && slot === noSlot) pinned += cost / placement.homeShards;
        else if (sampler === shard || (slot !== noSlot && placement.ownerOf(slot) === shard)) other += cost;
      }
    }
    return pinned === 0 ? 0 : pinned / (pinned + other);
  }
}
