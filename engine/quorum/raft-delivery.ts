import { assert } from '../base/assert.ts';
import type { LeaderEpoch, NodeId, Offset, TimestampMs } from '../base/brands.ts';
import type { Checksum } from '../base/codec.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { completed } from '../base/promised.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import {
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchMaxTimestamp,
  batchPartitionLeaderEpoch,
  isIntactBatch,
} from '../protocol/records/batch-view.ts';
import { BatchWalk } from '../protocol/records/split-batches.ts';
import type { MetadataListener, SnapshotId } from './metadata-log.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import type { RaftLog } from './raft-log.ts';
import { MetadataCorruptError, readControlBatch, replayMetadataBatch } from './raft-records.ts';
import type { SnapshotStore } from './raft-snapshots.ts';

interface Mark {
  readonly endOffset: Offset;
  readonly epoch: LeaderEpoch;
  readonly timestampMs: TimestampMs;
  readonly bytes: number;
}

export interface DeliveryOptions {
  readonly log: RaftLog;
  readonly codec: MetadataRecordCodec;
  readonly checksum: Checksum;
  readonly snapshots: SnapshotStore;
  readonly failed: (error: unknown) => void;
  /** Defers an action until after the pending events. It is skipped if the log is closed by then. */
  readonly later: (run: () => void) => void;
}

/**
 * Delivers the log to the listeners in order: committed records, and on the leader also records as they are written.
 * `replayed` is the listeners' position, and `committed` is the last high watermark reported to them.
 */
export class RaftDelivery {
  readonly #options: DeliveryOptions;
  readonly #listeners: MetadataListener[] = [];
  replayed: Offset = 0;
  committed: Offset = 0;
  committedEpoch: LeaderEpoch = 0;
  committedTimestampMs: TimestampMs = 0;
  /** Bytes committed since the newest snapshot. */
  bytesSinceSnapshot = 0;
  /** Bytes replayed beyond `committed`. */
  uncommittedBytes = 0;
  /** Batches replayed beyond `committed`. */
  #marks: Mark[] = [];
  #target: Offset = -1;
  #reading = false;
  #loading = false;
  /** `#pump` is paused to let other events run. */
  #isYielding = false;
  /** The epoch of an election that this node has won, but has not yet announced to the listeners. */
  #wonEpoch: LeaderEpoch | null = null;
  #leads: LeaderEpoch | null = null;

  constructor(options: DeliveryOptions) {
    this.#options = options;
  }

  register(listener: MetadataListener): void {
    this.#listeners.push(listener);
  }

  get listeners(): readonly MetadataListener[] {
    return this.#listeners;
  }

  /** The listeners have the state at `committed`: no snapshot is being loaded into them, and no transaction is open. */
  get isWhole(): boolean {
    return !this.#loading && !this.#listeners.some(({ isInTransaction }) => isInTransaction);
  }

  /** The leader epoch announced to the listeners; null if they do not consider this node the leader. */
  get leads(): LeaderEpoch | null {
    return this.#leads;
  }

  /**
   * Resets the log to the end of a leader's snapshot, and loads the snapshot. Pending reads of the old log are ignored.
   */
  async installSnapshot(id: SnapshotId): Promise<void> {
    this.#beginLoading();
    await completed((done) => this.#options.log.resetTo(id, done));
    await this.#load(id);
  }

  /** Loads a snapshot into the listeners, replacing their state. */
  loadSnapshot(id: SnapshotId): Promise<void> {
    this.#beginLoading();
    return this.#load(id);
  }

  #beginLoading(): void {
    assert(!this.#loading, 'two snapshots at once');
    this.#loading = true;
  }

  async #load(id: SnapshotId): Promise<void> {
    const { snapshots, checksum, codec } = this.#options;
    for (const listener of this.#listeners) listener.beginSnapshot(id);
    let timestampMs = 0;
    let isWhole = false;
    await snapshots.read(id, checksum, (bytes, at) => {
      if (batchIsControl(bytes, at)) {
        for (const record of readControlBatch(bytes, at)) {
          if (record?.kind === 'snapshot-header') timestampMs = record.lastContainedLogTimestampMs;
          if (record?.kind === 'snapshot-footer') isWhole = true;
        }
      } else replayMetadataBatch(codec, bytes, at, (record) => this.#replay(record, id.offset - 1, id.epoch));
      return true;
    });
    if (!isWhole) throw new MetadataCorruptError(`snapshot ${id.offset}-${id.epoch} has no footer`);
    this.replayed = id.offset;
    this.committed = id.offset;
    this.committedEpoch = id.epoch;
    this.committedTimestampMs = timestampMs;
    this.#marks = [];
    this.uncommittedBytes = 0;
    this.bytesSinceSnapshot = 0;
    this.#loading = false;
    for (const listener of this.#listeners) listener.endSnapshot(id, timestampMs);
    this.#pump();
  }

  /** Replays a batch that the leader has just written, so its listeners see it before any other node does. */
  written(bytes: Uint8Array, records: readonly MetadataRecord[]): void {
    const baseOffset = batchBaseOffset(bytes, 0);
    assert(baseOffset === this.replayed, 'the leader writes where its listeners are');
    const epoch = batchPartitionLeaderEpoch(bytes, 0);
    this.#mark(bytes, 0, bytes.length);
    records.forEach((record, index) => {
      this.#replay(record, baseOffset + index, epoch);
    });
  }

  /** The leader has written a control batch. There is nothing to replay, but the listeners' position moves with it. */
  writtenControl(bytes: Uint8Array): void {
    if (this.#leads !== null && batchBaseOffset(bytes, 0) === this.replayed) this.#mark(bytes, 0, bytes.length);
  }

  highWatermark(offset: Offset): void {
    this.#target = Math.max(this.#target, offset);
    this.#pump();
  }

  leaderChanged(leaderId: NodeId, epoch: LeaderEpoch): void {
    for (const listener of this.#listeners) listener.leaderChanged(leaderId, epoch);
  }

  /** Leadership is announced only once the listeners have replayed the whole log, because they append at its end. */
  becameLeader(epoch: LeaderEpoch): void {
    this.#wonEpoch = epoch;
    this.#pump();
  }

  resigned(): void {
    this.#wonEpoch = null;
    const epoch = this.#leads;
    if (epoch === null) return;
    this.#leads = null;
    this.replayed = this.committed;
    this.#marks = [];
    this.uncommittedBytes = 0;
    for (const listener of this.#listeners) listener.resigned(epoch);
  }

  #pump(): void {
    if (this.#loading || this.#reading || this.#isYielding) return;
    if (this.#target > this.replayed) {
      this.#read();
      return;
    }
    if (!this.#commit(this.#target)) {
      this.#yieldTurn();
      return;
    }
    const won = this.#wonEpoch;
    // Use the current log end, since voter changes may have been appended after the election, bypassing the listeners.
    if (won !== null && this.committed >= this.#options.log.end().offset) {
      this.#wonEpoch = null;
      this.#leads = won;
      for (const listener of this.#listeners) listener.becameLeader(won);
    }
  }

  #yieldTurn(): void {
    this.#isYielding = true;
    this.#options.later(() => {
      this.#isYielding = false;
      this.#pump();
    });
  }

  #read(): void {
    this.#reading = true;
    const from = this.replayed;
    this.#options.log.read(from, this.#target, metadataLogLimits.replayBytes, (error, bytes) => {
      this.#reading = false;
      // A snapshot was loaded, or the position moved since the read began: check again.
      if (this.replayed !== from || this.#loading) return this.#pump();
      if (error !== null) return this.#options.failed(error);
      try {
        this.#replayBatches(bytes);
      } catch (thrown) {
        return this.#options.failed(thrown);
      }
      if (this.replayed === from) {
        return this.#options.failed(
          new MetadataCorruptError(`the metadata log ends at ${from}, before the committed offset`),
        );
      }
      if (this.replayed - from > metadataLogLimits.recordsPerCommit) return this.#yieldTurn();
      const isCommitted = this.#commit(Math.min(this.#target, this.replayed));
      if (isCommitted && this.replayed >= this.#target) this.#pump();
      else this.#yieldTurn();
    });
  }

  #replayBatches(bytes: Uint8Array): void {
    const { codec, checksum } = this.#options;
    const walk = new BatchWalk(bytes);
    while (walk.next()) {
      const lastOffset = batchLastOffset(bytes, walk.at);
      if (lastOffset < this.replayed) continue;
      const baseOffset = batchBaseOffset(bytes, walk.at);
      if (!isIntactBatch(bytes, walk.at, bytes.length, checksum) || baseOffset !== this.replayed) {
        throw new MetadataCorruptError(`the metadata log is corrupt at offset ${this.replayed}`);
      }
      const epoch = batchPartitionLeaderEpoch(bytes, walk.at);
      this.#mark(bytes, walk.at, walk.sizeBytes);
      if (!batchIsControl(bytes, walk.at)) {
        replayMetadataBatch(codec, bytes, walk.at, (record, delta) => this.#replay(record, baseOffset + delta, epoch));
      }
    }
  }

  #mark(bytes: Uint8Array, at: number, sizeBytes: number): void {
    const endOffset = batchLastOffset(bytes, at) + 1;
    const epoch = batchPartitionLeaderEpoch(bytes, at);
    this.#marks.push({ endOffset, epoch, timestampMs: batchMaxTimestamp(bytes, at), bytes: sizeBytes });
    this.uncommittedBytes += sizeBytes;
    this.replayed = endOffset;
  }

  #replay(record: MetadataRecord, offset: Offset, epoch: LeaderEpoch): void {
    for (const listener of this.#listeners) listener.replay(record, offset, epoch);
  }

  /**
   * Notifies the listeners of commits up to `offset`, a few batches at a time, because their work per record is
   * expensive. Returns false if more remain.
   */
  #commit(offset: Offset): boolean {
    if (offset <= this.committed) return true;
    const maxOffset = this.committed + metadataLogLimits.recordsPerCommit;
    let endOffset = offset;
    let passed = 0;
    for (const mark of this.#marks) {
      if (mark.endOffset > offset) break;
      if (passed > 0 && mark.endOffset > maxOffset) {
        endOffset = this.#marks[passed - 1].endOffset;
        break;
      }
      passed++;
      this.committedEpoch = mark.epoch;
      this.committedTimestampMs = mark.timestampMs;
      this.bytesSinceSnapshot += mark.bytes;
      this.uncommittedBytes -= mark.bytes;
    }
    this.#marks.splice(0, passed);
    this.committed = endOffset;
    for (const listener of this.#listeners) {
      listener.committed(endOffset, this.committedEpoch, this.committedTimestampMs);
    }
    return endOffset === offset;
  }
}
