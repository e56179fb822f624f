/**
 * Holds back a group's offsets until the records that the source had when they were read have arrived, in all mirrored
 * partitions. An application writes its results before it commits their input, so an offset that arrived first would
 * make it skip those results after a failover. Which topics a group writes to is unknown. Pure.
 */
import { partitionName } from '#client/call-leaders.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';

/**
 * The markers of a transaction follow each other within this time. A transaction that stays open for longer has
 * committed no offsets, so it holds back nothing.
 */
export const markerSpreadMs = 5000;

/** The source's high watermarks by partition name; infinite where they cannot be read. */
export type SourceEnds = ReadonlyMap<string, number>;

export interface LocalEnd {
  readonly highWatermark: number;
  /** A failover aborts the transactions that are open from here on. */
  readonly lastStableOffset: number;
}

/** Offsets of the source, and its ends just after they were read. */
export class SourceSnapshot {
  readonly atMs: number;
  private readonly positions = new Map<string, PartitionPosition>();
  private ends: SourceEnds;
  /** The ends once all markers of that moment had been written. */
  private laterEnds: SourceEnds | null = null;

  constructor(byGroup: Iterable<readonly [string, readonly PartitionPosition[]]>, ends: SourceEnds, atMs: number) {
    for (const [group, all] of byGroup) for (const each of all) this.positions.set(keyOf(group, each), each);
    this.ends = ends;
    this.atMs = atMs;
  }

  /** A later reading drops the partitions that are no longer copied, and lowers ends that were unknown or truncated. */
  update({ ends, atMs }: SourceSnapshot): void {
    const lowered = (old: SourceEnds): SourceEnds =>
      new Map([...old].flatMap(([name, end]) => (ends.has(name) ? [[name, Math.min(end, ends.get(name)!)]] : [])));
    this.ends = lowered(this.ends);
    if (atMs - this.atMs >= markerSpreadMs) this.laterEnds = lowered(this.laterEnds ?? ends);
  }

  /** The partitions whose records have not arrived. `local` lacks those that cannot be read here. */
  awaited(local: ReadonlyMap<string, LocalEnd>): string[] {
    return [...this.ends].flatMap(([name, end]) => {
      const { highWatermark = 0, lastStableOffset = 0 } = local.get(name) ?? {};
      const laterEnd = this.laterEnds?.get(name) ?? Number.POSITIVE_INFINITY;
      return lastStableOffset >= end || highWatermark >= laterEnd ? [] : name;
    });
  }

  /** The group's position at that moment, unless the group has been reset to below it since. */
  positionBefore(group: string, current: PartitionPosition): PartitionPosition | undefined {
    const earlier = this.positions.get(keyOf(group, current));
    return earlier !== undefined && earlier.offset <= current.offset ? earlier : undefined;
  }
}

const keyOf = (group: string, position: PartitionPosition): string => `${partitionName(position)} ${group}`;

export class OffsetBarrier {
  /** The oldest snapshot that has not arrived. Keeping it lets offsets advance in a mirror that always lags. */
  private pending: SourceSnapshot | null = null;

  /** Returns the newest snapshot whose records have arrived, or null. */
  pass(fresh: SourceSnapshot, local: ReadonlyMap<string, LocalEnd>): SourceSnapshot | null {
    const { pending } = this;
    if (fresh.awaited(local).length === 0) {
      this.pending = null;
      return fresh;
    }
    pending?.update(fresh);
    if (pending !== null && pending.awaited(local).length > 0) return null;
    this.pending = fresh;
    return pending;
  }

  /** No offset is waiting. */
  clear(): void {
    this.pending = null;
  }
}
