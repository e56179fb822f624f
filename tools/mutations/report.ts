import type { Change, Mutation } from './sites.ts';
import type { Verdict } from './tester.ts';

export interface Result {
  readonly subsystem: string;
  readonly mutation: Mutation;
  readonly verdict: Verdict;
}

const changeTexts: Readonly<Record<Change, string>> = {
  true: 'always true',
  false: 'always false',
  invert: 'inverted',
  boundary: 'boundary moved',
  drop: 'call dropped',
};
const maxCodeLength = 120;

export function describeMutation({ line, change, from }: Mutation): string {
  return `line ${line}, ${changeTexts[change]}: ${from.replaceAll(/\s+/g, ' ').slice(0, maxCodeLength)}`;
}

export function describeResult({ mutation, verdict }: Result): string {
  return `${verdict.kind} ${mutation.id} (${verdict.detail})\n    ${describeMutation(mutation)}`;
}

/** Lists the survivors and errors, and then the rates. Equivalent mutations do not count, but errors do. */
export function summary(results: readonly Result[]): string[] {
  const kinds = ['caught', 'survived', 'error', 'equivalent'] as const;
  const row = (name: string, cells: readonly (string | number)[]): string =>
    name.padEnd(14) + cells.map((cell) => String(cell).padStart(11)).join('');
  const rows = [...Map.groupBy(results, ({ subsystem }) => subsystem), ['all', results] as const].map(([name, own]) => {
    const counts = kinds.map((kind) => own.filter(({ verdict }) => verdict.kind === kind).length);
    const [caught, survived, errors] = counts;
    const total = caught + survived + errors;
    return row(name, [...counts, total === 0 ? 'none' : `${Math.floor((100 * caught) / total)}%`]);
  });
  const missed = results.filter(({ verdict }) => verdict.kind === 'survived' || verdict.kind === 'error');
  return [...missed.map(describeResult), '', row('subsystem', [...kinds, 'rate']), ...rows];
}
