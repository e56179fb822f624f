/** Deals with a corrupt batch in a scan of a segment. */

import type { Disk } from '../../base/disk.ts';
import { logLimits } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';
import { batchBaseOffset, batchSizeBytes, magicV2 } from '../../protocol/records/batch-view.ts';
import { type Finished, isBadSector, type LogDone } from '../common/log-error.ts';
import { type BatchVisitor, type ScanDone, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { maxOffsetDelta, type Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';
import type { SegmentSuffix } from './stray-log.ts';

const magicPosition = 16;
/** Records may contain anything, so the search gives up after this many headers whose checksum fails. */
const maxFalseHeaders = 64;

type Reader = Pick<Disk, 'read'>;
type Scanned = Pick<Segment, 'file' | 'sizeBytes' | 'baseOffset'>;

/** Reports the base offset of the batch at this position, or -1 if no intact batch begins there. */
export function intactBatchAt(
  state: LogState,
  reader: Reader,
  segment: Scanned,
  atBytes: number,
  done: LogDone<number>,
) {
  let baseOffset = -1;
  const visit: BatchVisitor = (bytes, at) => {
    baseOffset = batchBaseOffset(bytes, at);
    return false;
  };
  const request = scanRequest(segment, atBytes, logLimits.recoveryChunkBytes, state.environment.checksum);
  scanBatches(reader, request, visit, (error) => done(error, baseOffset));
}

/** The first intact batch that begins after `fromBytes`, or null. If the search gives up, it reports its last guess. */
export function findIntactBatch(
  state: LogState,
  reader: Reader,
  segment: Scanned,
  fromBytes: number,
  done: LogDone<SegmentSuffix | null>,
): void {
  let positionBytes = fromBytes + 1;
  let falseHeaders = 0;
  const chunk = new Uint8Array(Math.min(logLimits.recoveryChunkBytes, Math.max(0, segment.sizeBytes - positionBytes)));
  repeat((again) => {
    const wanted = chunk.subarray(0, Math.max(0, segment.sizeBytes - positionBytes));
    if (wanted.length < batchHeaderBytes) return done(null, null);
    return reader.read(segment.file, positionBytes, wanted, false, (error, read) => {
      if (error !== null || read < batchHeaderBytes) return done(error, null);
      const at = plausibleHeaderIn(chunk.subarray(0, read), segment, segment.sizeBytes - positionBytes);
      if (at < 0) {
        positionBytes += read - batchHeaderBytes + 1;
        return again();
      }
      const found = { positionBytes: positionBytes + at, baseOffset: batchBaseOffset(chunk, at) };
      return intactBatchAt(state, reader, segment, found.positionBytes, (scanError, baseOffset) => {
        if (scanError !== null || baseOffset >= 0 || ++falseHeaders > maxFalseHeaders) return done(scanError, found);
        positionBytes = found.positionBytes + 1;
        return again();
      });
    });
  });
}

/** Returns the position of the first complete header that could belong to the segment, or -1. */
function plausibleHeaderIn(bytes: Uint8Array, segment: Pick<Segment, 'baseOffset'>, remainingBytes: number): number {
  for (let at = 0; ; at++) {
    at = bytes.indexOf(magicV2, at + magicPosition) - magicPosition;
    if (at < 0 || at + batchHeaderBytes > bytes.length) return -1;
    const delta = batchBaseOffset(bytes, at) - segment.baseOffset;
    const sizeBytes = batchSizeBytes(bytes, at);
    const fits = sizeBytes >= batchHeaderBytes && at + sizeBytes <= remainingBytes;
    if (fits && delta >= 0 && delta <= maxOffsetDelta) return at;
  }
}

/**
 * Completes a scan of durable records while a log is opened. A corrupt or unreadable batch does not take the log offline, but is
 * logged so that the operator knows what is missing.
 */
export function warnIfBroken(state: LogState, segment: Segment, missing: string, done: Finished): ScanDone {
  return (error, endBytes, outcome) => {
    if (error !== null && !isBadSector(error)) return done(error);
    if (outcome !== 'end') {
      const { logger } = state.environment;
      logger.warn({ segment: segment.file.path, endBytes }, `${missing} after a corrupt batch are unknown`);
      state.suspect(segment.baseOffset);
    }
    return done(null);
  };
}
