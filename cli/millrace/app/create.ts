/** `millrace app add`: applies a user and its ACLs, and writes the user's settings. */

import { describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { describeCredentials } from '#client/scram-credentials.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import type { AclContent } from '#engine/metadata/acls.ts';
import { type ScramMechanism, scramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import type { DesiredState } from '#features/declare/desired-state.ts';
import { planContextOf, waitForConvergence } from '#features/declare/execute.ts';
import { protectionOfUsers } from '#features/declare/kinds/protected-users.ts';
import { makePlan } from '#features/declare/kinds.ts';
import type { PlanContext } from '#features/declare/steps.ts';
import { showChange, sourcesOf } from '../commands/apply.ts';
import { type CommonOptions, Context } from '../context.ts';
import { randomPassword } from '../secret-files.ts';
import { connectionOf } from './connection.ts';
import { withCreationLease } from './creation-lease.ts';
import { noteInherited, noteOverlaps, noteTopics } from './grant-notes.ts';
import { connectGroupIn, type GrantFlags } from './grants.ts';
import { planQueues, setUpQueues } from './queues.ts';
import { withSettings } from './settings-folder.ts';

export interface AppOptions extends CommonOptions, GrantFlags {
  readonly out?: string;
  readonly newPassword?: true;
}

interface Addition {
  readonly name: string;
  readonly options: AppOptions;
  readonly properties: ReadonlyMap<string, string>;
  /** The ACLs that the user had before. */
  readonly ownAcls: readonly AclContent[];
  readonly planning: PlanContext;
  readonly context: Context;
}

/** An existing user only gains ACLs, unless a new password is asked for. Throws CommandError or KafkaError. */
export async function createApp(
  name: string,
  declared: DesiredState,
  client: Client,
  options: AppOptions,
  context: Context,
): Promise<void> {
  const properties = adminProperties(options);
  const planning = planContextOf(declared, sourcesOf(client, undefined, context), { ...options, setSecrets: true });
  const existing = await describeCredentials(client, undefined, { controller: true });
  const present = existing.find((each) => each.name === name)?.credentials.flatMap(({ mechanism }) => mechanism ?? []);
  const acls = (await describeAcls(client)) ?? [];
  const ownAcls = acls.filter(({ principal }) => principal === `User:${name}`);
  if (declared.rules.size === 0 && !(present ? options.newPassword : ownAcls.length > 0)) {
    throw new CommandError(`Say what ${name} may do, with --produce, --consume, --queue, --streams or --connect.`);
  }
  await planQueues(name, options, planning);
  const { visible, gaps } = await client.admin.listTopics();
  const topics = new Set(visible.map((each) => each.name));
  noteTopics(options, topics, (await gaps()).length === 0, planning);
  // Without subject ACLs, the registry creates its topic as the caller that registers the first schema.
  if (options.produce?.includes(schemasTopic) && !topics.has(schemasTopic))
    declared.allow(`User:${name}`, ['Create'], ['Topic', schemasTopic]);
  noteOverlaps(name, options, acls, planning);
  if (!present) noteInherited(name, ownAcls, planning);
  const addition = { name, options, properties, ownAcls, planning, context };
  if (options.newPassword) await setPassword(addition, present ?? []);
  else if (present) await keepPassword(addition);
  else
    await withCreationLease(name, planning, (exists) => (exists ? keepPassword(addition) : setPassword(addition, [])));
}

async function keepPassword(addition: Addition): Promise<void> {
  const { name, options, context } = addition;
  await execute(addition);
  context.streams.stderr.write(`${name} exists and keeps its password. --new-password writes new settings.\n`);
  if (options.format === 'json') context.say(JSON.stringify({ user: name, files: {} }, null, 2));
}

async function setPassword(addition: Addition, present: readonly ScramMechanism[]): Promise<void> {
  const { name, options, properties, ownAcls, planning, context } = addition;
  const { declared } = planning;
  const reason = (await protectionOfUsers(planning, [], false))(`User:${name}`);
  if (reason !== undefined) throw new CommandError(`${name} cannot be an application's user, because ${reason}.`);
  const mechanism = await mechanismOf(properties, name, planning);
  const password = randomPassword();
  // An old password must not stay valid with another mechanism.
  declared.users.set(name, {
    mechanisms: [...new Set([mechanism, ...present])],
    password: { read: () => password },
  });
  declared.kinds.add('users');
  const access = {
    ...(await connectionOf(planning, properties)),
    mechanism: mechanism.name,
    user: name,
    password,
    connectGroup: options.connect ?? connectGroupIn(ownAcls),
  };
  await withSettings(access, options, context, async () => {
    await execute(addition);
    // The protocol has no conditional update, so another command may have replaced the password.
    if ((await planning.authenticates(name, mechanism, password)) !== false) return;
    throw new CommandError(
      `The cluster rejects the new password of ${name}, so no settings are written. ` +
        'Unless another command has just set a password, run this one again with --new-password.',
    );
  });
}

/** The application connects to the listener that this command uses. */
function adminProperties({ commandConfig, server }: AppOptions): ReadonlyMap<string, string> {
  const properties = commandConfig === undefined ? new Map<string, string>() : readPropertiesFile(commandConfig);
  if (clientSettings(properties).authenticate !== undefined) return properties;
  throw new CommandError(
    `Users need a SASL listener, and ${server} is not one. Give --server and --command-config for one.`,
  );
}

async function mechanismOf(
  properties: ReadonlyMap<string, string>,
  name: string,
  planning: PlanContext,
): Promise<ScramMechanism> {
  const own = scramMechanism(properties.get('sasl.mechanism')?.trim() ?? '');
  if (own !== undefined) return own;
  // A listener rejects a mechanism that it lacks before it looks at the password.
  for (const each of scramMechanisms.toReversed()) {
    if ((await planning.authenticates(name, each, randomPassword())) !== undefined) return each;
  }
  throw new CommandError('The listener has no SCRAM mechanism in sasl.enabled.mechanisms.');
}

/** Removes nothing. The user comes last, so that a failure leaves no password that nobody knows. */
async function execute({ name, options, planning, context: { streams } }: Addition): Promise<void> {
  const { steps } = await makePlan(planning);
  await setUpQueues(name, options, planning);
  const progress = new Context({ ...streams, stdout: streams.stderr });
  for (const step of steps.toReversed()) {
    await step.execute();
    for (const change of step.changes) showChange(change, progress);
  }
  await waitForConvergence({ ...planning, setsSecrets: false });
}
