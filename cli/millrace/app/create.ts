/** `millrace app add`: applies a user and its ACLs, and writes the user's settings. */
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { addressText } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import { describeCredentials } from '#client/scram-credentials.ts';
import { readTrustStore } from '#engine/io/tls/stores.ts';
import { aclPattern, aclResource, wildcard } from '#engine/security/acl-codes.ts';
import { type ScramMechanism, scramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import type { DesiredState } from '#features/declare/desired-state.ts';
import { planContextOf, waitForConvergence } from '#features/declare/execute.ts';
import { protectionOfUsers } from '#features/declare/kinds/protected-users.ts';
import { makePlan } from '#features/declare/kinds.ts';
import type { PlanContext } from '#features/declare/steps.ts';
import { describeCluster } from '../../kit/describe-cluster.ts';
import { showChange, sourcesOf } from '../commands/apply.ts';
import { type CommonOptions, Context } from '../context.ts';
import { ignoredByGit, randomPassword, writeNewFolder } from '../secret-files.ts';
import { type ClientAccess, javaSettings, kafkajsSettings, librdkafkaSettings } from './client-texts.ts';
import type { GrantFlags } from './grants.ts';

export interface AppOptions extends CommonOptions, GrantFlags {
  readonly out?: string;
  readonly newPassword?: true;
}

const trustStoreName = 'authority.pem';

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
  if (declared.rules.size === 0 && !(present && options.newPassword)) {
    throw new CommandError(`Say what ${name} may do, with --produce or --consume.`);
  }
  await noteMissingTopics(planning);
  if (present && !options.newPassword) {
    await execute(planning, context);
    context.streams.stderr.write(`${name} exists and keeps its password. --new-password writes new settings.\n`);
    if (options.format === 'json') context.say(JSON.stringify({ user: name, files: {} }, null, 2));
    return;
  }
  const reason = (await protectionOfUsers(planning, [], false))(`User:${name}`);
  if (reason !== undefined) throw new CommandError(`${name} cannot be an application's user, because ${reason}.`);
  const mechanism = await mechanismOf(properties, name, planning);
  const password = randomPassword();
  // An old password must not stay valid with another mechanism.
  declared.users.set(name, {
    mechanisms: [...new Set([mechanism, ...(present ?? [])])],
    password: { read: () => password },
  });
  declared.kinds.add('users');
  const access = { ...(await connectionOf(client, properties)), mechanism: mechanism.name, user: name, password };
  await withSettings(access, options, context, async () => {
    await execute(planning, context);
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

async function connectionOf(
  client: Client,
  properties: ReadonlyMap<string, string>,
): Promise<Pick<ClientAccess, 'servers' | 'tls'>> {
  // Brokers that are down at the moment belong in the settings too.
  const { brokers } = await describeCluster(client, {}, true);
  const servers = brokers.toSorted((a, b) => a.brokerId - b.brokerId).map(addressText);
  if (clientSettings(properties).tls === undefined) return { servers, tls: null };
  const trusted = await readTrustStore(tlsSettings((key) => properties.get(key)?.trim() ?? null).trustStore);
  return { servers, tls: { trusted: trusted?.join('') ?? null } };
}

async function noteMissingTopics({ client, declared, note }: PlanContext): Promise<void> {
  const { visible, gaps } = await client.admin.listTopics();
  const topics = new Set(visible.map(({ name }) => name));
  const absence = (await gaps()).length === 0 ? 'there is no topic' : 'you can see no topic';
  for (const { resourceType, patternType, resourceName: name } of declared.rules.values()) {
    const isTopic = resourceType === aclResource.Topic && patternType === aclPattern.literal && name !== wildcard;
    if (isTopic && !topics.has(name)) note(`${absence} ${name}, and the application may not create it`);
  }
}

/** Removes nothing. The user comes last, so that a failure leaves no password that nobody knows. */
async function execute(planning: PlanContext, { streams }: Context): Promise<void> {
  const { steps } = await makePlan(planning);
  const progress = new Context({ ...streams, stdout: streams.stderr });
  for (const step of steps.toReversed()) {
    await step.execute();
    for (const change of step.changes) showChange(change, progress);
  }
  await waitForConvergence({ ...planning, setsSecrets: false });
}

/** Writes the settings before `work` makes them valid, so that a folder that cannot be written changes nothing. */
async function withSettings(
  access: ClientAccess,
  options: AppOptions,
  context: Context,
  work: () => Promise<void>,
): Promise<void> {
  const folder = options.out ?? access.user;
  const trustStorePath = resolve(folder, trustStoreName);
  if (/[\r\n]/.test(trustStorePath)) throw new CommandError('librdkafka cannot read a path with a line break.');
  const settings = {
    'java.properties': javaSettings(access),
    'librdkafka.properties': librdkafkaSettings(access, trustStorePath),
    'kafkajs.json': kafkajsSettings(access),
  };
  const trusted = access.tls?.trusted;
  const contents = { ...ignoredByGit, ...settings, ...(trusted && { [trustStoreName]: trusted }) };
  writeNewFolder(folder, contents, 'Choose another with --out.');
  try {
    await work();
  } catch (error) {
    rmSync(folder, { recursive: true });
    throw error;
  }
  const files = Object.entries(settings).map(([name, text]) => [join(folder, name), text]);
  if (options.format === 'json')
    context.say(JSON.stringify({ user: access.user, files: Object.fromEntries(files) }, null, 2));
  else context.streams.stdout.write(files.map(([path, text]) => `# ${path}\n${text}`).join('\n'));
}
