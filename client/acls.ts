/** Access control lists. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclAny } from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/** A key that identifies an ACL by its content. */
export function aclKey(acl: AclContent): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permissionType]);
}

/** Null if the cluster has no authorizer. Throws KafkaError. */
export async function describeAcls(client: Client, resourceTypeFilter: number = aclAny): Promise<AclContent[] | null> {
  const all = { resourceTypeFilter, patternTypeFilter: aclAny, operation: aclAny, permissionType: aclAny };
  const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
  const response = await client.call(apiKey.DescribeAcls, { ...all, ...names }, { controller: true });
  if (response.errorCode === errorCode.SECURITY_DISABLED) return null;
  throwIfError(response.errorCode, 'permissions', response.errorMessage);
  return response.resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
}

/** Throws KafkaError. */
export async function createAcls(client: Client, rules: readonly AclContent[]): Promise<void> {
  const creations = rules.map(({ patternType, ...rule }) => ({ ...rule, resourcePatternType: patternType }));
  const { results } = await client.call(apiKey.CreateAcls, { creations }, { controller: true });
  for (const each of results) throwIfError(each.errorCode, 'CreateAcls', each.errorMessage);
}

/** Deletes exactly these ACLs. Throws KafkaError. */
export async function deleteAcls(client: Client, rules: readonly AclContent[]): Promise<void> {
  const filters = rules.map(({ resourceType, resourceName, patternType, principal, host, ...codes }) => ({
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    patternTypeFilter: patternType,
    principalFilter: principal,
    hostFilter: host,
    ...codes,
  }));
  const { filterResults } = await client.call(apiKey.DeleteAcls, { filters }, { controller: true });
  for (const each of filterResults) throwIfError(each.errorCode, 'DeleteAcls', each.errorMessage);
}
