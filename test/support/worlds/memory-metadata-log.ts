import { metadataLogLimits } from '#engine/base/metadata-limits.ts';
import type { ControllerLog } from '#engine/controller/metadata-log.ts';
import type { MetadataRecord } from '#engine/protocol/record-frame.ts';
import { MetadataLogError } from '#engine/quorum/metadata-log.ts';
import { loadMetadataRecordCodec } from '#engine/quorum/metadata-record-codec.ts';
import { MetadataBatchWriter } from '#engine/quorum/raft-records.ts';
import { checksum } from '#native/checksum.ts';

const batches = new MetadataBatchWriter(checksum, await loadMetadataRecordCodec());

/** The callbacks of the log's single listener. */
export interface LogFollower {
  replay(record: MetadataRecord, offset: number, epoch: number): void;
  committed(highWatermark: number, lastEpoch: number, lastTimestampMs: number): void;
  becameLeader(epoch: number): void;
  resigned(epoch: number): void;
}

/** An in-memory metadata log that replays appended records immediately, and commits them on request. */
export class MemoryMetadataLog implements ControllerLog {
  readonly records: MetadataRecord[] = [];
  /** Sizes of the batches, in order. */
  readonly batches: number[] = [];
  follower: LogFollower | null = null;
  /** Commits every append at once. */
  autoCommit = true;
  /** Appends are rejected beyond this many uncommitted records. */
  uncommittedRecords = Number.POSITIVE_INFINITY;
  refuse: 'not-leader' | 'too-large' | 'backlogged' | null = null;
  #leading = false;
  #epoch = 0;
  #highWatermark = 0;

  isLeader(): boolean {
    return this.#leading;
  }

  leaderId(): number {
    return this.#leading ? 1 : -1;
  }

  endOffset(): number {
    return this.records.length;
  }

  highWatermark(): number {
    return this.#highWatermark;
  }

  get isBacklogged(): boolean {
    return this.records.length - this.#highWatermark > this.uncommittedRecords;
  }

  append(epoch: number, records: readonly MetadataRecord[], continues = false): number {
    if (this.refuse !== null || epoch !== this.#epoch || !this.#leading) {
      throw new MetadataLogError(this.refuse ?? 'not-leader', 'refused');
    }
    if (!continues && this.isBacklogged) {
      throw new MetadataLogError('backlogged', 'refused');
    }
    const place = { baseOffset: this.records.length, epoch, timestampMs: 0 };
    if (batches.batch(place, records, metadataLogLimits.batchBytes) === null) {
      throw new MetadataLogError('too-large', 'refused');
    }
    for (const record of records) {
      this.records.push(record);
      this.follower?.replay(record, this.records.length - 1, epoch);
    }
    this.batches.push(records.length);
    if (this.autoCommit) this.commit();
    return this.records.length - 1;
  }

  commit(to: number = this.records.length): void {
    this.#highWatermark = to;
    this.follower?.committed(to, this.#epoch, 0);
  }

  lead(): void {
    this.#leading = true;
    this.#epoch++;
    this.follower?.becameLeader(this.#epoch);
  }

  /** Resigns and discards the uncommitted records. */
  resign(): void {
    this.#leading = false;
    this.records.length = this.#highWatermark;
    this.follower?.resigned(this.#epoch);
  }
}
