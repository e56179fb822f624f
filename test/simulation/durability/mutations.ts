import type { Mutation } from '../mutations/list.ts';

const durable = { withDurability: true, seeds: 150 };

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
    from: "number('flush.messages')",
    to: "cleanup.includes('compact') ? Infinity : 1",
    withTransactions: true,
    ...durable,
  },
  {
    name: 'internal topics do not inherit durability',
    file: 'engine/metadata/durable-topics.ts',
    from: 'isSystemTopic(name) ||',
    to: '',
    withTransactions: true,
    ...durable,
  },
  {
    name: 'a follower reports an offset before it is durable',
    file: 'engine/replica/following/follower-appends.ts',
    from: 'partition.log.submit((error) => {',
    to: 'partition.log.write((error) => {',
    ...durable,
  },
  {
    name: "the high watermark passes the leader's own sync",
    file: 'engine/log/partition-log.ts',
    from: 'Math.min(offset, state.committableOffset)',
    to: 'Math.min(offset, state.offsets.logEndOffset)',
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
