import type { AclContent, StandardAcl } from '../metadata/acls.ts';
import { aclAny, aclMatch, aclOperation, aclPattern, aclPermission, aclResource, wildcard } from './acl-codes.ts';

export type { AclContent };

/** A filter for ACLs, as in AclBindingFilter. Null and `aclAny` match every value. */
export interface AclBindingFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

const resources: ReadonlySet<number> = new Set(Object.values(aclResource));
const operations: ReadonlySet<number> = new Set(Object.values(aclOperation));
const patterns: ReadonlySet<number> = new Set(Object.values(aclPattern));
const permissions: ReadonlySet<number> = new Set(Object.values(aclPermission));

/** Whether the filter's type of pattern exists. Other unknown codes simply match nothing. */
export function hasKnownPattern({ patternTypeFilter: type }: AclBindingFilter): boolean {
  return type === aclAny || type === aclMatch || patterns.has(type);
}

/** Whether all codes of the filter exist. */
export function isKnownFilter(filter: AclBindingFilter): boolean {
  const { resourceTypeFilter, operation, permissionType } = filter;
  return (
    hasKnownPattern(filter) &&
    (resourceTypeFilter === aclAny || resources.has(resourceTypeFilter)) &&
    (operation === aclAny || operations.has(operation)) &&
    (permissionType === aclAny || permissions.has(permissionType))
  );
}

export function matches(filter: AclBindingFilter, acl: StandardAcl): boolean {
  const { principalFilter: principal, hostFilter: host, operation, permissionType } = filter;
  return (
    matchesPattern(filter, acl) &&
    (principal === null || principal === acl.principal) &&
    (host === null || host === acl.host) &&
    (operation === aclAny || operation === acl.operation) &&
    (permissionType === aclAny || permissionType === acl.permissionType)
  );
}

/** The content of the only ACL that a filter can match; null if it can match several. */
export function onlyMatch(filter: AclBindingFilter): AclContent | null {
  const { resourceTypeFilter: resourceType, patternTypeFilter: patternType, operation, permissionType } = filter;
  const { resourceNameFilter: resourceName, principalFilter: principal, hostFilter: host } = filter;
  if (resourceName === null || principal === null || host === null || patternType === aclMatch) return null;
  if ([resourceType, patternType, operation, permissionType].includes(aclAny)) return null;
  return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
}

function matchesPattern(filter: AclBindingFilter, acl: StandardAcl): boolean {
  const { resourceTypeFilter: type, resourceNameFilter: name, patternTypeFilter: pattern } = filter;
  if (type !== aclAny && type !== acl.resourceType) return false;
  if (pattern !== aclAny && pattern !== aclMatch && pattern !== acl.patternType) return false;
  if (name === null) return true;
  if (pattern !== aclMatch) return name === acl.resourceName;
  if (acl.patternType === aclPattern.prefixed) return name.startsWith(acl.resourceName);
  return name === acl.resourceName || acl.resourceName === wildcard;
}

/** Returns why an ACL is invalid, or null. A CIDR host is not validated here. */
export function aclProblem(acl: AclContent): string | null {
  if (!resources.has(acl.resourceType)) return `Invalid resourceType ${acl.resourceType}`;
  if (!patterns.has(acl.patternType)) return `Invalid patternType ${acl.patternType}`;
  if (!operations.has(acl.operation)) return `Invalid operation ${acl.operation}`;
  if (!permissions.has(acl.permissionType)) return `Invalid permissionType ${acl.permissionType}`;
  if (acl.resourceName === '') return 'Invalid empty resource name';
  if (!acl.principal.includes(':')) {
    return (
      `Could not parse principal from \`${acl.principal}\` ` +
      '(no colon is present separating the principal type from the principal name)'
    );
  }
  return acl.host === '' ? 'Host pattern cannot be null or empty' : null;
}
