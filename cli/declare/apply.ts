/** `millrace apply`: shows how a cluster differs from the files, and changes that. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '../../client/client.ts';
import { KafkaError } from '../../client/errors.ts';
import { digests } from '../../engine/io/digests.ts';
import { errorCode } from '../../engine/protocol/errors.ts';
import { ScramClient } from '../../engine/security/sasl/scram-client.ts';
import { CommandError } from '../kit/command-error.ts';
import { isConfirmed } from '../kit/confirm.ts';
import { clientSettings } from '../kit/connect.ts';
import { readPropertiesFile } from '../kit/properties-file.ts';
import { type CommonOptions, type Context, printable } from '../millrace/context.ts';
import type { Declared } from './declared.ts';
import { makePlan } from './kinds.ts';
import { Registry } from './registry.ts';
import type { Difference, Planning, Sources, Step } from './steps.ts';

export interface ApplyOptions extends CommonOptions {
  readonly dryRun?: true;
  readonly prune?: true;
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
  declared: Declared,
  client: Client,
  options: ApplyOptions,
  context: Context,
): Promise<void> {
  const sources = sourcesOf(client, options.registry, context);
  for (const note of declared.notes) sources.note(note);
  const planning = { ...sources, declared, setsSecrets: options.setSecrets === true, logsIn: logInTester(options) };
  const { steps: additions, removals } = await makePlan(planning);
  const steps = options.prune ? [...additions, ...removals] : additions;
  const changes = changesOf(steps);
  const removalCount = changesOf(removals).length;
  if (options.format === 'json') context.say(JSON.stringify(changes, null, 2));
  else for (const change of changes) show(change, context);
  if (!options.prune && removalCount > 0) {
    sources.note(`the cluster has ${counted(removalCount, 'thing')} that the files lack; see --prune --dry-run`);
  }
  const tell = (line: string): void => void context.streams.stderr.write(`${line}\n`);
  if (steps.length === 0) return tell('The cluster is as declared.');
  // Nothing is changed before the cluster has looked at all that it can check.
  for (const step of steps) await step.check?.();
  if (options.dryRun) return tell(`${counted(changes.length, 'change')} to make; nothing was changed.`);
  if (options.prune && removalCount > 0 && !options.yes) {
    tell(`Remove ${counted(removalCount, 'thing')} marked with "-"? (y/n)`);
    if (!(await isConfirmed(context.streams.stdin)))
      throw new CommandError('Nothing was changed. In scripts, add --yes.');
  }
  await carryOut(steps, tell);
  // A removal may have taken the user's own rights away.
  if (steps.length === additions.length) await settle({ ...planning, setsSecrets: false });
  tell(`${counted(changes.length, 'change')} made.`);
}

function changesOf(steps: readonly Step[]): Difference[] {
  return steps.flatMap(({ changes }) => changes);
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

function show({ action, kind, name, details }: Difference, context: Context): void {
  const [sign, colour] = ({ add: ['+', 'green'], change: ['~', 'yellow'], remove: ['-', 'red'] } as const)[action];
  context.say(context.style(colour, `${sign} ${kind} ${printable(name)}`));
  for (const detail of details) context.say(`    ${printable(detail)}`);
}

async function carryOut(steps: readonly Step[], tell: (line: string) => void): Promise<void> {
  for (const [at, step] of steps.entries()) {
    try {
      await step.carryOut();
    } catch (error) {
      const made = changesOf(steps.slice(0, at)).length;
      tell(`Stopped after ${counted(made, 'change')}. Another run makes those that are left.`);
      throw error;
    }
  }
}

/** Waits until the cluster shows the changes, so that the next line of a script finds them. */
async function settle(planning: Planning): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const [left] = changesOf((await makePlan({ ...planning, note: () => {} })).steps);
    if (left === undefined) return;
    if (attempt === settling.attempts) return planning.note(`${left.kind} ${left.name} still differs: ${left.details}`);
    await sleep(settling.pauseMs);
  }
}

function logInTester({ server, commandConfig }: CommonOptions): Planning['logsIn'] {
  const settings = clientSettings(commandConfig === undefined ? new Map() : readPropertiesFile(commandConfig));
  return async (name, mechanism, password) => {
    if (settings.logIn === undefined) return undefined;
    const logIn = async () => new ScramClient(mechanism, { name, password, isToken: false }, digests);
    try {
      await (await connect({ ...settings, bootstrap: server, clientId: 'millrace-apply', logIn })).close();
      return true;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === errorCode.UNSUPPORTED_SASL_MECHANISM) return undefined;
      if (error.code === errorCode.SASL_AUTHENTICATION_FAILED) return false;
      throw error;
    }
  };
}
