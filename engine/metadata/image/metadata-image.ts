import type { LeaderEpoch, Offset, TimestampMs } from '../../base/brands.ts';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import { recordKey } from '../../protocol/record-keys.ts';
import { DeletedTopicIds } from '../deleted-topic-ids.ts';
import { compareImages } from './compare-images.ts';
import { ImageState } from './image-state.ts';
import { CommittedView, WrittenView } from './image-view.ts';
import { replayRecord } from './replay.ts';
import { snapshotRecords } from './snapshot-records.ts';
import type { ImageChanges } from './states.ts';

/**
 * The metadata image: the contents of the metadata log in two states. The controller's decisions use the last written
 * state (`written`); clients, shared tables and snapshots use the last committed one (`committed`). `replay` writes
 * records, `commit` makes them committed, and `drop` removes those that are not.
 */
export class MetadataImage {
  readonly deletedTopicIds = new DeletedTopicIds();
  #state = new ImageState();
  #previous: ImageState | null = null;
  #written: WrittenView;
  #committed: CommittedView;
  /** The start offset of the open metadata transaction. Later records are not committed until it ends. */
  #transactionStart = -1;
  /** All records below this offset are committed. */
  #highWatermark = 0;

  constructor() {
    this.#written = new WrittenView(this.#state);
    this.#committed = new CommittedView(this.#state);
  }

  /** Do not cache this view, because loading a snapshot replaces it. */
  get written(): WrittenView {
    return this.#written;
  }

  /** Do not cache this view, because loading a snapshot replaces it. */
  get committed(): CommittedView {
    return this.#committed;
  }

  /** Whether the log ends within a transaction (KIP-868). */
  get inTransaction(): boolean {
    return this.#transactionStart !== -1;
  }

  replay(record: MetadataRecord, offset: Offset): void {
    const { log } = this.#state;
    log.beginRecord(offset);
    switch (record.apiKey) {
      case recordKey.beginTransaction:
        this.#transactionStart = offset;
        return;
      case recordKey.endTransaction:
        this.#transactionStart = -1;
        return;
      case recordKey.abortTransaction:
        log.dropFrom(this.#transactionStart);
        this.#transactionStart = -1;
        return;
      default:
        replayRecord(this.#state, record);
    }
  }

  /** Records below `highWatermark` are committed. Returns what that changed, or null if nothing. */
  commit(highWatermark: Offset, lastEpoch: LeaderEpoch, lastTimestampMs: TimestampMs): ImageChanges | null {
    this.#highWatermark = highWatermark;
    const end = this.#transactionStart === -1 ? highWatermark : Math.min(highWatermark, this.#transactionStart);
    if (end - 1 <= this.#committed.offset) return null;
    this.#state.log.fold(end);
    this.#moveTo(end - 1, lastEpoch, lastTimestampMs);
    for (const id of this.#state.changes.removedTopicIds) this.deletedTopicIds.add(id);
    return this.#state.changes.take(end - 1, lastEpoch);
  }

  /** Discards uncommitted records when this node resigns. Any that survive are replayed again later. */
  drop(): void {
    this.#state.log.dropFrom(this.#highWatermark);
    if (this.#transactionStart >= this.#highWatermark) this.#transactionStart = -1;
  }

  beginSnapshot(): void {
    this.#previous = this.#state;
    this.#state = new ImageState();
    this.#state.log.setDirect(true);
    this.#written = new WrittenView(this.#state);
    this.#transactionStart = -1;
  }

  /** Returns the changes from the image before the snapshot. `offset` is the snapshot's exclusive end offset. */
  endSnapshot(offset: Offset, epoch: LeaderEpoch, lastTimestampMs: TimestampMs): ImageChanges {
    const previous = this.#previous ?? new ImageState();
    this.#previous = null;
    this.#state.log.setDirect(false);
    this.#state.changes.take(-1, -1);
    this.#committed = new CommittedView(this.#state);
    this.#highWatermark = offset;
    this.#moveTo(offset - 1, epoch, lastTimestampMs);
    compareImages(previous, this.#state);
    return { ...this.#state.changes.take(offset - 1, epoch), isFromSnapshot: true };
  }

  /** See snapshot-records.ts. While the iterator is open, a topic is copied before it is changed. */
  snapshotRecords(): Iterator<MetadataRecord> {
    return snapshotRecords(this.#state);
  }

  #moveTo(offset: Offset, epoch: LeaderEpoch, timestampMs: TimestampMs): void {
    this.#committed.offset = offset;
    this.#committed.epoch = epoch;
    this.#committed.timestampMs = timestampMs;
  }
}
