import { assert } from '../../base/assert.ts';
import { type FileRange, type Sendable, sendableBytes } from '../../base/transport.ts';
import type { SourceCompaction } from '../compaction-state.ts';
import { splicedFromBytes, type Writer } from '../writer.ts';
import { compactionTag } from './fetch-response-view.ts';
import { type NodeEndpoint, writeNodeEndpoints } from './produce-response-writer.ts';

const sessionsFrom = 7;
const flexibleFrom = 12;
const topicIdsFrom = 13;
const endpointsFrom = 16;

export interface AbortedTransactionEntry {
  readonly producerId: bigint;
  readonly firstOffset: number;
}

const absent = -1;
const noEndpoints: readonly NodeEndpoint[] = [];

/**
 * Writes a FetchResponse (versions 4 to 18) without copying record bytes. Call `begin`, then `topic` for each topic.
 * For each partition, call `partition`, any setters, and `records` until the declared size is reached. Finish with
 * `end`, and send `parts`.
 */
export class FetchResponseWriter {
  #writer!: Writer;
  #version = 0;
  #compact = false;
  #insideTopic = false;
  #insidePartition = false;
  #recordsLeftBytes = 0;
  /** Records that are sent from files, and how many of the Writer's segments come before each. */
  #files: FileRange[] = [];
  #segmentsBefore: number[] = [];
  #divergingEpoch = absent;
  #divergingEndOffset = absent;
  #leaderId = absent;
  #leaderEpoch = absent;
  #snapshotEndOffset = absent;
  #snapshotEpoch = absent;
  #compaction: SourceCompaction | undefined = undefined;

  /** Versions before 7 have neither error nor session. */
  begin(
    writer: Writer,
    version: number,
    throttleTimeMs: number,
    errorCode: number,
    sessionId: number,
    topicCount: number,
  ): void {
    this.#writer = writer;
    this.#version = version;
    this.#compact = version >= flexibleFrom;
    this.#insideTopic = false;
    this.#insidePartition = false;
    if (this.#files.length > 0) {
      this.#files = [];
      this.#segmentsBefore = [];
    }
    writer.int32(throttleTimeMs);
    if (version >= sessionsFrom) {
      writer.int16(errorCode);
      writer.int32(sessionId);
    }
    writer.count(topicCount, this.#compact);
  }

  /** Starts a topic. `start` is the position of its name, or from version 13 of its 16-byte ID. */
  topic(bytes: Uint8Array, start: number, nameBytes: number, partitionCount: number): void {
    this.#leaveTopic();
    const writer = this.#writer;
    if (this.#version >= topicIdsFrom) writer.copy(bytes, start, 16);
    else writer.copyString(bytes, start, nameBytes, this.#compact);
    writer.count(partitionCount, this.#compact);
    this.#insideTopic = true;
  }

  /**
   * Starts a partition. `abortedTransactions` is null for read_uncommitted. `recordsBytes` is the total that `records`
   * will add, or -1 for null.
   */
  partition(
    partition: number,
    errorCode: number,
    highWatermark: number,
    lastStableOffset: number,
    logStartOffset: number,
    abortedTransactions: readonly AbortedTransactionEntry[] | null,
    preferredReadReplica: number,
    recordsBytes: number,
  ): void {
    this.#leavePartition();
    const writer = this.#writer;
    writer.int32(partition);
    writer.int16(errorCode);
    writer.int64Number(highWatermark);
    writer.int64Number(lastStableOffset);
    if (this.#version >= 5) writer.int64Number(logStartOffset);
    this.#abortedTransactions(abortedTransactions);
    if (this.#version >= 11) writer.int32(preferredReadReplica);
    if (this.#compact) writer.uvarint(recordsBytes + 1);
    else writer.int32(recordsBytes);
    this.#recordsLeftBytes = Math.max(recordsBytes, 0);
    this.#insidePartition = true;
  }

  /** Adds record bytes to the current partition; may be called several times. */
  records(records: Sendable): void {
    if (records instanceof Uint8Array && records.length < splicedFromBytes)
      this.copyRecords(records, 0, records.length);
    else this.referToRecords(records);
  }

  /** Like `records`, but always copies. */
  copyRecords(bytes: Uint8Array, start: number, length: number): void {
    this.#recordsLeftBytes -= length;
    this.#writer.copy(bytes, start, length);
  }

  /** Like `records`, but never copies. Returns the index of the records in `parts`. */
  referToRecords(records: Sendable): number {
    this.#recordsLeftBytes -= sendableBytes(records);
    if (records instanceof Uint8Array) return this.#writer.refer(records) + this.#files.length;
    const segmentCount = this.#writer.interrupt();
    this.#segmentsBefore.push(segmentCount);
    return segmentCount + this.#files.push(records) - 1;
  }

  /** The Writer's segments and the file ranges, in send order. */
  parts(): readonly Sendable[] {
    const segments = this.#writer.segments();
    if (this.#files.length === 0) return segments;
    const parts: Sendable[] = [];
    let from = 0;
    this.#files.forEach((file, index) => {
      const end = this.#segmentsBefore[index]!;
      parts.push(...segments.slice(from, end), file);
      from = end;
    });
    return [...parts, ...segments.slice(from)];
  }

  /** Sets where the follower's log diverges from the leader's (KIP-595). Omitted before version 12. */
  divergingEpoch(epoch: number, endOffset: number): void {
    this.#divergingEpoch = epoch;
    this.#divergingEndOffset = endOffset;
  }

  /** Sets the current leader (KIP-951). Omitted before version 12. */
  currentLeader(leaderId: number, leaderEpoch: number): void {
    this.#leaderId = leaderId;
    this.#leaderEpoch = leaderEpoch;
  }

  /** The snapshot to fetch instead (KIP-630); left out before version 12. */
  snapshotId(endOffset: number, epoch: number): void {
    this.#snapshotEndOffset = endOffset;
    this.#snapshotEpoch = epoch;
  }

  /** Sets the extensions `compaction` and `logBytes`. Omitted before version 12. */
  compaction(compaction: SourceCompaction): void {
    this.#compaction = compaction;
  }

  end(nodeEndpoints: readonly NodeEndpoint[]): void {
    this.#leaveTopic();
    if (this.#compact) writeNodeEndpoints(this.#writer, this.#version >= endpointsFrom ? nodeEndpoints : noEndpoints);
  }

  #abortedTransactions(list: readonly AbortedTransactionEntry[] | null): void {
    const writer = this.#writer;
    writer.count(list === null ? -1 : list.length, this.#compact);
    if (list === null) return;
    for (let i = 0; i < list.length; i++) {
      writer.int64(list[i]!.producerId);
      writer.int64Number(list[i]!.firstOffset);
      if (this.#compact) writer.uvarint(0);
    }
  }

  #leavePartition(): void {
    if (!this.#insidePartition) return;
    this.#insidePartition = false;
    assert(this.#recordsLeftBytes === 0, 'a fetch response has as many record bytes as announced');
    if (this.#compact) this.#tags();
    this.#divergingEpoch = this.#divergingEndOffset = absent;
    this.#leaderId = this.#leaderEpoch = absent;
    this.#snapshotEndOffset = this.#snapshotEpoch = absent;
    this.#compaction = undefined;
  }

  #tags(): void {
    const writer = this.#writer;
    const diverging = this.#divergingEpoch !== absent || this.#divergingEndOffset !== absent;
    const leader = this.#leaderId !== absent || this.#leaderEpoch !== absent;
    const snapshot = this.#snapshotEndOffset !== absent || this.#snapshotEpoch !== absent;
    const compaction = this.#compaction;
    const extensionCount = compaction === undefined ? 0 : compaction.logBytes === undefined ? 1 : 2;
    writer.uvarint((diverging ? 1 : 0) + (leader ? 1 : 0) + (snapshot ? 1 : 0) + extensionCount);
    if (diverging) {
      beginSmallTag(writer, 0, 13);
      writer.int32(this.#divergingEpoch);
      writer.int64Number(this.#divergingEndOffset);
      writer.uvarint(0);
    }
    if (leader) {
      beginSmallTag(writer, 1, 9);
      writer.int32(this.#leaderId);
      writer.int32(this.#leaderEpoch);
      writer.uvarint(0);
    }
    if (snapshot) {
      beginSmallTag(writer, 2, 13);
      writer.int64Number(this.#snapshotEndOffset);
      writer.int32(this.#snapshotEpoch);
      writer.uvarint(0);
    }
    if (compaction) writeCompaction(writer, compaction);
  }

  #leaveTopic(): void {
    this.#leavePartition();
    if (this.#insideTopic && this.#compact) this.#writer.uvarint(0);
    this.#insideTopic = false;
  }
}

const logBytesTag = 0x4d53;

function writeCompaction(writer: Writer, compaction: SourceCompaction): void {
  beginSmallTag(writer, compactionTag, 57);
  writer.int32(compaction.generation);
  writer.int64Number(compaction.purgedTombstoneOffset);
  writer.int64Number(compaction.purgedMarkerOffset);
  writer.int64Number(compaction.cleanOffset);
  writer.int64Number(compaction.compactedOffset);
  writer.int32(compaction.compactedEpoch);
  writer.int64Number(compaction.lossOffset);
  writer.int64Number(compaction.retainedOffset);
  writer.uvarint(0);
  if (compaction.logBytes === undefined) return;
  beginSmallTag(writer, logBytesTag, 8);
  writer.int64Number(compaction.logBytes);
}

function beginSmallTag(writer: Writer, tag: number, sizeBytes: number): void {
  writer.uvarint(tag);
  writer.uvarint(sizeBytes);
}
