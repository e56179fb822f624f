/** Which of a group's offsets are written here, and with what values. Pure. */
import * as v from 'valibot';
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import * as shape from '#engine/base/json-shapes.ts';
import { truncatedOffsetMetadata } from '#engine/base/mirror.ts';
import type { MirrorStore, MirrorTable } from '#engine/base/mirror-store.ts';
import type { PartitionPosition } from '../admin/group-positions.ts';

export interface LogBounds {
  readonly logStartOffset: number;
  readonly highWatermark: number;
}

/**
 * Selects the offsets to write:
 * - `changes`: those changed since the last copy, so that locally deleted offsets are not restored.
 * - `renewal`: also those that still match locally, because an empty group's offsets expire unless recommitted.
 * - `differences`: also those that are missing locally.
 */
export type WriteRule = 'changes' | 'renewal' | 'differences';

export function clamped(position: PartitionPosition, { logStartOffset, highWatermark }: LogBounds): PartitionPosition {
  return { ...position, offset: Math.min(Math.max(position.offset, logStartOffset), highWatermark) };
}

const textOf = ({ offset, metadata }: PartitionPosition): string => `${offset} ${metadata}`;

export interface OffsetChanges {
  readonly write: readonly PartitionPosition[];
  /** The source's offsets that are not written, because a consumer or an operator has committed others here. */
  readonly kept: readonly PartitionPosition[];
}

interface LastCopy {
  /** The source's clamped offset and metadata, when they were last handled. */
  readonly value: string;
  /** The group had committed another offset here. */
  readonly isKept: boolean;
  /** The value is the source's offset after the topic's cutover, so any other one is activity there. */
  readonly isFinal?: boolean | undefined;
}

const lastCopyShape = shape.fields<LastCopy>({
  value: v.string(),
  isKept: v.boolean(),
  isFinal: v.optional(v.boolean()),
});

/** Only the name of a group can contain a slash. */
const keyOf = (group: string, { topic, partition }: TopicPartition): string => `${topic}/${partition}/${group}`;

function partsOf(key: string): { topic: string; group: string } {
  const [topic = '', , ...group] = key.split('/');
  return { topic, group: group.join('/') };
}

/** The offsets that were last copied. An offset here is lowered only if it is known to be such a copy. */
export class CopiedOffsets {
  private readonly table: MirrorTable<LastCopy>;

  constructor(store: MirrorStore) {
    this.table = store.table('offsets', lastCopyShape);
  }

  /** The groups that were ever copied, with their topics. */
  groups(): Map<string, Set<string>> {
    const groups = new Map<string, Set<string>>();
    for (const { topic, group } of Array.from(this.table.keys(), partsOf))
      groups.set(group, (groups.get(group) ?? new Set<string>()).add(topic));
    return groups;
  }

  /** The source offsets that have changed since they were copied, or that were clamped or skipped then. */
  changedIn(group: string, positions: readonly PartitionPosition[]): PartitionPosition[] {
    return positions.filter((position) => {
      const last = this.table.get(keyOf(group, position));
      return last?.value !== textOf(position) || last.isKept;
    });
  }

  /**
   * The source offsets that are above a local one which `mirror recover` has lowered. A share group's start offsets have
   * no metadata that would mark them, so they are compared with the last copy.
   */
  loweredIn(
    group: string,
    positions: readonly PartitionPosition[],
    local: readonly PartitionPosition[],
    isShareGroup: boolean,
  ): PartitionPosition[] {
    const lowered = local.filter((here) =>
      isShareGroup ? here.offset < this.lastCopy(group, here).offset : here.metadata === truncatedOffsetMetadata,
    );
    const offsets = new Map(lowered.map((here) => [partitionName(here), here.offset]));
    return positions.filter((each) => (offsets.get(partitionName(each)) ?? each.offset) < each.offset);
  }

  /**
   * With `allowsReplay`, a lower local offset counts as a deliberate reset, and is kept until the source's offset
   * changes.
   */
  plan(
    group: string,
    wanted: readonly PartitionPosition[],
    local: readonly PartitionPosition[],
    rule: WriteRule,
    allowsReplay = true,
  ): OffsetChanges {
    const localByName = new Map(local.map((position) => [partitionName(position), position]));
    const { write = [], kept = [] } = Object.groupBy(wanted, (position) => {
      const [here, last] = [localByName.get(partitionName(position)), this.table.get(keyOf(group, position))];
      const hasChanged = last?.value !== textOf(position);
      if (here === undefined) return hasChanged || last?.isKept || rule === 'differences' ? 'write' : 'done';
      if (textOf(here) === textOf(position) && !last?.isKept) return rule === 'renewal' ? 'write' : 'done';
      if (last?.value === textOf(here) && !last.isKept) return 'write';
      const mayAdvance = hasChanged || !allowsReplay || here.metadata === truncatedOffsetMetadata;
      return here.offset < position.offset && mayAdvance ? 'write' : 'kept';
    });
    return { write, kept };
  }

  remember(group: string, positions: readonly PartitionPosition[], kept: readonly PartitionPosition[] = []): void {
    const keptOnes = new Set(kept);
    for (const position of positions)
      this.table.set(keyOf(group, position), { value: textOf(position), isKept: keptOnes.has(position) });
  }

  /** Whether something other than the mirror has replaced one of its copies. */
  hasOwnCommit(group: string, local: readonly PartitionPosition[], source: readonly PartitionPosition[]): boolean {
    const ofSource = new Map(source.map((position) => [partitionName(position), textOf(position)]));
    return local.some((here) => {
      const last = this.table.get(keyOf(group, here));
      if (last === undefined || last.isKept || here.metadata === truncatedOffsetMetadata) return false;
      // A coordinator may have failed between writing a copy and remembering it.
      return textOf(here) !== last.value && textOf(here) !== ofSource.get(partitionName(here));
    });
  }

  hasKept(group: string, partitions: readonly TopicPartition[]): boolean {
    return partitions.some((partition) => this.table.get(keyOf(group, partition))?.isKept);
  }

  /** The source's offset that was last handled; -1 if there is none. */
  lastCopy(group: string, partition: TopicPartition): { readonly offset: number; readonly isFinal: boolean } {
    const last = this.table.get(keyOf(group, partition));
    return { offset: last === undefined ? -1 : Number.parseInt(last.value, 10), isFinal: last?.isFinal === true };
  }

  rememberFinal(group: string, position: PartitionPosition): void {
    this.table.set(keyOf(group, position), { value: textOf(position), isKept: false, isFinal: true });
  }

  forgetTopics(topics: ReadonlySet<string>): void {
    for (const key of this.table.keys()) if (topics.has(partsOf(key).topic)) this.table.delete(key);
  }

  forgetGroups(groups: ReadonlySet<string>): void {
    for (const key of this.table.keys()) if (groups.has(partsOf(key).group)) this.table.delete(key);
  }
}
