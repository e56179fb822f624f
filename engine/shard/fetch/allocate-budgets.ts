import { atLeastOneBatch, fetchEntry, fetchEntryWords } from '../../base/fetch-entry.ts';
import { limits } from '../../base/limits.ts';
import type { FetchPartition } from '../../broker/fetch-partition.ts';
import type { FetchRound } from './fetch-round.ts';

/** Visits the targets in the session's order, with the words of each. */
function eachTarget(round: FetchRound, visit: (target: FetchPartition, words: Int32Array, at: number) => void): void {
  const { parts } = round;
  if (parts.length === 1) {
    const { targets, words, base } = parts[0];
    for (let index = 0; index < targets.length; index++) visit(targets[index], words, base + index * fetchEntryWords);
    return;
  }
  const visited = parts.map(() => 0);
  for (const target of round.targets) {
    const index = parts.findIndex(({ thread, targets }, i) => thread === target.shard && visited[i]! < targets.length);
    const part = parts[index]!;
    visit(target, part.words, part.base + visited[index]! * fetchEntryWords);
    visited[index]! += 1;
  }
}

/**
 * Divides max_bytes among the partitions in session order, and returns the bytes allocated. The first partition with
 * records gets a batch of any size; any other gets nothing if its first batch is known not to fit. If there has been no
 * probe, the caller supplies `firstWithRecords`.
 */
export function allocateBudgets(round: FetchRound, firstWithRecords?: FetchPartition): number {
  let left = round.call.maxBytes;
  let first = true;
  let dealt = 0;
  eachTarget(round, (target, words, at) => {
    const readable = words[at + fetchEntry.readable]!;
    const firstBatch = words[at + fetchEntry.firstBatch]!;
    const alwaysOne = first && (readable > 0 || target === firstWithRecords);
    if (alwaysOne) first = false;
    let budget = Math.max(Math.min(left, target.maxBytes), 0);
    if (firstBatch > budget && !alwaysOne) budget = 0;
    words[at + fetchEntry.budget] = Math.min(budget, atLeastOneBatch - 1) | (alwaysOne ? atLeastOneBatch : 0);
    const taken = Math.max(Math.min(budget, readable), alwaysOne && firstBatch > budget ? firstBatch : 0);
    dealt += taken;
    left = Math.max(left - taken, 0);
  });
  return dealt;
}

/**
 * Whether the sizes of the partitions' first batches matter to other partitions: there may be more than max_bytes to
 * read, or a first batch may be larger than its partition's limit and use up the rest. Followers' limits are far above
 * the size of a batch.
 */
export function isBudgetConstrained(round: FetchRound): boolean {
  const { call } = round;
  if (round.targets.length === 1 || call.reader.replicaId >= 0) return false;
  // Most fetches have room for everything that they ask for.
  let asked: number = limits.usualBatchBytes;
  for (const { maxBytes } of round.targets) asked += maxBytes;
  if (asked <= call.maxBytes) return false;
  let left = call.maxBytes;
  let count = 0;
  eachTarget(round, (target, words, at) => {
    const readable = words[at + fetchEntry.readable]!;
    if (readable === 0) return;
    left -= readable;
    if (count === 0 && readable >= target.maxBytes) left -= limits.usualBatchBytes;
    count += 1;
  });
  return count > 1 && left < 0;
}

/** Whether the first batch may be larger than its partition's limit, and so count for more than that limit. */
export function mayExceed(round: FetchRound): boolean {
  const { call } = round;
  // Any batch satisfies a min_bytes of one.
  if (call.minBytes <= 1) return false;
  let first = true;
  let exceeds = false;
  eachTarget(round, (target, words, at) => {
    const readable = words[at + fetchEntry.readable]!;
    if (readable === 0 || !first) return;
    first = false;
    exceeds = readable >= Math.min(target.maxBytes, call.maxBytes);
  });
  return exceeds;
}
