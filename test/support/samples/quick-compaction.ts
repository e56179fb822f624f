/** Broker properties for a cleaner that runs often and uses little memory. */
export const quickCleaner = { 'log.cleaner.backoff.ms': '200', 'log.cleaner.dedupe.buffer.size': '2097152' };

/** Configs of a topic that is compacted after a few records. */
export const compacted = {
  'cleanup.policy': 'compact',
  'internal.segment.bytes': '20000',
  'min.cleanable.dirty.ratio': '0.01',
  'file.delete.delay.ms': '100',
};
