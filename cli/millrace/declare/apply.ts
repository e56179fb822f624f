/** `millrace apply`: shows how a cluster differs from the files, and applies the changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { digests } from '#engine/io/digests.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { ScramClient } from '#engine/security/sasl/scram-client.ts';
import { CommandError } from '#features/common/command-error.ts';
import { isConfirmed } from '#features/common/confirm.ts';
import { clientSettings } from '#features/common/connect.ts';
import { LeaseDenied, type WithLease } from '#features/common/lease/cluster-lease.ts';
import type { Lease } from '#features/common/lease/lease.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { printable } from '#features/common/text/printable.ts';
import type { CommonOptions, Context } from '../context.ts';
import type { DesiredState } from './desired-state.ts';
import { makePlan } from './kinds.ts';
import { Registry } from './registry.ts';
import type { Difference, PlanContext, Sources, Step } from './steps.ts';

export interface ApplyOptions extends CommonOptions {
  readonly dryRun?: true;
  readonly prune?: true;
  readonly pruneProtected?: true;
  readonly yes?: true;
  readonly setSecrets?: true;
  readonly registry?: string;
}

/** How long brokers may take to show what the controller has accepted. */
const settling = { attempts: 40, pauseMs: 250 };

export function sourcesOf(client: Client, registry: string | undefined, context: Context): Sources {
  const told = new Set<string>();
  const note = (text: string): void => {
    if (!told.has(text)) context.streams.stderr.write(`note: ${printable(text)}\n`);
    told.add(text);
  };
  return { client, registry: registry === undefined ? undefined : new Registry(registry), note };
}

export async function apply(
  declared: DesiredState,
  client: Client,
  options: ApplyOptions,
  context: Context,
  withLease: WithLease,
): Promise<void> {
  const planning = planContextOf(declared, sourcesOf(client, options.registry, context), options);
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
  else for (const change of changes) show(change, context);
  if (!options.prune && removalCount > 0) {
    planning.note(`the cluster has ${pluralize(removalCount, 'thing')} that the files lack; see --prune --dry-run`);
  }
  if (steps.length === 0) return tell('The cluster is as declared.');
  // Validate every step before changing anything.
  for (const step of steps) await step.check?.();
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

function planContextOf(declared: DesiredState, sources: Sources, options: ApplyOptions): PlanContext {
  const properties =
    options.commandConfig === undefined ? new Map<string, string>() : readPropertiesFile(options.commandConfig);
  const settings = { ...clientSettings(properties), bootstrap: options.server, clientId: 'millrace-apply' };
  const jaas = settings.authenticate === undefined ? undefined : properties.get('sasl.jaas.config');
  return {
    ...sources,
    declared,
    setsSecrets: options.setSecrets === true,
    ownUser: jaas === undefined ? undefined : parseJaas(jaas)[0]?.options.get('username'),
    prunesProtected: options.pruneProtected === true,
    noteKept: options.prune ? sources.note : () => {},
    authenticates: loginTester(settings),
  };
}

function changesOf(steps: readonly Step[]): Difference[] {
  return steps.flatMap(({ changes }) => changes);
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

function show({ action, kind, name, details }: Difference, context: Context): void {
  const [sign, color] = ({ add: ['+', 'green'], change: ['~', 'yellow'], remove: ['-', 'red'] } as const)[action];
  context.say(context.style(color, `${sign} ${kind} ${printable(name)}`));
  for (const detail of details) context.say(`    ${printable(detail)}`);
}

/** The lease is taken before the first change, so a rejection leaves the cluster as it was. */
async function executeLeased(steps: readonly Step[], withLease: WithLease, tell: PrintLine): Promise<void> {
  const leased = steps.filter(({ needsLease }) => needsLease);
  if (leased.length === 0) return execute(steps, tell);
  try {
    await withLease(async (lease) => {
      for (const step of leased) await step.check?.();
      await execute(steps, tell, lease);
    });
  } catch (error) {
    if (!(error instanceof LeaseDenied)) throw error;
    // Alter on the cluster is enough for a reassignment, and existing pipelines may have no more than that.
    tell(`note: replicas are reassigned without the cluster's lease: ${error.text}`);
    await execute(steps, tell);
  }
}

async function execute(steps: readonly Step[], tell: PrintLine, lease?: Lease): Promise<void> {
  for (const [at, step] of steps.entries()) {
    try {
      if (step.needsLease) await lease?.confirm();
      await step.execute();
    } catch (error) {
      const made = pluralize(changesOf(steps.slice(0, at)).length, 'change');
      const failed = namesText(step.changes.map(({ kind, name }) => printable(`${kind} ${name}`)));
      tell(
        `Stopped after ${made}; ${failed} may be partially changed. Run the command again to apply the remaining ` +
          'changes.',
      );
      throw error;
    }
  }
}

/** Waits until the changes are visible, so that the next command in a script sees them. */
async function waitForConvergence(planning: PlanContext): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const left = await firstDifference(planning);
    if (left === undefined) return;
    if (attempt === settling.attempts) return planning.note(left);
    await sleep(settling.pauseMs);
  }
}

async function firstDifference(planning: PlanContext): Promise<string | undefined> {
  try {
    const [left] = changesOf((await makePlan({ ...planning, note: () => {}, noteKept: () => {} })).steps);
    return left && `${left.kind} ${left.name} still differs: ${left.details}`;
  } catch (error) {
    // Brokers learn of a new or deleted topic at different times.
    if (!(error instanceof KafkaError) || error.code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error;
    return `the cluster still differs between its brokers: ${error.message}`;
  }
}

function loginTester(settings: ConnectSettings): PlanContext['authenticates'] {
  return async (name, mechanism, password) => {
    if (settings.authenticate === undefined) return undefined;
    const login = async () => new ScramClient(mechanism, { name, password, isToken: false }, digests);
    try {
      await (await connect({ ...settings, authenticate: login })).close();
      return true;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === errorCode.UNSUPPORTED_SASL_MECHANISM) return undefined;
      if (error.code === errorCode.SASL_AUTHENTICATION_FAILED) return false;
      throw error;
    }
  };
}
