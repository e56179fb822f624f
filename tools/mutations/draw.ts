import { hash } from 'node:crypto';
import { UsageError } from '../test/usage-error.ts';
import type { Mutation } from './sites.ts';

export type Sample = ReadonlyMap<string, readonly Mutation[]>;

/**
 * Draws an equal share from each subsystem. Mutations are ranked by a hash of the seed and their ID, so a change of the
 * sources replaces few of a sample, and a larger sample contains a smaller one.
 */
export function draw(all: Sample, seed: number, count: number): Sample {
  const sample = [...all].map(([name, mutations], at): [string, Mutation[]] => {
    const share = Math.ceil((count - at) / all.size);
    if (share > mutations.length) throw new UsageError(`${name} has ${mutations.length} mutations, not ${share}.`);
    const ranked = mutations.map((mutation) => ({ mutation, rank: hash('sha256', `${seed} ${mutation.id}`) }));
    ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1));
    return [name, ranked.slice(0, share).map(({ mutation }) => mutation)];
  });
  return new Map(sample);
}
