import {
  aclAny,
  aclMatch,
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  constantOf,
} from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import { HttpError } from '../../common/http-error.ts';

/** Names of codes in the form of the HTTP API: TRANSACTIONAL_ID for TransactionalId. */
function table(
  codes: Readonly<Record<string, number>>,
  more: Readonly<Record<string, number>> = {},
): ReadonlyMap<string, number> {
  const names = Object.entries(codes).map(([name, code]) => [constantOf(name), code] as const);
  return new Map([...names, ['ANY', aclAny], ...Object.entries(more)]);
}

export const aclNames = {
  operation: table(aclOperation),
  resource_type: table(aclResource),
  pattern_type: table(aclPattern, { MATCH: aclMatch }),
  permission: table(aclPermission),
} as const;

function nameOfCode(kind: keyof typeof aclNames, code: number): string {
  return [...aclNames[kind]].find(([, each]) => each === code)?.[0] ?? 'UNKNOWN';
}

/** Throws HttpError. */
export function codeOfName(kind: keyof typeof aclNames, name: unknown): number {
  const code = aclNames[kind].get(String(name).toUpperCase());
  if (code === undefined)
    throw new HttpError(400, `${kind} must be one of ${[...aclNames[kind].keys()].join(', ')}: ${name}`);
  return code;
}

/** An ACL in the HTTP API's format. */
export function namedAcl(rule: AclContent) {
  return {
    resource_type: nameOfCode('resource_type', rule.resourceType),
    resource_name: rule.resourceName,
    pattern_type: nameOfCode('pattern_type', rule.patternType),
    principal: rule.principal,
    host: rule.host,
    operation: nameOfCode('operation', rule.operation),
    permission: nameOfCode('permission', rule.permissionType),
  };
}
