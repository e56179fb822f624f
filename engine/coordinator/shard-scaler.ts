import { assert } from '../base/assert.ts';
import type { ThreadIndex } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import { handoffLimits, scalingLimits } from '../base/shard-limits.ts';
import type { ShardPlacement, Slot } from '../metadata/columns/shard-placement.ts';
import type { Flow } from '../shard/handoff/handoff-messages.ts';
import type { ShardUsage } from '../threads/pulse.ts';
import type { Handoffs } from './handoff.ts';
import { PinnedLoad } from './pinned-load.ts';
import { planSplit } from './plan-split.ts';

export interface ShardScalerOptions {
  readonly placement: ShardPlacement;
  readonly maxShards: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly handoffs: Pick<Handoffs, 'begin'>;
  usageOf(shard: ThreadIndex): ShardUsage;
  /** Starts the thread of the next shard; `running` is called when it has the metadata. */
  startShard(shard: ThreadIndex): void;
  /** The result arrives as a call of `sampled`. */
  sampleTraffic(shard: ThreadIndex): void;
  moveConnections(from: ThreadIndex, to: ThreadIndex, ids: readonly number[] | 'all'): void;
}

interface Sampling {
  readonly from: ThreadIndex;
  readonly to: ThreadIndex;
  /** The fraction of its work that the busy shard hands off. */
  readonly share: number;
  readonly flows: Map<ThreadIndex, readonly Flow[]>;
  readonly shards: number;
  readonly demand: Demand;
}

/** The load of a saturated shard, and the traffic of the whole node at that time. */
type Demand = Pick<ShardUsage, 'load' | 'bytesPerSecond'>;

/**
 * Uses as few shards as the load needs (docs/decisions/0008). It is idle, samples traffic, or hands work off.
 *
 * CPU time does not tell how much more a shard can serve, because batches grow with the load. So a shard is added when
 * requests queue, and released when the traffic is far below that at which they queued.
 *
 * Invariants: home shards ≤ shards in use ≤ running shards ≤ `maxShards`. A merge needs less traffic or load than the
 * split had, and follows it by `mergeAfterMs` at the earliest, so the two do not alternate.
 */
export class ShardScaler {
  private readonly options: ShardScalerOptions;
  private readonly pinnedLoad: PinnedLoad;
  private state: 'idle' | 'handingOff' | Sampling = 'idle';
  private isStarting = false;
  /** The number of threads that the last check wanted. */
  private wantedShards = 0;
  /** For each shard, the earliest time at which it may take part in another split. */
  private readonly cooldownUntilMs: number[] = [];
  /** For each shard, the CPU time that it has used since it was last not saturated. */
  private saturatedCpuMs: readonly number[] = [];
  /** The traffic of the node, averaged over the last checks. */
  private bytesPerSecond = 0;
  /** For each added shard, the demand that needed it. */
  private readonly addedFor: Demand[] = [];
  /** The time since which the load has been low enough to merge the last active shard into another. */
  private lowLoadSinceMs = Number.POSITIVE_INFINITY;
  /** Shards that are no longer in use but have kept slots, with the time of the next try. */
  private readonly undrained = new Map<ThreadIndex, number>();
  private whenStopped: (() => void) | undefined;

  constructor(options: ShardScalerOptions) {
    this.options = options;
    this.pinnedLoad = new PinnedLoad(options);
  }

  /** To be called a few times a second. */
  check(): void {
    if (this.whenStopped !== undefined) return;
    const { placement, usageOf, clock } = this.options;
    const usages = Array.from({ length: placement.runningShards }, (_, shard) => usageOf(shard));
    const loads = usages.map(({ load }) => load);
    const bytesPerSecond = usages.reduce((sum, usage) => sum + usage.bytesPerSecond, 0);
    const nowMs = clock.monotonicMs();
    this.saturatedCpuMs = usages.map((usage, shard) =>
      isSaturated(usage) ? (this.saturatedCpuMs[shard] ?? 0) + usage.load * limits.pulseIntervalMs : 0,
    );
    this.bytesPerSecond += scalingLimits.trafficWeight * (bytesPerSecond - this.bytesPerSecond);
    this.pinnedLoad.expire();
    this.prestart(loads);
    if (this.state === 'idle' && !this.split(loads, bytesPerSecond, nowMs)) this.merge(loads, nowMs);
  }

  running(shard: ThreadIndex): void {
    const { placement } = this.options;
    assert(this.isStarting && shard === placement.runningShards, 'scaler: shards start one after the other');
    placement.runningShards = shard + 1;
    this.isStarting = false;
    this.notifyIfStopped();
  }

  /** A shard that dies reports an empty sample. */
  sampled(shard: ThreadIndex, flows: readonly Flow[]): void {
    const { state } = this;
    if (typeof state === 'string' || shard >= state.shards) return;
    state.flows.set(shard, flows);
    if (state.flows.size === state.shards) this.applySplit(state);
  }

  /** Stops scaling, and calls back when the work in progress has finished. */
  stop(stopped: () => void): void {
    this.whenStopped = stopped;
    if (typeof this.state !== 'string') this.state = 'idle';
    this.notifyIfStopped();
  }

  private notifyIfStopped(): void {
    if (this.state === 'idle' && !this.isStarting) this.whenStopped?.();
  }

  /** Keeps a spare shard ready to take half the work of each busy one. A moderate load must last for two checks. */
  private prestart(loads: readonly number[]): void {
    const { placement, maxShards, startShard } = this.options;
    const inUse = loads.slice(0, placement.shardsInUse);
    const busy = loads.filter(
      (load, shard) => load >= scalingLimits.prestartLoad || this.saturatedCpuMs[shard] > 0,
    ).length;
    const spare = inUse.filter((load) => load < scalingLimits.spareLoad).length;
    const wanted = Math.min(maxShards, inUse.length + busy - spare);
    const isUrgent = this.saturatedCpuMs.some((cpuMs) => cpuMs > 0);
    const isWanted = wanted > loads.length && (isUrgent || this.wantedShards > loads.length);
    this.wantedShards = wanted;
    if (!isWanted || this.isStarting) return;
    this.isStarting = true;
    startShard(loads.length);
  }

  private split(loads: readonly number[], bytesPerSecond: number, nowMs: number): boolean {
    const { placement, maxShards, sampleTraffic } = this.options;
    const { shardsInUse } = placement;
    const eligible = [...loads.keys()].filter((shard) => nowMs >= (this.cooldownUntilMs[shard] ?? 0));
    eligible.sort((a, b) => loads[a]! - loads[b]!);
    const from = eligible.findLast((shard) => this.saturatedCpuMs[shard] >= scalingLimits.splitCpuMs);
    if (from === undefined) return false;
    const spare = eligible.find((shard) => shard < shardsInUse && loads[shard] < scalingLimits.spareLoad);
    const isEvenedOut = spare === undefined && shardsInUse === maxShards;
    const to = isEvenedOut ? eligible[0] : (spare ?? shardsInUse);
    const difference = isEvenedOut ? loads[from] - loads[to] : loads[from];
    if (to === from || to === loads.length || difference < scalingLimits.unevenLoad) return false;
    const share = difference / 2 / loads[from];
    this.state = {
      from,
      to,
      share,
      flows: new Map(),
      shards: loads.length,
      demand: { load: loads[from], bytesPerSecond },
    };
    for (const shard of loads.keys()) sampleTraffic(shard);
    return true;
  }

  private applySplit({ from, to, share, flows, demand }: Sampling): void {
    const { placement, clock, logger, moveConnections } = this.options;
    this.pinnedLoad.sampled(from, flows);
    const split = planSplit(flows, from, (slot) => placement.ownerOf(slot), share);
    if (split === undefined) {
      this.cooldownUntilMs[from] = clock.monotonicMs() + scalingLimits.backoffMs;
      this.state = 'idle';
      return;
    }
    if (to === placement.shardsInUse) this.addedFor[placement.shardsInUse++] = demand;
    this.undrained.delete(to);
    this.lowLoadSinceMs = Number.POSITIVE_INFINITY;
    const connections = split.connections.length;
    if (connections > 0) moveConnections(from, to, split.connections);
    this.handOff(from, to, split.slots, (slots) => {
      if (slots + connections === 0) this.cooldownUntilMs[from] = clock.monotonicMs() + scalingLimits.backoffMs;
      else
        logger.info(
          { from, to, slots, connections, shardsInUse: placement.shardsInUse },
          'a busy shard handed off work',
        );
    });
  }

  private merge(loads: readonly number[], nowMs: number): void {
    const { placement, logger } = this.options;
    const last = placement.shardsInUse - 1;
    const to = last < placement.homeShards ? undefined : partnerOf(last, loads, last, this.maxMergedLoadOf(last));
    this.lowLoadSinceMs = to === undefined ? Number.POSITIVE_INFINITY : Math.min(this.lowLoadSinceMs, nowMs);
    if (to === undefined || nowMs - this.lowLoadSinceMs < scalingLimits.mergeAfterMs) {
      this.retryUndrained(loads, nowMs);
      return;
    }
    if (nowMs < (this.cooldownUntilMs[to] ?? 0) || nowMs < (this.cooldownUntilMs[last] ?? 0)) return;
    placement.shardsInUse = last;
    logger.info({ from: last, to, shardsInUse: last }, 'a shard is no longer needed');
    this.drain(last, to);
  }

  /** The combined load below which an added shard may be merged into another. */
  private maxMergedLoadOf(shard: ThreadIndex): number {
    const { mergeShare, splitCpuMs } = scalingLimits;
    const { load, bytesPerSecond } = this.addedFor[shard];
    if (this.saturatedCpuMs.some((cpuMs) => cpuMs >= splitCpuMs)) return 0;
    return this.bytesPerSecond < mergeShare * bytesPerSecond ? Number.POSITIVE_INFINITY : mergeShare * load;
  }

  private retryUndrained(loads: readonly number[], nowMs: number): void {
    for (const [from, dueMs] of this.undrained) {
      const to =
        nowMs < dueMs ? undefined : partnerOf(from, loads, this.options.placement.shardsInUse, scalingLimits.mergeLoad);
      if (to === undefined) continue;
      this.drain(from, to);
      return;
    }
  }

  private drain(from: ThreadIndex, to: ThreadIndex): void {
    const { placement, clock, moveConnections } = this.options;
    const slots = placement.slotsHandedTo(from);
    moveConnections(from, to, 'all');
    this.handOff(from, to, slots, (moved) => {
      if (moved === slots.length) this.undrained.delete(from);
      else this.undrained.set(from, clock.monotonicMs() + scalingLimits.mergeAfterMs);
    });
  }

  /** Hands off slots in batches, because metadata is not published during a handoff. */
  private handOff(from: ThreadIndex, to: ThreadIndex, slots: readonly Slot[], done: (moved: number) => void): void {
    const { handoffs, clock } = this.options;
    this.state = 'handingOff';
    const next = (at: number, moved: number): void => {
      if (at < slots.length && this.whenStopped === undefined) {
        const end = at + handoffLimits.slotsAtOnce;
        handoffs.begin(from, to, slots.slice(at, end), (more) => next(end, moved + more));
        return;
      }
      for (const shard of [from, to]) this.cooldownUntilMs[shard] = clock.monotonicMs() + scalingLimits.settleMs;
      this.state = 'idle';
      done(moved);
      this.notifyIfStopped();
    };
    next(0, 0);
  }
}

function isSaturated({ load, saturation }: ShardUsage): boolean {
  return saturation >= scalingLimits.splitSaturation && load >= scalingLimits.splitLoad;
}

/** The least busy of the first `count` shards, if its load and that of `shard` together are below `maxLoad`. */
function partnerOf(
  shard: ThreadIndex,
  loads: readonly number[],
  count: number,
  maxLoad: number,
): ThreadIndex | undefined {
  const min = Math.min(...loads.slice(0, count));
  return min + loads[shard]! < maxLoad ? loads.indexOf(min) : undefined;
}
