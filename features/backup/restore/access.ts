/** Restores users, quotas and ACLs. Existing entries are never changed. */

import { aclKey, createAcls, describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { allQuotas, changeQuotas, type EntityLimits } from '#client/quotas.ts';
import { describeCredentials } from '#client/scram-credentials.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import { changesPerRequest, inChunks } from '../../common/in-chunks.ts';
import type { AccessPart, UserCredential } from '../format/manifest.ts';
import type { RestoreDifference } from './differences.ts';

export interface PlannedAccess {
  readonly acls: readonly AclContent[];
  readonly users: readonly UserCredential[];
  readonly quotas: readonly EntityLimits[];
}

export const noAccess: PlannedAccess = { acls: [], users: [], quotas: [] };

const entityKey = ({ entity }: EntityLimits): string => JSON.stringify(Object.entries(entity).sort());

/** Returns the entries that the cluster lacks. */
export async function planAccess(
  client: Client,
  part: AccessPart,
  notes: string[],
  differences: RestoreDifference[],
): Promise<PlannedAccess> {
  const [rules, credentials, limits] = await Promise.all([
    describeAcls(client),
    describeCredentials(client),
    allQuotas(client),
  ]);
  const backedRules = part.acls ?? [];
  if (rules === null && backedRules.length > 0) {
    const text = `The cluster has no authorizer, so the backup's ACLs (${backedRules.length}) are left out, and anyone may use the topics`;
    differences.push({ kind: 'acls', topic: null, needsFlag: true, text });
  }
  const knownRules = new Set(rules?.map(aclKey));
  const knownUsers = new Set(credentials.map(({ name }) => name));
  const known = new Set(
    credentials.flatMap(({ name, credentials }) => credentials.map((each) => `${each.mechanism?.number} ${name}`)),
  );
  const kept = new Set(part.users.map(({ name }) => name)).intersection(knownUsers);
  if (kept.size > 0) notes.push(`Existing users keep their current passwords: ${[...kept].slice(0, 20).join(', ')}`);
  const knownEntities = new Set(limits.map(entityKey));
  return {
    acls: rules === null ? [] : backedRules.filter((rule) => !knownRules.has(aclKey(rule))),
    users: part.users.filter(({ name, mechanism }) => !known.has(`${mechanism} ${name}`)),
    quotas: part.quotas.filter((quota) => !knownEntities.has(entityKey(quota))),
  };
}

/** ACLs come last, because they may revoke the command's own permissions. Throws KafkaError. */
export async function restoreAccess(client: Client, { acls, users, quotas }: PlannedAccess): Promise<void> {
  // A request may change only one credential of a user.
  for (const ofMechanism of Map.groupBy(users, ({ mechanism }) => mechanism).values()) {
    for (const some of inChunks(ofMechanism)) await setCredentials(client, some);
  }
  for (const some of inChunks(quotas)) await changeQuotas(client, some);
  for (const some of inChunks(acls, 10 * changesPerRequest)) await createAcls(client, some);
}

async function setCredentials(client: Client, users: readonly UserCredential[]): Promise<void> {
  const bytes = (text: string) => Buffer.from(text, 'base64');
  const upsertions = users.map(({ name, mechanism, iterations, salt, storedKey, serverKey }) => ({
    name,
    mechanism,
    // A controller that ignores `restoredKeys` rejects zero iterations instead of storing an empty password.
    iterations: 0,
    salt: bytes(salt),
    restoredKeys: { iterations, storedKey: bytes(storedKey), serverKey: bytes(serverKey) },
  }));
  const { results } = await client.call(apiKey.AlterUserScramCredentials, { upsertions }, { controller: true });
  for (const each of results) throwIfError(each.errorCode, `user ${each.user}`, each.errorMessage);
}
