/**
 * `node test/simulation/mutations/run.ts [part of a name] [--kind transactions] [--at-once 2]` checks that some seed
 * detects each mutation. Each result is written as a line to results/mutations.jsonl.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeCommit } from '../../support/nodes/commit.ts';
import { findMutation, kindOf } from './find-mutation.ts';
import { type Mutation, mutations } from './list.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'at-once': { type: 'string', default: '2' }, kind: { type: 'string' } },
});
const results = join(import.meta.dirname, '../../../results/mutations.jsonl');
const commit = describeCommit();
const nameOfKind = (mutation: Mutation): string => kindOf(mutation)[0]?.slice(2) ?? 'quorum';
const waiting = mutations
  .filter(({ name }) => name.includes(positionals[0] ?? ''))
  .filter((mutation) => values.kind === undefined || values.kind === nameOfKind(mutation));
const count = waiting.length;
let missed = 0;

async function work(): Promise<void> {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const { mutation, seeds, seed, invariant, how } = await findMutation(next);
    const { name } = mutation;
    if (seeds === null) missed++;
    const kind = nameOfKind(mutation);
    const line = { at: new Date().toISOString(), ...commit, mutation: name, kind, seeds, seed, invariant, how };
    appendFileSync(results, `${JSON.stringify(line)}\n`);
    const result = seeds === null ? `NOT FOUND by ${mutation.seeds} seeds` : `seed ${seed}, after ${seeds}: ${how}`;
    process.stdout.write(`${name}\n    ${result}\n`);
  }
}

await Promise.all(Array.from({ length: Number(values['at-once']) }, work));
process.stdout.write(`${missed} of ${count} mutations were not found\n`);
process.exitCode = missed === 0 ? 0 : 1;
