import { limits } from '../../base/limits.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import { atLeastOneBatch, fetchEntry } from '../../replica/reading/fetch-entry.ts';
import type { SessionFetch } from './session-fetch.ts';

/** Walks the targets of a round in the session's order, with the entry of each. */
class TargetWalk {
  target!: FetchPartition;
  words!: Int32Array;
  at = 0;
  private round!: SessionFetch;
  private index = 0;

  get readable(): number {
    return this.words[this.at + fetchEntry.readable];
  }

  begin(round: SessionFetch): void {
    this.round = round;
    this.index = 0;
    for (const part of round.parts) part.visitedCount = 0;
  }

  next(): boolean {
    if (this.index === this.round.targets.length) return false;
    this.target = this.round.targets[this.index++];
    const { shard } = this.target;
    const part = this.round.parts.find((each) => each.thread === shard && each.visitedCount < each.targets.length)!;
    this.words = part.words;
    this.at = part.at(part.visitedCount++);
    return true;
  }
}

const walk = new TargetWalk();

/**
 * Divides max_bytes among the partitions in session order, and returns the bytes allocated. The first partition with
 * records gets a batch of any size; any other gets nothing if its first batch is known not to fit. If there has been no
 * probe, the caller supplies `firstWithRecords`.
 */
export function allocateBudgets(round: SessionFetch, firstWithRecords?: FetchPartition): number {
  let left = round.call.maxBytes;
  let first = true;
  let dealt = 0;
  for (walk.begin(round); walk.next(); ) {
    const { target, words, at, readable } = walk;
    const firstBatch = words[at + fetchEntry.firstBatch]!;
    const alwaysOne = first && (readable > 0 || target === firstWithRecords);
    if (alwaysOne) first = false;
    let budget = Math.max(Math.min(left, target.maxBytes), 0);
    if (firstBatch > budget && !alwaysOne) budget = 0;
    words[at + fetchEntry.budget] = Math.min(budget, atLeastOneBatch - 1) | (alwaysOne ? atLeastOneBatch : 0);
    const taken = Math.max(Math.min(budget, readable), alwaysOne && firstBatch > budget ? firstBatch : 0);
    dealt += taken;
    left = Math.max(left - taken, 0);
  }
  return dealt;
}

/**
 * Whether the sizes of the partitions' first batches matter to other partitions: there may be more than max_bytes to
 * read, or a first batch may be larger than its partition's limit and use up the rest. Followers' limits are far above
 * the size of a batch.
 */
export function isBudgetConstrained(round: SessionFetch): boolean {
  const { call } = round;
  if (round.targets.length === 1 || call.reader.replicaId >= 0) return false;
  // Most fetches have room for everything that they ask for.
  const asked = round.targets.reduce<number>((sum, { maxBytes }) => sum + maxBytes, limits.usualBatchBytes);
  if (asked <= call.maxBytes) return false;
  let left = call.maxBytes;
  let count = 0;
  for (walk.begin(round); walk.next(); ) {
    const { target, readable } = walk;
    if (readable === 0) continue;
    left -= readable;
    if (count === 0 && readable >= target.maxBytes) left -= limits.usualBatchBytes;
    count += 1;
  }
  return count > 1 && left < 0;
}

/** Whether the first batch may be larger than its partition's limit, and so count for more than that limit. */
export function mayExceed(round: SessionFetch): boolean {
  const { call } = round;
  // Any batch satisfies a min_bytes of one.
  if (call.minBytes <= 1) return false;
  for (walk.begin(round); walk.next(); ) {
    if (walk.readable > 0) return walk.readable >= Math.min(walk.target.maxBytes, call.maxBytes);
  }
  return false;
}
