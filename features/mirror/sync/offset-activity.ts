/** Detects standalone consumers, which commit offsets without joining their group. Pure. */
import { partitionName } from '#client/call-leaders.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';

/** With the default quiet period, this outlasts the default `auto.commit.interval.ms`. */
const standaloneFactor = 3;

export class OffsetActivity {
  /** By group and partition: the source's offset, and when it was first seen. */
  private readonly seen = new Map<string, Map<string, { readonly offset: number; readonly sinceMs: number }>>();

  observe(group: string, positions: readonly PartitionPosition[], nowMs: number): void {
    const before = this.seen.get(group);
    const entries = positions.map((position) => {
      const known = before?.get(partitionName(position));
      return [
        partitionName(position),
        known?.offset === position.offset ? known : { offset: position.offset, sinceMs: nowMs },
      ] as const;
    });
    this.seen.set(group, new Map(entries));
  }

  /** Why the observed offsets may not be final, or null. A group without a protocol type has never had members. */
  blocker(
    { groupId, protocolType }: { readonly groupId: string; readonly protocolType: string },
    positions: readonly PartitionPosition[],
    quietMs: number,
    nowMs: number,
  ): string | null {
    const neededMs = protocolType === '' ? standaloneFactor * quietMs : quietMs;
    const seen = this.seen.get(groupId)!;
    if (positions.every((position) => nowMs - seen.get(partitionName(position))!.sinceMs >= neededMs)) return null;
    return `The offsets of group ${groupId} have not been stable for ${neededMs} ms at the source yet.`;
  }

  keepOnly(groups: ReadonlyMap<string, unknown>): void {
    for (const group of this.seen.keys()) if (!groups.has(group)) this.seen.delete(group);
  }
}
