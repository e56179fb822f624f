/** Restores one partition from its current log end offset to the planned one. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { backOff, defaultRetryTimeoutMs } from '#client/with-retries.ts';
import { batchBaseOffset } from '#engine/protocol/records/batch-view.ts';
import { StoredHeader, storedLastOffset } from '#engine/protocol/records/old-batches.ts';
import { walkStored } from '#engine/protocol/records/split-batches.ts';
import { CommandError } from '../../common/command-error.ts';
import { epochAt, epochsOf } from './history.ts';
import { type StepTarget, sendToLeader } from './leader.ts';
import { emptyBatch, markerBatch } from './made-batches.ts';
import type { PlannedPartition, PlannedTopic } from './plan.ts';

function targetOf({ name, source }: PlannedTopic, { records }: PlannedPartition): StepTarget {
  return { topic: name, partition: records.partition, source };
}

/** Starts the leader's log after the borrowed segments, unless it is already past them. Returns the log end offset. */
async function initializeLog(client: Client, topic: PlannedTopic, partition: PlannedPartition): Promise<number> {
  const target = targetOf(topic, partition);
  const { records, borrowed } = partition;
  const last = borrowed.at(-1);
  if (last === undefined) return (await sendToLeader(client, target)).endOffset;
  const producerSnapshot = await records.snapshot(last);
  const tiered = { logStartOffset: records.history.startOffset, epochs: epochsOf(borrowed), producerSnapshot };
  let afterOffset = 0;
  for (;;) {
    const { endOffset } = await sendToLeader(client, {
      ...target,
      afterOffset,
      beginOffset: last.endOffset + 1,
      tiered,
    });
    if (endOffset > last.endOffset) return endOffset;
    // A follower that had only received the log start offset may have become leader.
    if (endOffset === afterOffset) throw new CommandError(`${partitionName(target)} does not begin where it should`);
    afterOffset = endOffset;
  }
}

/** Resolves when the whole ISR has all records. `copied` receives the byte count of each step. */
export async function restorePartition(
  client: Client,
  topic: PlannedTopic,
  partition: PlannedPartition,
  copied: (bytes: number) => void,
): Promise<void> {
  const target = targetOf(topic, partition);
  const finalOffset = partition.restorePoint.endOffset + partition.restorePoint.closings.length;
  let [bestOffset, bestMs, round] = [-1, 0, 0];
  for (;;) {
    const fromOffset = await initializeLog(client, topic, partition);
    await copy(client, target, remainingBatches(topic, partition, fromOffset), partition, fromOffset, copied);
    const { endOffset, isReplicated } = await sendToLeader(client, target);
    if (endOffset === finalOffset && isReplicated) return;
    const name = partitionName(target);
    if (endOffset > finalOffset)
      throw new CommandError(`${name} has records after offset ${finalOffset}, the backup's end`);
    if (endOffset > bestOffset) [bestOffset, bestMs, round] = [endOffset, performance.now(), 0];
    else if (performance.now() - bestMs > defaultRetryTimeoutMs) {
      throw new CommandError(`The replicas of ${name} do not reach offset ${finalOffset}; their logs may say why`);
    }
    await backOff(round++);
  }
}

/** Returns early if the leader's log end offset is unexpected, as after an election. */
async function copy(
  client: Client,
  target: StepTarget,
  runs: AsyncIterable<Uint8Array>,
  { records }: PlannedPartition,
  fromOffset: number,
  copied: (bytes: number) => void,
): Promise<void> {
  const { startOffset } = records.history;
  let afterOffset = fromOffset;
  const send = async (batches: Uint8Array): Promise<boolean> => {
    const first = new StoredHeader().open(batches, 0, startOffset);
    const beginOffset = Math.min(startOffset, batchBaseOffset(first.bytes, first.at));
    const { endOffset } = await sendToLeader(client, { ...target, afterOffset, beginOffset, batches });
    afterOffset = endOffsetOf(batches);
    copied(batches.length);
    return endOffset === afterOffset;
  };
  // The next run is read while the current one is in flight.
  const iterator = runs[Symbol.asyncIterator]();
  try {
    for (let next = await iterator.next(); next.done !== true; ) {
      const [isInStep, following] = await Promise.all([send(next.value), iterator.next()]);
      if (!isInStep) return;
      next = following;
    }
  } finally {
    await iterator.return?.();
  }
}

function endOffsetOf(batches: Uint8Array): number {
  let lastAt = 0;
  for (const walk = walkStored(batches); walk.next(); ) lastAt = walk.at;
  return storedLastOffset(batches, lastAt) + 1;
}

/** Yields the batches that remain to be written, starting at `fromOffset`. */
async function* remainingBatches(
  { timeMs }: PlannedTopic,
  { records, restorePoint }: PlannedPartition,
  fromOffset: number,
) {
  let nextOffset = fromOffset;
  for await (const run of records.batches(Math.max(fromOffset, records.history.startOffset), restorePoint.endOffset)) {
    nextOffset = endOffsetOf(run);
    yield run;
  }
  const epoch = epochAt(records.history.segments, restorePoint.endOffset - 1);
  const made = restorePoint.closings
    .map((closing, index) => markerBatch(closing, restorePoint.endOffset + index, epoch, timeMs))
    .slice(Math.max(0, nextOffset - restorePoint.endOffset));
  if (nextOffset < restorePoint.endOffset) made.unshift(emptyBatch(restorePoint.endOffset - 1, epoch, timeMs));
  if (made.length > 0) yield Buffer.concat(made);
}
