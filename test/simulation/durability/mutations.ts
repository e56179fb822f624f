import type { Mutation } from '../mutations/list.ts';

const durable = { withDurability: true, seeds: 150 };

export const durabilityMutations: readonly Mutation[] = [
  {
    name: 'the journal is not synced',
    file: 'engine/log/journal/journal-file.ts',
    from: '(error === null ? disk.sync(file, done) : done(error))',
    to: 'done(error)',
    ...durable,
  },
  {
    name: 'the journal is not synced for offsets and transactions',
    file: 'engine/log/committer.ts',
    from: 'if (isJournaled) ended(null);',
    to: "if (state.topic.startsWith('__')) state.flushedOffset = state.logEndOffset;\nif (isJournaled) ended(null);",
    withTransactions: true,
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
    file: 'engine/log/journal/checkpointer.ts',
    from: 'disk.sync(file, synced, true);',
    to: 'disk.size(path, synced);',
    ...durable,
  },
];
