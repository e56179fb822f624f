import type { Partition } from '../partition/partition.ts';
import { releaseOldCopies } from './old-copies.ts';

/** A file that cannot be removed only causes another comparison after the next restart. */
export function confirmEnd(partition: Partition): void {
  const { log, host, name, published } = partition;
  published.endConfirmed();
  releaseOldCopies(partition);
  log.evidence.confirmEnd((error) => {
    if (error !== null) host.logger.warn({ err: error, partition: name }, 'a checkpoint was not removed');
  });
}
