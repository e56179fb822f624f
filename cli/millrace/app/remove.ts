/** `millrace app remove`: deletes a user with its tokens, ACLs and quotas, and keeps its topics, groups and schemas. */
import { setTimeout as sleep } from 'node:timers/promises';
import { deleteAcls, describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { expireToken, tokensOwnedBy } from '#client/delegation-tokens.ts';
import { allQuotas, changeQuotas } from '#client/quotas.ts';
import { alterCredentials, describeCredentials } from '#client/scram-credentials.ts';
import { aclPermission } from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { entityName } from '#features/common/text/entity-name.ts';
import { DesiredState } from '#features/declare/desired-state.ts';
import { changesOf, planContextOf, settling } from '#features/declare/execute.ts';
import { aclText } from '#features/declare/kinds/acls.ts';
import { mirroredAcls } from '#features/declare/kinds/mirrored-names.ts';
import { protectionOfUsers } from '#features/declare/kinds/protected-users.ts';
import { brokerDefaults } from '#features/declare/risks.ts';
import { type Difference, type PlanContext, type Step, stepsOf } from '#features/declare/steps.ts';
import { showChange, sourcesOf } from '../commands/apply.ts';
import type { CommonOptions, Context } from '../context.ts';
import { rejectReservedName } from './grants.ts';

type RemovalOptions = CommonOptions & { readonly dryRun?: true };

/** Throws CommandError or KafkaError. */
export async function removeApp(
  name: string,
  client: Client,
  options: RemovalOptions,
  context: Context,
): Promise<void> {
  rejectReservedName(name);
  const planning = planContextOf(new DesiredState(), sourcesOf(client, undefined, context), {
    ...options,
    prune: true,
  });
  const reason = (await protectionOfUsers(planning, [], false))(`User:${name}`);
  if (reason !== undefined) throw new CommandError(`${name} is not an application's user, because ${reason}.`);
  const steps = await removalSteps(name, client);
  if (steps.length === 0)
    throw new CommandError(`${name} has no password, ACL or quota. \`millrace app list\` shows the applications.`);
  await noteRemainingAccess(name, planning);
  for (const step of steps) {
    if (!options.dryRun) await step.execute();
    if (options.format !== 'json') for (const change of step.changes) showChange(change, context);
  }
  if (options.format === 'json') context.say(JSON.stringify(changesOf(steps), null, 2));
  if (options.dryRun) return planning.note('nothing was changed');
  for (let attempt = 1; (await removalSteps(name, client)).length > 0; attempt++) {
    if (attempt === settling.attempts) throw new CommandError(`${name} still has a password, token, ACL or quota.`);
    await sleep(settling.pauseMs);
  }
}

async function aclsOf(name: string, client: Client) {
  return ((await describeAcls(client)) ?? []).filter(({ principal }) => principal === `User:${name}`);
}

/** Denials and quotas go last, so that an interrupted command never leaves the user with more than it had. */
async function removalSteps(name: string, client: Client): Promise<Step[]> {
  const removal = (kind: string, text: string, ...details: string[]): Difference => ({
    action: 'remove',
    kind,
    name: text,
    details,
  });
  const [user] = await describeCredentials(client, name, { controller: true });
  const acls = await aclsOf(name, client);
  const quotas = (await allQuotas(client)).filter(({ entity }) => entity.user === name);
  const aclSteps = (type: number): Step[] =>
    stepsOf(
      acls.filter(({ permissionType }) => permissionType === type),
      { changeOf: (acl) => removal('acl', aclText(acl)), send: (some) => deleteAcls(client, some) },
    );
  return [
    ...(user?.credentials ?? [])
      .flatMap(({ mechanism }) => mechanism ?? [])
      .map((mechanism) => ({
        changes: [removal('user', name, mechanism.name)],
        execute: () => alterCredentials(client, name, { remove: [mechanism] }),
      })),
    ...aclSteps(aclPermission.allow),
    ...((await tokensOwnedBy(client, name)) ?? []).map((token) => ({
      changes: [removal('token', token.tokenId)],
      execute: () => expireToken(client, token),
    })),
    ...aclSteps(aclPermission.deny),
    ...stepsOf(
      quotas.map(({ entity, limits }) => ({
        entity,
        limits: Object.fromEntries(Object.keys(limits).map((key) => [key, null])),
      })),
      {
        changeOf: ({ entity }) => removal('quota', entityName(entity)),
        send: (some) => changeQuotas(client, some),
      },
    ),
  ];
}

async function noteRemainingAccess(name: string, planning: PlanContext): Promise<void> {
  const { client, note } = planning;
  if ((await tokensOwnedBy(client, name)) === null)
    note(`any delegation tokens of ${name} stay valid, because this connection may not list tokens`);
  const acls = await aclsOf(name, client);
  if (acls.length === 0) return;
  if ((await mirroredAcls(planning, acls)).size > 0)
    note(`a running mirror may copy the ACLs of ${name} again, unless you delete them at its source`);
  if (acls.some(({ permissionType }) => permissionType === aclPermission.deny))
    note(`the denials for ${name} end too, so the ACLs for User:* apply to its connections while they stay open`);
  const key = 'allow.everyone.if.no.acl.found';
  if ((await brokerDefaults(planning)).get(key) === 'true')
    note(`with ${key}=true, every user may use a resource whose last ACL is deleted`);
}
