/** Reads the evicted pages of offset and time indexes back from their files. */
import { logLimits } from '../../base/limits.ts';
import { isUnusableFile, type LogDone, LogError } from '../common/log-error.ts';
import { fileSuffix } from '../files/file-names.ts';
import { pageOf } from '../indexes/index-pages.ts';
import { OffsetIndex } from '../indexes/offset-index.ts';
import type { TimeIndex } from '../indexes/time-index.ts';
import type { Segment } from '../segments/segment.ts';
import type { LogState } from '../state/log-state.ts';

type PagedIndex = OffsetIndex | TimeIndex;

function pathOf(segment: Segment, index: PagedIndex): string {
  return segment.path(index instanceof OffsetIndex ? fileSuffix.offsetIndex : fileSuffix.timeIndex);
}

/**
 * Runs `search`, and repeats it after loading the page if it ended in an evicted one. The entry is in memory during the
 * call of `found`, but the segment may be gone by then. If the page cannot be read, the result is the page's first
 * entry, which only makes the caller scan more batches.
 */
export function findEntry(
  state: LogState,
  segment: Segment,
  index: PagedIndex,
  search: () => number,
  found: (entry: number) => void,
) {
  const entry = search();
  const { pages } = index.table;
  if (pages === null || segment.isGone) return found(entry);
  const number = pageOf(entry);
  if (!index.table.isEvicted(entry)) {
    const page = pages.cached.get(number);
    if (page !== undefined) state.loadedIndexes.touchPage(page);
    return found(entry);
  }
  const { disk, environment } = state;
  const bytes = new Uint8Array(pages.pageBytes);
  const file = disk.file(pathOf(segment, index));
  const finish = segment.held((error: Error | null) => {
    if (segment.isGone || number >= pages.count) return found(search());
    if (error === null && pages.matches(number, bytes, environment.checksum)) {
      state.loadedIndexes.touchPage(pages.cached.get(number) ?? pages.cache(number, bytes));
    } else if (!pages.hasWarned) {
      pages.hasWarned = true;
      const fields = { index: file.path, page: number, reason: error?.message ?? 'its contents have changed' };
      environment.logger.warn(fields, 'an index page cannot be read, so lookups scan the segment instead');
      state.suspect(segment.baseOffset);
    }
    return found(search());
  });
  return disk.read(file, number * bytes.length, bytes, false, (error) =>
    disk.close(file, (closeError) => finish(error ?? closeError)),
  );
}

/** Finds the position from which a scan reaches `offset`. The segment may be gone by then. */
export function findPosition(
  state: LogState,
  segment: Segment,
  offsets: OffsetIndex,
  offset: number,
  found: (positionBytes: number) => void,
): void {
  const search = () => offsets.indexFor(offset);
  findEntry(state, segment, offsets, search, (entry) => found(entry < 0 ? 0 : offsets.positionAt(entry)));
}

/** A copy of a whole index of a flushed segment. Runs with `flushes` held. */
export function readWholeIndex(state: LogState, segment: Segment, index: PagedIndex, done: LogDone<Uint8Array>) {
  const { pages, count, entryBytes } = index.table;
  const tail = index.table.tailBytes();
  const whole = new Uint8Array(count * entryBytes);
  whole.set(tail, whole.length - tail.length);
  if (pages === null) return done(null, whole);
  const path = pathOf(segment, index);
  return state.disk.readFile(path, Math.max(logLimits.indexFileBytes, whole.length), (error, bytes) => {
    if (error !== null && !isUnusableFile(error)) return done(error, whole);
    for (let number = 0; number < pages.count; number++) {
      const at = number * pages.pageBytes;
      const page = error === null ? bytes.subarray(at, at + pages.pageBytes) : null;
      if (page === null || !pages.matches(number, page, state.environment.checksum)) {
        // Without its file, the index is rebuilt when it is next needed.
        state.loadedIndexes.forget(segment);
        segment.indexState.unload();
        const corrupt = new LogError('corrupt', `${path} has changed, and will be rebuilt`);
        return state.disk.remove(path, (removeError) => done(removeError ?? corrupt, whole));
      }
      whole.set(page, at);
    }
    return done(null, whole);
  });
}
