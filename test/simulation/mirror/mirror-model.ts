/**
 * The invariants of a mirror:
 * - Each replica holds batches from one history of one source topic, at their original offsets.
 * - Committed records are kept unless the operator truncates them.
 * - A reported divergence is real.
 * - Each replica eventually matches the source. After a failover, it has no open transactions or producer state.
 */
import { markerEpochOf, mirrorEpochLead } from '#engine/base/mirror.ts';
import type { PartitionFailure } from '#engine/protocol/mirror-report.ts';
import * as view from '#engine/protocol/records/batch-view.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { mirroredTopic, type SourceTopic } from './source-cluster.ts';
import { isBefore, maxBatchRecords, type SourceBatch } from './source-log.ts';

/** Returns the open replica, if it belongs to the topic with this ID. */
export function replicaOf({ data }: SimulatedNode, topicId: string, index: number) {
  const found = data?.live().find(({ identity }) => identity.topicId === topicId && identity.partition === index);
  return found?.isOnline === true && found.isOpen ? found : undefined;
}

/** The model of one destination topic. A topic that is copied again gets a new model. */
export class MirrorModel {
  readonly topicId: string;
  readonly original: SourceTopic;
  /** The highest high watermark of each partition, since its last truncation. */
  readonly #committed: number[];
  /** The source's end offset when each partition first had committed records. */
  readonly #firstEnds: number[] = [];
  readonly #cluster: Cluster;
  readonly #isCompacted: boolean;
  readonly #truncations: PartitionFailure[] = [];

  constructor(cluster: Cluster, topicId: string, original: SourceTopic, isCompacted: boolean) {
    this.#cluster = cluster;
    this.topicId = topicId;
    this.original = original;
    this.#isCompacted = isCompacted;
    this.#committed = original.logs.map(() => 0);
  }

  /** The leader and replicas of each partition, according to the active controller. */
  get states() {
    return this.#cluster.leadersImage?.committed.partitions(this.topicId)?.states() ?? [];
  }

  look(): void {
    for (const [index, { leader, leaderEpoch }] of this.states.entries()) {
      const replica = leader < 0 ? undefined : replicaOf(this.#cluster.node(leader), this.topicId, index);
      if (replica?.role !== 'leader' || replica.leaderEpoch !== leaderEpoch) continue;
      const { logStartOffset, logEndOffset, highWatermark } = replica.log;
      const before = this.#committed[index];
      // A batch that contains the offset is truncated as a whole.
      const isAllowed = ({ partition, endOffset, recoveryOffset }: PartitionFailure): boolean =>
        partition === index && endOffset >= before && recoveryOffset - logEndOffset < maxBatchRecords;
      if (logEndOffset < before && !this.#truncations.some(isAllowed)) {
        throw new InvariantViolated('a mirror keeps its records', `${index} ends at ${logEndOffset}, not at ${before}`);
      }
      // A log without committed records has nothing to lose, and may restart at the base offset of its first batch.
      const isEmpty = highWatermark === logStartOffset;
      if (!isEmpty) this.#firstEnds[index] ??= this.original.logs[index].endOffset;
      this.#committed[index] = isEmpty ? 0 : Math.min(logEndOffset, Math.max(before, highWatermark));
    }
  }

  /** Whether the initial copy is complete, which ends the grace period in which tombstones may be missed. */
  hasCaughtUp(index: number): boolean {
    return this.#committed[index] > this.#firstEnds[index];
  }

  /** The operator is about to recover from this failure, which `node` has reported. */
  recovers(node: SimulatedNode, failure: PartitionFailure): void {
    this.#truncations.push(failure);
    const { partition, endOffset, recoveryOffset, reason } = failure;
    if (
      reason !== 'diverged' ||
      this.isSwapping ||
      replicaOf(node, this.topicId, partition)?.log.logEndOffset !== endOffset
    )
      return;
    const log = this.original.logs[partition];
    // Only the source's epochs before its log start are unknown.
    const needless = this.batchesOf(node, partition).find(
      (each) => each.offset >= Math.max(recoveryOffset, log.startOffset) && log.hasInHistory(each),
    );
    if (needless !== undefined)
      throw new InvariantViolated('a divergence is real', `${partition} has ${needless.offset} in common`);
  }

  /** Returns the source batches whose records the replica holds. Throws unless they belong to a single history. */
  batchesOf(node: SimulatedNode, index: number): SourceBatch[] {
    const found: SourceBatch[] = [];
    for (const bytes of storedBatches(node, index)) {
      const [offset, epoch] = [view.batchBaseOffset(bytes, 0), view.batchPartitionLeaderEpoch(bytes, 0)];
      const isOwnMarker = view.batchIsControl(bytes, 0) && epoch >= markerEpochOf(mirrorEpochLead);
      if (isOwnMarker || view.batchRecordCount(bytes, 0) === 0) continue;
      const batch = this.original.logs[index].find(epoch, offset);
      const place = `${index} on node ${node.id}, at ${offset} in epoch ${epoch}`;
      // The destination's cleaner may have rewritten the header.
      const isSame =
        batch !== undefined &&
        (this.#isCompacted ? valueIn(bytes) === batch.value : Buffer.compare(bytes, batch.bytes) === 0);
      if (!isSame) throw new InvariantViolated('a mirror has only records of its source', place);
      const before = found.at(-1);
      const follows = before === undefined || (this.#isCompacted ? isBefore(before, batch) : batch.previous === before);
      if (!follows) throw new InvariantViolated('a mirror has one history', place);
      found.push(batch);
    }
    return found;
  }

  /** Whether all replicas are in sync, and their start and end offsets satisfy `isAt`. */
  hasConverged(isAt: (index: number, startOffset: number, endOffset: number) => boolean): boolean {
    const { states } = this;
    return (
      states.length > 0 &&
      states.every(({ replicas, isr, leader }, index) => {
        const offsets = replicas.map((id) => offsetsOf(this.#cluster.node(id), index));
        const [start, end] = offsets[0];
        return (
          leader >= 0 &&
          isr.length === replicas.length &&
          offsets.every((each) => each[1] === end) &&
          isAt(index, start, end)
        );
      })
    );
  }

  /** Whether a cleaned segment is being swapped in, during which the files do not reflect the log. */
  get isSwapping(): boolean {
    return this.#cluster.nodes.some(({ disk }) =>
      Object.keys(disk.contents()).some((name) => /^mirrored-\d+\/.*\.swap$/.test(name)),
    );
  }

  checkComplete(): void {
    this.#eachReplica((node, index) => {
      const { batches, startOffset } = this.original.logs[index];
      const own = this.batchesOf(node, index).filter(({ endOffset }) => endOffset > startOffset);
      const describe = (all: readonly SourceBatch[]): string => {
        if (!this.#isCompacted) return all.map(({ epoch, offset }) => `${epoch}@${offset}`).join();
        return [...new Map(all.map(({ key, value }) => [key, value]))]
          .filter(([, value]) => value !== null)
          .sort()
          .join(' ');
      };
      if (describe(own) === describe(batches)) return;
      throw new InvariantViolated(
        'a mirror ends up with all records',
        `${index} on node ${node.id}: ${describe(own)}, not ${describe(batches)}`,
      );
    });
  }

  checkFailedOver(): void {
    this.#eachReplica((node, index) => {
      const open = new Set<bigint>();
      const start = offsetsOf(node, index)[0];
      this.batchesOf(node, index);
      for (const bytes of storedBatches(node, index).filter((each) => view.batchLastOffset(each, 0) >= start)) {
        if (view.batchIsControl(bytes, 0)) open.delete(view.batchProducerId(bytes, 0));
        else if (view.batchIsTransactional(bytes, 0)) open.add(view.batchProducerId(bytes, 0));
      }
      if (open.size > 0)
        throw new InvariantViolated('a failover ends all transactions', `${index} on node ${node.id}: ${[...open]}`);
      const replica = replicaOf(node, this.topicId, index);
      const known = replica?.role === 'leader' ? [...replica.log.producers.entries().keys()] : [];
      if (known.length > 0)
        throw new InvariantViolated("a leader forgets the source's producers", `${index} on node ${node.id}: ${known}`);
    });
  }

  #eachReplica(check: (node: SimulatedNode, index: number) => void): void {
    for (const [index, { replicas }] of this.states.entries())
      for (const id of replicas) check(this.#cluster.node(id), index);
  }
}

function offsetsOf({ data }: SimulatedNode, index: number): [start: number, end: number] {
  const row = data?.rowOf(mirroredTopic, index) ?? -1;
  if (data === null || row < 0) return [Number.NaN, Number.NaN];
  return [data.columns.runtime.logStartOffset(row), data.columns.runtime.logEndOffset(row)].map((offset) =>
    Math.max(0, offset),
  ) as [number, number];
}

function storedBatches({ disk }: SimulatedNode, index: number): Uint8Array[] {
  const files = disk.contents();
  const names = Object.keys(files).filter(
    (name) => name.startsWith(`${mirroredTopic}-${index}/`) && name.endsWith('.log'),
  );
  return names.sort().flatMap((name) => splitBatches(files[name]));
}

function valueIn(batch: Uint8Array): string | null {
  const cursor = new RecordCursor();
  cursor.openBatch(batch, 0);
  cursor.next();
  const { bytes, valueAt, valueLength } = cursor;
  return valueLength < 0 ? null : Buffer.from(bytes.subarray(valueAt, valueAt + valueLength)).toString();
}
