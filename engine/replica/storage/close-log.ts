import { type Disk, DiskError, type DiskErrorCode } from '../../base/disk.ts';
import { isBadSector } from '../../log/common/log-error.ts';
import type { LogMoves } from '../moving/log-moves.ts';
import type { Partition } from '../partition/partition.ts';

/** After these errors nothing in a directory can be relied on. */
const fatalCodes: readonly DiskErrorCode[] = ['EIO', 'ENOSPC', 'EROFS', 'ESHORT'];

/** Flushes and closes the partition's log, and its future log if it has one. */
export function flushAndClose(partition: Partition, moves: LogMoves, closed: (failed: boolean) => void): void {
  if (!partition.hasLog) {
    closed(false);
    return;
  }
  moves.close(partition, (failed) => flushAndCloseLog(partition, (logFailed) => closed(failed || logFailed)));
}

function flushAndCloseLog(partition: Partition, closed: (failed: boolean) => void): void {
  partition.published.closing();
  partition.delays?.close();
  const { log } = partition;
  // A flush covers only what is written, so staged batches are written first. If that fails, the flush fails too.
  log.submit(() =>
    log.flushForClose((flushError) => {
      if (flushError === null) partition.published.recoveryPoint();
      log.close((closeError) => {
        partition.published.closed();
        const error = flushError ?? closeError;
        if (error !== null) logFailed(partition, partition.disk, error, 'a log could not be closed');
        closed(error !== null);
      });
    }),
  );
}

/** Logs the error, and takes the directory offline if nothing in it can be relied on. */
export function logFailed(partition: Partition, disk: Disk | undefined, error: Error, message: string): void {
  // If the directory is offline, its failure has already been logged.
  if (disk?.isOnline() === true) partition.host.logger.error({ err: error, partition: partition.name }, message);
  const isFatal = error instanceof DiskError && fatalCodes.includes(error.code) && !isBadSector(error);
  if (isFatal) disk?.fail(`${partition.name}: ${error.message}`);
}
