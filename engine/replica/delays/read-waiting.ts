import type { Checksum } from '../../base/codec.ts';
import { eachConcurrently } from '../../log/common/continuation.ts';
import { type Finished, LogError } from '../../log/common/log-error.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { ReadLocation } from '../../log/read/reader.ts';
import { batchHeaderBytes, batchLayout } from '../../protocol/batch-layout.ts';
import { writeInt32 } from '../../protocol/records/big-endian.ts';
import { contentOf, type RecordContent } from '../../protocol/records/delay-marks.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import type { WaitingRecord } from './waiting-index.ts';

export interface DueRecord extends RecordContent {
  /** The offset of the delayed record. */
  readonly offset: number;
}

const readsAtOnce = 16;
/** Records of one batch that are at most this far apart are read together. */
const maxGapBytes = 1024;

/** How many batch positions are cached, because a search costs more than reading a record. */
const maxPlaces = 1024;

/** The positions of batches in one log, by base offset. They are invalid after a truncation. */
export type BatchLocations = Map<number, ReadLocation>;

const cursor = new RecordCursor();
const headerOfOne = new Uint8Array(batchHeaderBytes);
writeInt32(headerOfOne, batchLayout.recordCount, 1);

/** Reads individual records in the given order. Fails with LogError `corrupt` if one has changed. */
export function readWaiting(
  log: PartitionLog,
  places: BatchLocations,
  records: readonly WaitingRecord[],
  checksum: Checksum,
  done: (error: Error | null, read: DueRecord[]) => void,
): void {
  const contents = new Map<WaitingRecord, DueRecord>();
  const readRun = (run: readonly WaitingRecord[], next: Finished): void => {
    const { offset, batchOffset, positionBytes: fromBytes } = run[0];
    const bytes = new Uint8Array(endOf(run.at(-1)!) - fromBytes);
    const take: Finished = (error) => {
      if (error !== null) return next(error);
      for (const record of run) {
        const [start, end] = [record.positionBytes - fromBytes, endOf(record) - fromBytes];
        cursor.openRecords(headerOfOne, 0, bytes, start, end);
        if (checksum.crc32c(bytes, 0, start, end) !== record.crc || !cursor.next()) {
          return next(new LogError('corrupt', `${log.directory}: the waiting record at ${record.offset} has changed`));
        }
        contents.set(record, { offset: record.offset, ...contentOf(cursor) });
      }
      return next(null);
    };
    const known = places.get(batchOffset);
    if (known?.segment?.isGone === false) {
      log.reader.readPart(known, fromBytes, bytes, take);
      return;
    }
    // Offsets at which batches begin are often known without a search.
    const from = batchOffset >= log.localLogStartOffset ? batchOffset : offset;
    log.reader.locate(from, batchHeaderBytes, log.logEndOffset, false, (error, location) => {
      if (error !== null) next(error);
      else if (location.status !== 'found') next(new LogError('gone', `${log.directory}: offset ${offset} is deleted`));
      else {
        if (places.size >= maxPlaces) places.clear();
        places.set(batchOffset, location);
        log.reader.readPart(location, fromBytes, bytes, take);
      }
    });
  };
  eachConcurrently(runsOf(records), readsAtOnce, readRun, (error) => {
    done(error, error === null ? records.map((record) => contents.get(record)!) : []);
  });
}

const endOf = ({ positionBytes, sizeBytes }: WaitingRecord): number => positionBytes + sizeBytes;

function runsOf(records: readonly WaitingRecord[]): WaitingRecord[][] {
  const runs: WaitingRecord[][] = [];
  let before: WaitingRecord | undefined;
  for (const record of records.toSorted((a, b) => a.offset - b.offset)) {
    if (before?.batchOffset === record.batchOffset && record.positionBytes - endOf(before) <= maxGapBytes) {
      runs.at(-1)!.push(record);
    } else runs.push([record]);
    before = record;
  }
  return runs;
}
