import { hash } from 'node:crypto';
import { UsageError } from '../test/usage-error.ts';
import type { ChangedLines } from './changed-lines.ts';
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
    return [name, ranked(mutations, seed).slice(0, share)];
  });
  return new Map(sample);
}

/** Draws at most `maxCount` of the mutations in changed lines, whatever their subsystems. */
export function drawChanged(all: Sample, changed: ChangedLines, seed: number, maxCount: number): Sample {
  const candidates = [...all.values()].flat().filter(({ path, line }) => changed.get(path)?.(line) === true);
  const drawn = new Set(ranked(candidates, seed).slice(0, maxCount));
  return new Map([...all].map(([name, mutations]) => [name, mutations.filter((mutation) => drawn.has(mutation))]));
}

function ranked(mutations: readonly Mutation[], seed: number): Mutation[] {
  const ranks = mutations.map((mutation) => ({ mutation, rank: hash('sha256', `${seed} ${mutation.id}`) }));
  return ranks.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ mutation }) => mutation);
}
