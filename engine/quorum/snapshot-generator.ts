import type { TimestampMs } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Checksum } from '../base/codec.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import type { Voter } from '../raft/types.ts';
import type { SnapshotId } from './metadata-log.ts';
import type { MetadataRecordCodec } from './metadata-record-codec.ts';
import { controlBatch, MetadataBatchWriter } from './raft-records.ts';
import type { SnapshotStore } from './raft-snapshots.ts';

const recordsPerClockRead = 32;

export interface SnapshotContent {
  readonly id: SnapshotId;
  readonly lastTimestampMs: TimestampMs;
  readonly kraftVersion: number;
  readonly voters: readonly Voter[];
  readonly records: readonly Iterator<MetadataRecord>[];
}

/** Writes snapshots in slices, so that no turn takes longer than a few milliseconds, however many records there are. */
export class SnapshotGenerator {
  readonly #store: SnapshotStore;
  readonly #clock: Clock;
  readonly #checksum: Checksum;
  readonly #batches: MetadataBatchWriter;
  readonly #codec: MetadataRecordCodec;

  constructor(store: SnapshotStore, clock: Clock, checksum: Checksum, codec: MetadataRecordCodec) {
    this.#store = store;
    this.#clock = clock;
    this.#checksum = checksum;
    this.#codec = codec;
    this.#batches = new MetadataBatchWriter(checksum, this.#codec);
  }

  /**
   * Throws DiskError.
   *
   * @param cancelled checked between slices.
   * @returns false if it was cancelled.
   */
  async write(content: SnapshotContent, cancelled: () => boolean): Promise<boolean> {
    const { id } = content;
    const writer = this.#store.writer(id);
    // All batches share one buffer, because allocating the size of a large snapshot causes many full collections.
    const memory = new Uint8Array(2 * metadataLogLimits.snapshotBatchBytes);
    let offset = 0;
    const place = () => ({ baseOffset: offset, epoch: id.epoch, timestampMs: this.#clock.wallMs() });
    try {
      const head = headRecords(content);
      await writer.append(controlBatch(this.#checksum, place(), head));
      offset += head.length;
      for (const records of content.records) {
        for (;;) {
          if (cancelled()) {
            await writer.abandon();
            return false;
          }
          const batch = this.#batches.open(place(), memory);
          const isLast = this.#fill(batch, records);
          if (batch.count > 0) {
            offset += batch.count;
            await writer.append(batch.build());
          }
          if (isLast) break;
          await this.#nextTurn();
        }
      }
      await writer.append(controlBatch(this.#checksum, place(), [{ kind: 'snapshot-footer' }]));
      await writer.finish();
      return true;
    } finally {
      for (const records of content.records) records.return?.();
    }
  }

  /** @returns whether there are no more records. */
  #fill(batch: { append(record: MetadataRecord): void; readonly sizeBytes: number }, from: Iterator<MetadataRecord>) {
    const endMs = this.#clock.monotonicMs() + metadataLogLimits.snapshotSliceMs;
    for (let count = 1; batch.sizeBytes < metadataLogLimits.snapshotBatchBytes; count++) {
      if (count % recordsPerClockRead === 0 && this.#clock.monotonicMs() > endMs) break;
      const { value, done } = from.next();
      if (done === true) return true;
      batch.append(value);
    }
    return false;
  }

  #nextTurn(): Promise<void> {
    return new Promise((resolve) => {
      this.#clock.schedule(0, resolve);
    });
  }
}

function headRecords({ lastTimestampMs, kraftVersion, voters }: SnapshotContent) {
  const header = { kind: 'snapshot-header', lastContainedLogTimestampMs: lastTimestampMs } as const;
  if (kraftVersion === 0) return [header];
  return [header, { kind: 'kraft-version', version: kraftVersion } as const, { kind: 'voters', voters } as const];
}
