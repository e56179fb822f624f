import type { Client } from '#client/client.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isConfirmed } from '#features/common/confirm.ts';
import type { WithLease } from '#features/common/lease/cluster-lease.ts';
import { printable } from '#features/common/text/printable.ts';
import type { DesiredState } from '#features/declare/desired-state.ts';
import {
  changesOf,
  executeLeased,
  type PlanOptions,
  planContextOf,
  pluralize,
  waitForConvergence,
} from '#features/declare/execute.ts';
import { makePlan } from '#features/declare/kinds.ts';
import { openRegistry } from '#features/declare/open-registry.ts';
import type { Registry } from '#features/declare/registry.ts';
import { brokerDefaults } from '#features/declare/risks.ts';
import type { Difference, Sources, Step } from '#features/declare/steps.ts';
import type { CommonOptions, Context } from '../context.ts';

export interface ApplyOptions extends CommonOptions, PlanOptions {
  readonly dryRun?: true;
  readonly yes?: true;
  readonly registry?: string;
}

export function sourcesOf(client: Client, registry: Registry | undefined, context: Context): Sources {
  const told = new Set<string>();
  const note = (text: string): void => {
    if (!told.has(text)) context.streams.stderr.write(`note: ${printable(text)}\n`);
    told.add(text);
  };
  return { client, registry, note };
}

export async function apply(
  declared: DesiredState,
  client: Client,
  options: ApplyOptions,
  context: Context,
  withLease: WithLease,
): Promise<void> {
  const planning = planContextOf(declared, sourcesOf(client, await openRegistry(client, options), context), options);
  for (const note of [...declared.notes, ...declared.doubts, ...declared.topicDeletionWarnings]) planning.note(note);
  const { steps: additions, removals } = await makePlan(planning);
  const steps = options.prune ? [...additions, ...removals] : additions;
  const changes = changesOf(steps).sort(
    (a, b) => Number(b.isIrreversible ?? false) - Number(a.isIrreversible ?? false),
  );
  const removalCount = changesOf(removals).length;
  const tell = (line: string): void => void context.streams.stderr.write(`${line}\n`);
  const irreversibleCount = changes.filter(({ isIrreversible }) => isIrreversible).length;
  if (irreversibleCount > 0) tell(`Listed first: ${pluralize(irreversibleCount, 'change')} that cannot be undone.`);
  if (options.format === 'json') context.say(JSON.stringify(changes, null, 2));
  else for (const change of changes) showChange(change, context);
  if (!options.prune && removalCount > 0) {
    planning.note(`the cluster has ${pluralize(removalCount, 'thing')} that the files lack; see --prune --dry-run`);
  }
  if (steps.length === 0) return tell('The cluster is as declared.');
  // Validate every step before changing anything.
  for (const step of steps) await step.check?.();
  await warnOfRisks(steps, planning, tell);
  if (options.dryRun) return tell(`${pluralize(changes.length, 'change')} to make; nothing was changed.`);
  const questions = steps.flatMap(({ question }) => question ?? []);
  if (options.prune && removalCount > 0) {
    const deletesTopics = changesOf(removals).some(({ kind }) => kind === 'topic');
    const doubts = [...declared.doubts, ...(deletesTopics ? declared.topicDeletionWarnings : [])];
    if (options.yes && doubts.length > 0) {
      throw new CommandError(`Nothing was changed, because the files may be incomplete: ${doubts[0]}`);
    }
    questions.push(`Remove ${pluralize(removalCount, 'thing')} marked with "-"?`);
  }
  if (questions.length > 0 && !options.yes) {
    tell(`${questions.join('\n')} (y/n)`);
    if (!(await isConfirmed(context.streams.stdin)))
      throw new CommandError('Nothing was changed. In scripts, add --yes.');
  }
  await executeLeased(steps, withLease, tell);
  // A removal may have revoked the user's own permissions.
  if (steps.length === additions.length) await waitForConvergence({ ...planning, setsSecrets: false });
  tell(`${pluralize(changes.length, 'change')} made.`);
}

/** The warnings follow the list of changes, so that a long list does not hide them. */
async function warnOfRisks(steps: readonly Step[], sources: Sources, tell: (line: string) => void): Promise<void> {
  if (!steps.some(({ warnings }) => warnings)) return;
  const defaults = await brokerDefaults(sources);
  for (const step of steps)
    for (const text of (await step.warnings?.(defaults)) ?? []) tell(`warning: ${printable(text)}`);
}

export function showChange({ action, kind, name, details }: Difference, context: Context): void {
  const [sign, color] = ({ add: ['+', 'green'], change: ['~', 'yellow'], remove: ['-', 'red'] } as const)[action];
  context.say(context.style(color, `${sign} ${kind} ${printable(name)}`));
  for (const detail of details) context.say(`    ${printable(detail)}`);
}
