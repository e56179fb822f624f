/**
 * Lets logs reuse memory pages. A write-only round keeps touching new pages, and in a virtual machine whose host
 * reclaims free memory, faulting them in costs more than all of the broker's work. That cost is the same for every
 * broker and hides their differences. The brokers therefore retain little data, so that the file system reuses pages as
 * it does once a broker has run for longer than its retention period.
 */
import type { Options } from './options.ts';

const keptBytes = String(32 * 1024 * 1024);

const usedPages = {
  'log.segment.bytes': keptBytes,
  'log.retention.bytes': keptBytes,
  'log.retention.check.interval.ms': '100',
  'log.segment.delete.delay.ms': '0',
};

/** Adds a low retention limit to the options, unless the logs are on a disk or fresh pages were requested. */
export function withLowRetention(options: Options): Options {
  if (options.freshPages || options.isOnDisk) return options;
  return { ...options, properties: { ...usedPages, ...options.properties } };
}
