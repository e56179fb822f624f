import { groupLimits } from '../base/coordinator-limits.ts';
import type { WrittenOffset } from './offset-store.ts';
import type { GroupContext } from './types.ts';

/** Log start offsets by topic and partition. A partition whose leader did not tell is absent. */
export type LogStarts = ReadonlyMap<string, ReadonlyMap<number, number>>;

export interface FindLogStarts {
  readonly kind: 'findLogStarts';
  /** Partitions by topic. */
  readonly partitions: ReadonlyMap<string, ReadonlySet<number>>;
}

export interface LogStartsFound {
  readonly api: 'logStartsFound';
  readonly starts: LogStarts;
}

interface KeptGroup {
  readonly id: string;
  readonly lastCommitMs: number;
  readonly bytes: number;
}

/**
 * Decides which offsets stay beyond the default retention, because their records are still there. One search for expired
 * offsets notes their partitions, the leaders are then asked for the log start offsets, and the next search uses those.
 * Nothing is persisted, so a new coordinator only expires offsets one search later.
 */
export class KeptOffsets {
  /** The partitions that the previous search and the current one have noted. */
  #asked: FindLogStarts['partitions'] = new Map();
  #wanted = new Map<string, Set<number>>();
  #starts: LogStarts = new Map();
  #isAsking = false;
  #kept: KeptGroup[] = [];
  /** The groups for which the previous search found no room. */
  #overLimit = new Set<string>();

  /** Returns those of a group's offsets that expire. All of `overdue` are older than the retention. */
  expiredOf(context: GroupContext, id: string, overdue: readonly WrittenOffset[]): readonly WrittenOffset[] {
    if (overdue.length > 0 && this.#overLimit.has(id)) {
      const fields = { group: id, offsets: overdue.length, maxBytes: groupLimits.keptBytesPerPartition };
      context.logger.warn(
        fields,
        'unused offsets expire before their records, because they exceed the limit on memory',
      );
      return overdue;
    }
    const expired: WrittenOffset[] = [];
    let bytes = 0;
    let lastCommitMs = 0;
    for (const each of overdue) {
      const [topic, partition, { offset, metadata, commitTimestampMs }] = each;
      const start = this.#starts.get(topic)?.get(partition);
      // An offset at the log start offset is still valid, even in an empty log: the next record will have it.
      if (partition >= (context.topics.find(topic)?.partitions ?? 0) || (start !== undefined && offset < start)) {
        expired.push(each);
        continue;
      }
      this.#wanted.set(topic, (this.#wanted.get(topic) ?? new Set()).add(partition));
      // An offset whose leader was not asked yet may be about to expire, so it must not displace another.
      if (this.#asked.get(topic)?.has(partition) !== true) continue;
      bytes += groupLimits.keptOffsetBytes + 2 * metadata.length;
      lastCommitMs = Math.max(lastCommitMs, commitTimestampMs);
    }
    if (bytes > 0) {
      const topicCount = context.offsets.ofGroup(id).size;
      bytes += groupLimits.keptGroupBytes + 2 * id.length + groupLimits.keptTopicBytes * topicCount;
      this.#kept.push({ id, lastCommitMs, bytes });
    }
    return expired;
  }

  /** The search has passed all groups. The groups that have committed most recently get the room. */
  searchEnded(context: GroupContext): void {
    let roomBytes: number = groupLimits.keptBytesPerPartition;
    this.#overLimit = new Set();
    for (const { id, bytes } of this.#kept.sort((a, b) => b.lastCommitMs - a.lastCommitMs)) {
      if (bytes > roomBytes) this.#overLimit.add(id);
      else roomBytes -= bytes;
    }
    this.#kept = [];
    this.#asked = this.#wanted;
    this.#wanted = new Map();
    // A topic may be created again with a lower log start offset, so each response serves only one search.
    this.#starts = new Map();
    if (this.#isAsking || this.#asked.size === 0) return;
    this.#isAsking = true;
    context.send({ kind: 'findLogStarts', partitions: this.#asked });
  }

  found({ starts }: LogStartsFound): void {
    this.#isAsking = false;
    this.#starts = starts;
  }
}
