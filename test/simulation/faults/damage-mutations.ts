import type { Mutation } from '../mutations/list.ts';

export const damageMutations: readonly Mutation[] = [
  {
    name: 'a log that lost records while it was closed is still served',
    file: 'engine/replica/storage/damaged-logs.ts',
    from: 'const missing = loss ?? (',
    to: 'const missing = null && (',
    seeds: 100,
    withDamage: true,
  },
];
