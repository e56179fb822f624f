/**
 * Where the pages of logs come from. A round that only writes takes page after page that nothing used before, and in a
 * virtual machine whose host takes free memory back, making one ready costs the kernel more than all that a broker
 * does. It is the same for every broker and hides how they differ. So the brokers keep little of what is produced, as
 * a broker does that has run for longer than its retention, and the file system uses its pages again.
 */
import type { Options } from './options.ts';

const keptBytes = String(32 * 1024 * 1024);

const usedPages = {
  'log.segment.bytes': keptBytes,
  'log.retention.bytes': keptBytes,
  'log.retention.check.interval.ms': '100',
  'log.segment.delete.delay.ms': '0',
};

/** The same options, with such brokers unless the logs are on a disk or fresh pages were asked for. */
export function withUsedPages(options: Options): Options {
  if (options.freshPages || options.isOnDisk) return options;
  return { ...options, properties: { ...usedPages, ...options.properties } };
}
