import type { Mutation } from '../mutations/list.ts';

const absences = { withAbsences: true, seeds: 60 };

export const absenceMutations: readonly Mutation[] = [
  {
    name: 'the purge of a tombstone is not recorded',
    file: 'engine/log/compaction/run-cleaning.ts',
    from: 'purged === 0 ? 0 : Math.max(purged, this.#earlierPurgeOffset + 1)',
    to: '0',
    ...absences,
  },
  {
    name: 'a replica continues after a purged marker',
    file: 'engine/replica/following/source-check.ts',
    from: 'if (!isFound) return false;',
    to: '',
    ...absences,
  },
  {
    name: 'tombstones are purged during a copy',
    file: 'engine/replica/leading/purge-holds.ts',
    from: 'return lowest;',
    to: 'return Infinity;',
    ...absences,
  },
];
