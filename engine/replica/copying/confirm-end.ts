import type { Partition } from '../partition/partition.ts';

/** A file that cannot be removed only causes another comparison after the next restart. */
export function confirmEnd(partition: Partition): void {
  const { log, host, name, published } = partition;
  published.endConfirmed();
  log.evidence.confirmEnd((error) => {
    if (error !== null) host.logger.warn({ err: error, partition: name }, 'a checkpoint was not removed');
  });
}
