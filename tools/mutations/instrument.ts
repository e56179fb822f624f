/** Adds probes to a source file, which record the mutations that would have changed a run. */
import type { Mutation } from './sites.ts';

/** The global function that ./register.ts provides. It returns the `Probes` of a file. */
const probesOf = "globalThis[Symbol.for('millrace.probes')]";

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The result behaves like the source, and has the same line numbers unless a comparison spans lines. */
export function instrument(path: string, source: string, mutations: readonly Mutation[]): string {
  // A comparison is replaced by its probe, so that probe lies inside the others of the same expression.
  const depthOf = ({ change }: Mutation): number => (change === 'boundary' ? 1 : 0);
  const outerFirst = mutations.toSorted((a, b) => a.start - b.start || b.end - a.end || depthOf(a) - depthOf(b));
  const insert = (at: number, text: string): Edit => ({ start: at, end: at, text });
  const edits = [
    ...outerFirst.map(({ end }) => insert(end, '))')),
    ...outerFirst.flatMap(({ operator }) => (operator ? { ...operator, text: `), '${operator.text}', (` } : [])),
    ...outerFirst.map(({ start, change, index }) => {
      return insert(start, change === 'drop' ? `($probes.reach(${index}), (` : ` $probes.${change}(${index}, (`);
    }),
  ].sort((a, b) => a.start - b.start);
  let result = `const $probes = ${probesOf}(${JSON.stringify(path)}, ${mutations.length});`;
  let copiedTo = 0;
  for (const { start, end, text } of edits) {
    result += source.slice(copiedTo, start) + text;
    copiedTo = end;
  }
  return result + source.slice(copiedTo);
}
