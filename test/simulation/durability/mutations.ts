import type { Mutation } from '../mutations/list.ts';

const durable = { withOutages: true, seeds: 150 };

export const durabilityMutations: readonly Mutation[] = [
  {
    name: 'the journal is not synced',
    file: 'engine/log/journal/journal.ts',
    from: 'this.#file.write(position % this.sizeBytes, frame, (error) => {',
    to: 'this.#disk.write(this.#disk.file(this.#name), position % this.sizeBytes, [frame], (error) => {',
    ...durable,
  },
  {
    name: 'offsets and transactions are acknowledged before they are durable',
    file: 'engine/metadata/config/topic-config.ts',
    from: "values.boolean('millrace.write.caching')",
    to: "cleanup.includes('compact') || values.boolean('millrace.write.caching')",
    withTransactions: true,
    ...durable,
  },
  {
    name: 'internal topics follow the write caching of brokers',
    file: 'engine/metadata/write-caching.ts',
    from: 'isSystemTopic(name) ||',
    to: '',
    withTransactions: true,
    ...durable,
  },
  {
    name: 'a follower reports an offset as flushed before it is',
    file: 'engine/replica/following/fetcher-session.ts',
    from: 'entry.sentFlushedOffset < entry.sentEndOffset',
    to: 'false',
    ...durable,
  },
  {
    name: 'a leader counts its own records as flushed',
    file: 'engine/replica/leading/leadership.ts',
    from: '[log.committableOffset] : []',
    to: '[log.logEndOffset] : []',
    ...durable,
  },
  {
    name: 'a replica leads after a power failure without a quorum',
    file: 'engine/replica/recovery/log-comparison.ts',
    from: 'mayGiveUp || this.hasQuorum',
    to: 'true',
    ...durable,
  },
  {
    name: 'an emptied disk counts for the quorum',
    file: 'engine/coordinator/loss-marker.ts',
    from: "hasLostFlushed ? 'flushed' : 'unflushed'",
    to: "'unflushed'",
    ...durable,
  },
  {
    name: 'the journal is not replayed',
    file: 'engine/coordinator/directory-journals.ts',
    from: 'await replay.apply(entries);',
    to: '',
    ...durable,
  },
  {
    name: 'a checkpoint does not sync its segment',
    file: 'engine/log/journal/segment-syncs.ts',
    from: 'disk.syncFile(path,',
    to: 'disk.size(path,',
    ...durable,
  },
];
