import type { PartitionLog } from '../../log/partition-log.ts';
import { batchHeaderBytes } from '../../protocol/batch-layout.ts';

/**
 * The size of the first batch of a read from `offset` on. 0: there is none, or it cannot be read now; the read that
 * follows reports why.
 */
export function firstBatchBytes(
  log: PartitionLog,
  offset: number,
  upToOffset: number,
  done: (bytes: number) => void,
): void {
  log.reader.locate(offset, batchHeaderBytes, upToOffset, false, (error, location) => {
    if (error !== null || location.status !== 'found') {
      done(0);
    } else if (location.firstBatchBytes > 0) {
      done(location.firstBatchBytes);
    } else {
      const header = new Uint8Array(location.lengthBytes);
      log.reader.readInto(location, header, (readError, { lengthBytes, requiredBytes }) =>
        done(readError === null ? Math.max(lengthBytes, requiredBytes) : 0),
      );
    }
  });
}
