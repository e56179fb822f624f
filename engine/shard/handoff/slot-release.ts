import type { PartitionRow, ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { handoffLimits } from '../../base/shard-limits.ts';
import { type Slot, slotState } from '../../metadata/columns/shard-placement.ts';
import type { Readiness } from '../../replica/manager/replica-handoff.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import type { BarrierRequest, HandoffReport } from './handoff-messages.ts';

export interface SlotReleaseOptions {
  readonly self: ThreadIndex;
  readonly nodeId: number;
  readonly clock: Clock;
  readonly replicas: ShardReplicas;
  readonly requests: ShardRequests;
  /** Slots with work in progress that their replicas do not track. */
  busySlots(): ReadonlySet<Slot>;
  /** Whether another part of the shard keeps state for the partition. */
  isPinned(row: PartitionRow): boolean;
  report(report: HandoffReport): void;
}

/**
 * The old owner's part of one handoff. It passes a barrier with every shard, after which no write for a draining slot
 * can arrive. Then it releases each slot as soon as the slot's requests have finished.
 *
 * Invariant: every slot ends either in transit and reported, or settled on this shard.
 */
export class SlotRelease {
  private readonly options: SlotReleaseOptions;
  /** The slots that are still draining, with their replicas on this node. */
  private readonly draining = new Map<Slot, PartitionRow[]>();
  private readonly startedMs: number;
  /** When each slot was last seen waiting for followers. `drainMs` is measured from then. */
  private readonly replicatingMs = new Map<Slot, number>();
  /** The number of shards that have not passed the barrier. A shard that dies never passes it. */
  private behindBarrier: number;
  /** Groups of released slots whose files are being closed. */
  private closing = 0;
  private hasEnded = false;

  constructor(options: SlotReleaseOptions, slots: readonly Slot[]) {
    this.options = options;
    const { placement, partitions, runtime } = options.replicas.metadata;
    // A log outlives its replica if the shard that was told to remove it has died.
    const isHere = (row: PartitionRow): boolean =>
      partitions.hasReplica(row, options.nodeId) || runtime.logDirectory(row) >= 0;
    for (const [slot, rows] of placement.rowsOf(slots)) {
      this.draining.set(slot, rows.filter(isHere));
    }
    this.startedMs = options.clock.monotonicMs();
    this.behindBarrier = placement.runningShards;
  }

  start(): void {
    const { requests } = this.options;
    const shards = this.behindBarrier;
    for (let shard = 0; shard < shards; shard++) {
      requests.ask(shard, { kind: 'barrier' } satisfies BarrierRequest, (passed) => {
        if (passed === true && --this.behindBarrier === 0) this.checkSlots();
      });
    }
    this.poll();
  }

  private poll(): void {
    this.checkSlots();
    if (this.draining.size > 0) this.options.clock.schedule(handoffLimits.retryMs, () => this.poll());
  }

  private checkSlots(): void {
    const { clock, replicas, self } = this.options;
    const nowMs = clock.monotonicMs();
    const busy = this.options.busySlots();
    const ready: Slot[] = [];
    for (const [slot, rows] of this.draining) {
      const readiness = this.readinessOf(rows);
      if (readiness === 'replicating') this.replicatingMs.set(slot, nowMs);
      if (readiness === 'ready' && this.behindBarrier === 0 && !busy.has(slot)) ready.push(slot);
      else if (readiness === 'pinned' || nowMs >= this.deadlineMs(slot)) {
        this.draining.delete(slot);
        replicas.metadata.placement.assign(slot, self, slotState.settled);
      }
    }
    if (ready.length > 0) this.release(ready);
    this.endIfDone();
  }

  private deadlineMs(slot: Slot): number {
    const sinceMs = this.replicatingMs.get(slot) ?? this.startedMs;
    return Math.min(sinceMs + handoffLimits.drainMs, this.startedMs + handoffLimits.replicatedDrainMs);
  }

  private readinessOf(rows: readonly PartitionRow[]): Readiness {
    const { replicas, isPinned } = this.options;
    const all = rows.map((row) => (isPinned(row) ? 'pinned' : replicas.handoff.readinessOf(row)));
    if (all.includes('pinned')) return 'pinned';
    if (all.includes('replicating')) return 'replicating';
    return all.includes('busy') ? 'busy' : 'ready';
  }

  private release(slots: readonly Slot[]): void {
    const { replicas, self, report } = this.options;
    const rows = slots.flatMap((slot) => this.draining.get(slot)!);
    for (const slot of slots) {
      this.draining.delete(slot);
      replicas.metadata.placement.assign(slot, self, slotState.inTransit);
    }
    this.closing += 1;
    replicas.handoff.release(rows, (released) => {
      this.closing -= 1;
      report({ kind: 'slotsReleased', slots, replicas: released });
      this.endIfDone();
    });
  }

  private endIfDone(): void {
    if (this.hasEnded || this.draining.size > 0 || this.closing > 0) return;
    this.hasEnded = true;
    this.options.report({ kind: 'releaseEnded' });
  }
}
