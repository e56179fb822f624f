import type { NodeId } from '../../base/brands.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { FetchStrayResponse } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import * as view from '../../protocol/records/batch-view.ts';
import { isIntactStoredBatch, StoredHeader, storedLastOffset } from '../../protocol/records/old-batches.ts';
import { walkStored } from '../../protocol/records/split-batches.ts';
import type { Partition } from '../../replica/partition/partition.ts';

export interface FetchedCopy {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly records: Uint8Array;
}

export interface CopySources {
  readonly partition: Partition;
  replicaSet(): ReplicaSet;
  /** Reads from any replica, leader or follower. Null: its broker did not respond. */
  fetch(node: NodeId, offset: number): Promise<FetchedCopy | null>;
  /** Reads from the partition's stray directories on a broker. Undefined: it did not respond. */
  fetchStray(node: NodeId, offset: number): Promise<FetchStrayResponse | undefined>;
}

interface ReplicaSet {
  readonly leader: NodeId;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

/** How many further offsets of a range are probed after one that no replica has. */
const maxProbes = 256;

/** The copies of a partition's records on its other replicas. Every batch is verified here, on arrival. */
export class ReplicaCopies {
  /** The replicas that gave no conclusive response. */
  readonly unavailable = new Set<NodeId>();
  /** The replicas whose batches were used. */
  readonly sources = new Set<NodeId>();
  readonly others: readonly NodeId[];
  private readonly partition: Partition;
  private readonly isr: readonly NodeId[];
  private readonly context: CopySources;
  /** The brokers that may have a stray directory of the partition. */
  private readonly withStrays: Set<NodeId>;

  constructor(context: CopySources) {
    const { partition } = context;
    const { replicas, isr } = context.replicaSet();
    this.partition = partition;
    this.isr = isr;
    this.context = context;
    this.others = [...new Set([...isr, ...replicas])].filter((id) => id !== partition.host.replication.nodeId);
    this.withStrays = new Set([partition.host.replication.nodeId, ...this.others]);
  }

  /**
   * Yields the batches of a range in order, each from any of `nodes`, and the ranges that none of them has. By default,
   * it reads all other replicas, and then the stray directories on all their brokers and on this one.
   */
  async *read({ firstOffset, nextOffset }: OffsetSpan, nodes = this.others): AsyncGenerator<Uint8Array | OffsetSpan> {
    for (let offset = Math.max(firstOffset, this.partition.log.logStartOffset); offset < nextOffset; ) {
      const batches = await this.fromAny(nodes, offset);
      if (batches.length === 0) {
        const missing = { firstOffset: offset, nextOffset: await this.nextAvailable(nodes, offset, nextOffset) };
        yield missing;
        offset = missing.nextOffset;
      }
      for (const batch of batches) {
        const baseOffset = baseOffsetOf(batch, offset);
        if (baseOffset >= nextOffset) return;
        const endOffset = storedLastOffset(batch, 0) + 1;
        // Batch boundaries are the same on all replicas, so a batch that straddles an end of the range has a wrong
        // offset.
        const fits = baseOffset >= firstOffset && endOffset <= nextOffset;
        yield fits ? batch : { firstOffset: offset, nextOffset: Math.min(endOffset, nextOffset) };
        offset = endOffset;
      }
    }
  }

  /** Whether one of the replicas has an intact copy of all local committed records. */
  async isAnyWhole(nodes: readonly NodeId[]): Promise<boolean> {
    for (const node of nodes) if (await this.isWhole(node)) return true;
    return false;
  }

  private async isWhole(node: NodeId): Promise<boolean> {
    const { localLogStartOffset, highWatermark } = this.partition.log;
    for (let offset = localLogStartOffset; offset < highWatermark; ) {
      const last = (await this.from(node, offset)).at(-1);
      if (last === undefined) return false;
      offset = storedLastOffset(last, 0) + 1;
    }
    return true;
  }

  /** The verified batches of one response, from the one with `offset` on. */
  async from(node: NodeId, offset: number): Promise<Uint8Array[]> {
    const response = this.unavailable.has(node) ? null : await this.context.fetch(node, offset);
    if (response?.errorCode === 0) {
      const batches = this.verified(node, offset, response);
      // Without a local epoch, a copy is trusted only once both replicas are in sync. Until then it must not count as lost.
      const isUnverifiable = response.records.length > 0 && this.partition.log.epochs.forOffset(offset) < 0;
      if (batches.length === 0 && isUnverifiable && offset >= this.committedOn(node, response.highWatermark))
        this.unavailable.add(node);
      return batches;
    }
    const code = response?.errorCode;
    if (code !== errorCode.CORRUPT_MESSAGE && code !== errorCode.OFFSET_OUT_OF_RANGE) this.unavailable.add(node);
    return [];
  }

  private async fromAny(nodes: readonly NodeId[], offset: number): Promise<Uint8Array[]> {
    for (const node of nodes) {
      const batches = await this.from(node, offset);
      if (batches.length === 0) continue;
      this.sources.add(node);
      return batches;
    }
    return nodes === this.others ? this.fromStrays(offset) : [];
  }

  private async fromStrays(offset: number): Promise<Uint8Array[]> {
    for (const node of this.withStrays) {
      const response = await this.context.fetchStray(node, offset);
      if (response?.errorCode !== 0) {
        this.withStrays.delete(node);
        if (response?.errorCode !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) this.unavailable.add(node);
        continue;
      }
      // Nothing is known to be committed there, so only the leader epoch identifies a batch.
      const batches = this.verified(node, offset, { errorCode: 0, records: response.batches, highWatermark: 0 });
      if (batches.length === 0) continue;
      this.sources.add(node);
      return batches;
    }
    return [];
  }

  private async nextAvailable(nodes: readonly NodeId[], missingOffset: number, endOffset: number): Promise<number> {
    const stride = Math.ceil((endOffset - missingOffset) / maxProbes);
    let found = missingOffset + stride;
    while (found < endOffset && (await this.fromAny(nodes, found)).length === 0) found += stride;
    for (found = Math.min(found, endOffset); found - 1 > missingOffset; ) {
      const [previous] = await this.fromAny(nodes, found - 1);
      if (previous === undefined) break;
      found = Math.max(missingOffset + 1, Math.min(found - 1, baseOffsetOf(previous, found - 1)));
    }
    return found;
  }

  /** The offset below which both replicas are known to have the committed records. */
  private committedOn(node: NodeId, highWatermark: number): number {
    const { log, host } = this.partition;
    const areInSync = this.isr.includes(node) && this.isr.includes(host.replication.nodeId);
    return areInSync ? Math.min(highWatermark, log.highWatermark) : 0;
  }

  private verified(node: NodeId, offset: number, { records, highWatermark }: FetchedCopy): Uint8Array[] {
    const { log, host, logConfig, mirror } = this.partition;
    const committedOffset = this.committedOn(node, highWatermark);
    const mayHaveGaps = logConfig.cleanupCompact || log.cleanedOffset > 0 || mirror !== undefined;
    const batches: Uint8Array[] = [];
    const header = new StoredHeader();
    const walk = walkStored(records);
    let isContinuation = false;
    for (let nextOffset = offset; walk.next() && isIntactStoredBatch(records, walk.at, host.checksum); ) {
      const { bytes, at } = header.open(records, walk.at, nextOffset);
      const [baseOffset, lastOffset] = [view.batchBaseOffset(bytes, at), view.batchLastOffset(bytes, at)];
      if (!view.batchOffsetsAreSafe(bytes, at) || lastOffset < offset) break;
      // Either of two overlapping batches may have the wrong offset, unless the first continued an earlier one.
      if (batches.length > 0 && baseOffset < nextOffset) return isContinuation ? batches : batches.slice(0, -1);
      if (baseOffset > nextOffset && !mayHaveGaps) break;
      // A copy is trusted if its offset and leader epoch match, or if it is committed and comes from an ISR member.
      const isSameEpoch = view.batchPartitionLeaderEpoch(bytes, at) === log.epochs.forOffset(lastOffset);
      if (lastOffset >= log.logEndOffset || !(isSameEpoch || lastOffset < committedOffset)) break;
      isContinuation = baseOffset === nextOffset;
      batches.push(records.subarray(walk.at, walk.at + walk.sizeBytes));
      nextOffset = lastOffset + 1;
    }
    return batches;
  }
}

function baseOffsetOf(batch: Uint8Array, fromOffset: number): number {
  const { bytes, at } = new StoredHeader().open(batch, 0, fromOffset);
  return view.batchBaseOffset(bytes, at);
}
