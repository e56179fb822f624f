import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Mutation } from './list.ts';

export interface MutationResult {
  readonly mutation: Mutation;
  /** The number of seeds needed to detect the mutation, or null if none did. */
  readonly seeds: number | null;
  /** The seed that failed, and the invariant that it broke, or what else went wrong. */
  readonly seed: number | null;
  readonly invariant: string | null;
  readonly how: string;
}

const register = fileURLToPath(new URL('register.ts', import.meta.url));
const run = fileURLToPath(new URL('../run.ts', import.meta.url));

/** Runs seeds against the mutated code in a child process until one fails. Throws if they cannot run at all. */
export async function findMutation(mutation: Mutation): Promise<MutationResult> {
  // A bug that does not depend on flushes needs no journals, and its seeds run faster without them.
  const kind = [...kindOf(mutation), ...(mutation.withOutages === true ? [] : ['--caching'])];
  const parameters = ['--import', register, run, '--first', ...kind, '--seeds', `1..${mutation.seeds}`];
  const child = spawn(process.execPath, parameters, { env: { ...process.env, MILLRACE_MUTATION: mutation.name } });
  let output = '';
  let errors = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
  await new Promise((resolve) => child.once('close', resolve));
  const counts = /^(\d+) seeds, (\d+) failed/m.exec(output);
  if (counts === null) throw new Error(`${mutation.name}: ${errors}${output.slice(-2_000)}`);
  if (counts[2] === '0') return { mutation, seeds: null, seed: null, invariant: null, how: '' };
  const [, seed, how = ''] = /^seed (\d+) failed: (.*)$/m.exec(output) ?? [];
  const invariant = /^InvariantViolated: ([^:]+):/.exec(how)?.[1] ?? null;
  return { mutation, seeds: Number(counts[1]), seed: Number(seed), invariant, how };
}

/** The flags that choose the seeds. */
export function kindOf({
  withTransactions,
  withGroups,
  withData,
  withDelays,
  withShares,
  withTier,
  withHosts,
  withDamage,
  withHandoffs,
  withOutages,
  withAbsences,
  withSummaries,
}: Mutation): string[] {
  if (withSummaries === true) return ['--summaries'];
  if (withAbsences === true) return ['--absences'];
  if (withOutages === true) return withTransactions === true ? ['--durable', '--transactions'] : ['--durable'];
  if (withHandoffs === true) return ['--handoffs'];
  if (withDamage === true) return ['--damage'];
  if (withHosts === true) return ['--hosts'];
  if (withTier === true) return withTransactions === true ? ['--tiered', '--transactions'] : ['--tiered'];
  if (withShares === true) return ['--shares'];
  if (withDelays === true) return ['--delays'];
  if (withTransactions === true) return ['--transactions'];
  if (withGroups === true) return ['--groups'];
  return withData === true ? ['--data'] : [];
}
