import type { Mutation } from './list.ts';

/** Returns the mutated source. Throws unless the text to replace occurs exactly once. */
export function applyMutation({ file, from, to }: Mutation, source: string): string {
  if (source.split(from).length !== 2) throw new Error(`${file} does not hold, once: ${from}`);
  return source.replace(from, () => to);
}
