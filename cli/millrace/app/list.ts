/** `millrace app list`: every user that has a SCRAM password or an ACL. */
import { describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { describeCredentials } from '#client/scram-credentials.ts';
import type { AclContent } from '#engine/metadata/acls.ts';
import { aclPattern, aclPermission, wildcard } from '#engine/security/acl-codes.ts';
import { operationName, resourceKey } from '#features/declare/kinds/acls.ts';
import { byName } from '#features/declare/steps.ts';
import type { CommonOptions, Context, Row } from '../context.ts';

/** Throws KafkaError. */
export async function listApps(client: Client, { format }: CommonOptions, context: Context): Promise<void> {
  const [users, acls] = await Promise.all([describeCredentials(client), describeAcls(client)]);
  if (acls === null) context.reportGaps(['The cluster has no authorizer, so every user may do everything.']);
  const credentials = new Map(users.map((each) => [each.name, each.credentials]));
  const ofUsers = (acls ?? []).filter(({ principal }) => principal.startsWith('User:'));
  const aclsByUser = Map.groupBy(ofUsers, ({ principal }) => principal.slice('User:'.length));
  const apps = [...new Set([...credentials.keys(), ...aclsByUser.keys()])].sort().map((user) => ({
    user,
    mechanisms: (credentials.get(user) ?? []).map(({ mechanism }) => mechanism?.name ?? 'unknown').sort(),
    acls: byResource(aclsByUser.get(user) ?? []),
  }));
  if (format === 'json') return context.say(JSON.stringify(apps, null, 2));
  const rows = apps.flatMap(({ user, mechanisms, acls: own }): Row[] => {
    const who = { user, password: mechanisms.length === 0 ? null : mechanisms };
    if (own.length === 0) return [{ ...who, resource: null, operations: null }];
    return own.map(({ type, name, pattern, permission, host, operations }) => ({
      ...who,
      resource: `${type} ${name}${pattern === 'prefixed' ? '*' : ''}`,
      operations: `${permission === 'deny' ? 'denied: ' : ''}${operations.join()}${host === wildcard ? '' : ` from ${host}`}`,
    }));
  });
  context.print(rows, format);
}

function byResource(acls: readonly AclContent[]) {
  const resourceOf = (acl: AclContent) => ({
    type: resourceKey(acl),
    name: acl.resourceName,
    pattern: acl.patternType === aclPattern.prefixed ? 'prefixed' : 'literal',
    permission: acl.permissionType === aclPermission.deny ? 'deny' : 'allow',
    host: acl.host,
  });
  const alike = byName(Map.groupBy(acls, (acl) => JSON.stringify(resourceOf(acl))));
  return Array.from(alike.values(), (some) => ({
    ...resourceOf(some[0]!),
    operations: some.map(operationName).sort(),
  }));
}
