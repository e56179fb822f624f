/** Reads where the batches of a sealed segment end. */
import { logLimits } from '../../base/limits.ts';
import { batchBaseOffset, batchLastOffset } from '../../protocol/records/batch-view.ts';
import { isBadSector, type LogDone } from '../common/log-error.ts';
import { fileSuffix } from '../files/file-names.ts';
import { offsetIndexEntryBytes } from '../indexes/offset-index.ts';
import { timeIndexEntryBytes } from '../indexes/time-index.ts';
import { type BatchVisitor, scanBatches, scanRequest } from '../segments/batch-scanner.ts';
import { type Segment, segmentIndexFor } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Reports the offset after the segment's intact batches. It lies beyond `nextOffset`, where the next segment begins, only
 * if that is certain, because no checksum covers a base offset, and a wrong one would displace intact segments.
 */
export function readEndOffset(state: LogState, segment: Segment, nextOffset: number, done: LogDone<number>): void {
  readLastEntry(state, segment.path(fileSuffix.offsetIndex), offsetIndexEntryBytes, (indexError, entry) => {
    if (indexError !== null) return done(indexError, -1);
    const scan = (fromBytes: number): void => {
      // `minEndOffset` is where the last batch would end if it followed its predecessor without a gap.
      let [endOffset, minEndOffset] = [segment.baseOffset, segment.baseOffset];
      const visit: BatchVisitor = (bytes, at) => {
        const lastOffset = batchLastOffset(bytes, at);
        minEndOffset = endOffset + lastOffset - batchBaseOffset(bytes, at) + 1;
        endOffset = lastOffset + 1;
        return true;
      };
      const chunkBytes = fromBytes > 0 ? logLimits.scanChunkBytes : logLimits.recoveryChunkBytes;
      const request = scanRequest(segment, fromBytes, chunkBytes, state.environment.checksum);
      scanBatches(state.disk, request, visit, (error, endBytes, outcome) => {
        if (error !== null && !isBadSector(error)) return done(error, -1);
        const isIntact = error === null && outcome === 'end';
        // The index may be corrupt too.
        if (!isIntact && fromBytes > 0 && endBytes <= fromBytes) return scan(0);
        if (!isIntact || endOffset <= nextOffset) return done(null, Math.min(endOffset, nextOffset));
        const isIndexed = segment.baseOffset + (entry?.getInt32(0) ?? -1) === endOffset - 1;
        const isContiguous = state.segments[segmentIndexFor(state.segments, endOffset)].baseOffset === endOffset;
        if (isIndexed || (minEndOffset > nextOffset && isContiguous)) return done(null, endOffset);
        return readLastEntry(state, segment.path(fileSuffix.timeIndex), timeIndexEntryBytes, (timeError, time) => {
          const isTimed = segment.baseOffset + (time?.getInt32(8) ?? -1) === endOffset - 1;
          done(timeError, isTimed ? endOffset : Math.max(minEndOffset, nextOffset));
        });
      });
    };
    const positionBytes = entry?.getInt32(4) ?? 0;
    return scan(positionBytes > 0 && positionBytes < segment.sizeBytes ? positionBytes : 0);
  });
}

/** Reports null for an index that is missing, empty or unreadable, and so shows nothing. */
function readLastEntry({ disk }: LogState, path: string, entryBytes: number, done: LogDone<DataView | null>) {
  disk.size(path, (error, sizeBytes) => {
    if (error !== null || sizeBytes < entryBytes) return done(error, null);
    const file = disk.file(path);
    const entry = new Uint8Array(entryBytes);
    return disk.read(file, sizeBytes - (sizeBytes % entryBytes) - entryBytes, entry, false, (readError) =>
      disk.close(file, (closeError) => done(closeError, readError === null ? new DataView(entry.buffer) : null)),
    );
  });
}
