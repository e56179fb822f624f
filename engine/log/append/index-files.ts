import type { Disk, DiskFile } from '../../base/disk.ts';
import { eachInOrder, inOrder } from '../common/continuation.ts';
import type { Finished } from '../common/log-error.ts';
import { fileSuffix, offsetFileName } from '../files/file-names.ts';
import type { EntryTable } from '../indexes/entry-table.ts';
import type { Segment } from '../segments/segment.ts';
import { type NamedTable, sparseTables } from '../segments/segment-indexes.ts';
import type { LogState } from '../state/log-state.ts';

/**
 * Writes the entries that a segment's index files do not have yet. `.index` and `.timeindex` always exist, even if
 * empty; `.txnindex` exists only if the segment may have aborted transactions. With `durable` the files are flushed as well.
 */
export function persistIndexes(state: LogState, segment: Segment, durable: boolean, done: Finished, disk = state.disk) {
  const indexes = segment.indexes;
  if (durable) segment.indexState.noteWrite(true);
  if (indexes === null) return durable ? syncIndexes(disk, segment, done) : done(null);
  const tables = sparseTables(indexes);
  if (segment.indexState.mayHaveAborts || indexes.transactions.table.count > 0)
    tables.push([fileSuffix.transactionIndex, indexes.transactions.table]);
  // Syncing a file without new entries must not create it, because a removed index would then not be rebuilt.
  const isOneOperation = durable && tables.every(([, table]) => !isPersisted(table));
  if (isOneOperation && disk.writeFiles !== undefined) return writeTables(disk, segment, tables, done);
  return eachInOrder(tables, (named, next) => persistTable(disk, segment, named, durable, next), done);
}

function isPersisted({ persistedCount, count, hasFile }: EntryTable): boolean {
  return persistedCount === count && (count > 0 || hasFile);
}

/** Returns the function that records the write of the table's present entries. */
function beginWrite(table: EntryTable): () => void {
  const { count } = table;
  return () => {
    table.persistedCount = Math.max(table.persistedCount, Math.min(count, table.count));
    table.hasFile = true;
  };
}

/** Opening, writing, syncing and closing each file would otherwise take a task of the thread pool each. */
function writeTables(disk: Disk, segment: Segment, tables: readonly NamedTable[], done: Finished) {
  const writes = tables.map(([suffix, table]) => ({
    name: offsetFileName(segment.baseOffset, suffix),
    positionBytes: table.persistedCount * table.entryBytes,
    bytes: table.unpersisted().slice(),
    isDurable: table.count > 0,
  }));
  const endWrites = tables.map(([, table]) => beginWrite(table));
  const written: Finished = (error) => {
    if (error === null) for (const endWrite of endWrites) endWrite();
    done(error);
  };
  disk.writeFiles!(segment.directory, writes, written, false);
}

function persistTable(disk: Disk, segment: Segment, named: NamedTable, durable: boolean, done: Finished) {
  const [suffix, table] = named;
  if (isPersisted(table) && !durable) return done(null);
  const file = disk.file(segment.path(suffix));
  const tail = table.unpersisted();
  const endWrite = beginWrite(table);
  const steps: ((next: Finished) => void)[] = [];
  if (!isPersisted(table)) {
    steps.push((next) => {
      disk.write(file, table.persistedCount * table.entryBytes, [tail], (error) => {
        if (error === null) endWrite();
        next(error);
      });
    });
  }
  // An empty file needs only a durable directory entry.
  if (durable && table.count > 0) steps.push((next) => syncIndex(disk, file, next));
  inOrder(steps, (error) => disk.close(file, (closeError) => done(error ?? closeError)));
}

/** Syncs index files whose entries were written and then evicted from memory before they were durable. */
function syncIndexes(disk: Disk, segment: Segment, done: Finished): void {
  const suffixes: string[] = [fileSuffix.offsetIndex, fileSuffix.timeIndex];
  if (segment.indexState.mayHaveAborts) suffixes.push(fileSuffix.transactionIndex);
  eachInOrder(
    suffixes,
    (suffix, next) => {
      const file = disk.file(segment.path(suffix));
      syncIndex(disk, file, (error) => disk.close(file, (closeError) => next(error ?? closeError)));
    },
    done,
  );
}

/** A removed offset or time index is rebuilt when it is loaded. Only a recovery notices a missing transaction index. */
function syncIndex(disk: Disk, file: DiskFile, done: Finished): void {
  const isRebuilt = !file.path.endsWith(fileSuffix.transactionIndex);
  disk.sync(file, (error) => done(isRebuilt && error?.code === 'ENOENT' ? null : error));
}
