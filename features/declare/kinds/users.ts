/** Users that authenticate with SCRAM. */

import type { Client } from '#client/client.ts';
import { alterCredentials, describeCredentials } from '#client/scram-credentials.ts';
import { type ScramMechanism, scramIterations } from '#engine/security/sasl/mechanisms.ts';
import { CommandError } from '../../common/command-error.ts';
import type { DeclaredUser, DesiredState } from '../desired-state.ts';
import { mechanismWarnings } from '../risks.ts';
import { type BrokerDefaults, byName, type PlanContext, type Sources, type Step } from '../steps.ts';
import { protectedFlag, protectionOfUsers, type UserProtection } from './protected-users.ts';

/** A user's SCRAM iteration count, by mechanism. */
type Credentials = ReadonlyMap<ScramMechanism, number>;

async function existingUsers(client: Client): Promise<Map<string, Credentials>> {
  const users = await describeCredentials(client, undefined, { controller: true });
  return byName(
    users.map(({ name, credentials }) => {
      const known = credentials.flatMap(({ mechanism, iterations }) =>
        mechanism ? [[mechanism, iterations] as const] : [],
      );
      return [name, new Map(known)] as const;
    }),
  );
}

export async function planUsers(planning: PlanContext): Promise<Step[]> {
  const { client, declared } = planning;
  const present = await existingUsers(client);
  const steps: Step[] = [];
  for (const [name, user] of declared.users)
    steps.push(...(await upsertSteps(name, user, present.get(name), planning)));
  let protection: UserProtection | undefined;
  for (const [name, credentials] of present) {
    const others = [...credentials.keys()].filter((each) => isUndeclared(declared, name, each));
    if (others.length === 0) continue;
    protection ??= await protectionOfUsers(planning, [...present.keys()]);
    const reason = protection(`User:${name}`);
    if (reason !== undefined) {
      planning.noteKept(`user ${name} stays, because ${reason}; ${protectedFlag} removes it`);
      continue;
    }
    const details = others.map((each) => `${each.name}: with its password`);
    steps.push({
      changes: [{ action: 'remove', kind: 'user', name, details, isIrreversible: true }],
      // Brokers accept only one change per user in a request.
      execute: async () => {
        for (const each of others) await alterCredentials(client, name, { remove: [each] });
      },
    });
  }
  return steps;
}

function isUndeclared(
  { users, complete, keptPrincipals }: DesiredState,
  name: string,
  mechanism: ScramMechanism,
): boolean {
  if (users.get(name)?.mechanisms.includes(mechanism) || keptPrincipals.has(`User:${name}`)) return false;
  // Strimzi manages only this mechanism.
  return complete.has('users') || mechanism.name === 'SCRAM-SHA-512';
}

async function upsertSteps(
  name: string,
  user: DeclaredUser,
  present: Credentials | undefined,
  planning: PlanContext,
): Promise<Step[]> {
  const missing = user.mechanisms.filter((each) => !present?.has(each));
  if (user.password === undefined) {
    if (missing.length === 0) return [];
    const ways = 'give `password: {env: NAME}`, or --secrets for a KafkaUser';
    throw new CommandError(`user ${name} needs a password for ${missing[0]!.name}: ${ways}`);
  }
  const password = user.password.read();
  const known = user.mechanisms.filter((each) => present?.has(each));
  const set = [...missing, ...(await mechanismsToUpdate(name, known, password, planning))];
  if (set.length === 0) return [];
  const details = set.map((each) => (present?.has(each) ? `${each.name}: a new password` : each.name));
  const execute = async (): Promise<void> => {
    for (const mechanism of set) {
      const iterations = present?.get(mechanism) ?? scramIterations.min;
      await alterCredentials(planning.client, name, { set: [{ mechanism, password, iterations }] });
    }
  };
  const warnings = (defaults: BrokerDefaults): string[] => {
    const mechanisms = [...new Set([...user.mechanisms, ...(present?.keys() ?? [])])].map((each) => each.name);
    const isSuperUser = defaults
      .get('super.users')
      ?.split(';')
      .some((each) => each.trim() === `User:${name}`);
    const role = isSuperUser ? 'is a super user' : name === planning.ownUser ? 'runs this command' : undefined;
    return [
      ...mechanismWarnings(name, mechanisms, defaults),
      ...(role ? [`user ${name} ${role}, and gets the declared password`] : []),
    ];
  };
  return [{ changes: [{ action: present ? 'change' : 'add', kind: 'user', name, details }], execute, warnings }];
}

/** Passwords cannot be read back, so the declared one is checked by authenticating. */
async function mechanismsToUpdate(
  name: string,
  known: readonly ScramMechanism[],
  password: string,
  planning: PlanContext,
) {
  if (known.length === 0 || planning.setsSecrets) return known;
  const results = await Promise.all(known.map((each) => planning.authenticates(name, each, password)));
  // An old password must not stay valid with a mechanism that could not be tried.
  if (results.includes(false)) return known.filter((_, at) => results[at] !== true);
  if (!results.includes(true))
    planning.note('passwords cannot be verified on this listener and are left unchanged; --set-secrets writes them');
  return [];
}

export async function exportUsers({ client }: Sources): Promise<object> {
  const users = await existingUsers(client);
  return new Map(
    Array.from(users, ([name, credentials]) => [
      name,
      { mechanisms: Array.from(credentials.keys(), (each) => each.name).sort() },
    ]),
  );
}
