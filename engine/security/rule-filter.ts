import type { AccessRule, RuleContent } from '../metadata/access-rules.ts';
import { aclAny, aclMatch, aclOperation, aclPattern, aclPermission, aclResource, wildcard } from './acl-codes.ts';

export type { RuleContent };

/** A filter for ACLs, as in AclBindingFilter. Null and `aclAny` match every value. */
export interface RuleFilter {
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
export function hasKnownPattern({ patternTypeFilter: type }: RuleFilter): boolean {
  return type === aclAny || type === aclMatch || patterns.has(type);
}

/** Whether all codes of the filter exist. */
export function isKnownFilter(filter: RuleFilter): boolean {
  const { resourceTypeFilter, operation, permissionType } = filter;
  return (
    hasKnownPattern(filter) &&
    (resourceTypeFilter === aclAny || resources.has(resourceTypeFilter)) &&
    (operation === aclAny || operations.has(operation)) &&
    (permissionType === aclAny || permissions.has(permissionType))
  );
}

export function matches(filter: RuleFilter, rule: AccessRule): boolean {
  const { principalFilter: principal, hostFilter: host, operation, permissionType } = filter;
  return (
    matchesPattern(filter, rule) &&
    (principal === null || principal === rule.principal) &&
    (host === null || host === rule.host) &&
    (operation === aclAny || operation === rule.operation) &&
    (permissionType === aclAny || permissionType === rule.permissionType)
  );
}

/** The content of the only ACL that a filter can match; null if it can match several. */
export function onlyMatch(filter: RuleFilter): RuleContent | null {
  const { resourceTypeFilter: resourceType, patternTypeFilter: patternType, operation, permissionType } = filter;
  const { resourceNameFilter: resourceName, principalFilter: principal, hostFilter: host } = filter;
  if (resourceName === null || principal === null || host === null || patternType === aclMatch) return null;
  if ([resourceType, patternType, operation, permissionType].includes(aclAny)) return null;
  return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
}

function matchesPattern(filter: RuleFilter, rule: AccessRule): boolean {
  const { resourceTypeFilter: type, resourceNameFilter: name, patternTypeFilter: pattern } = filter;
  if (type !== aclAny && type !== rule.resourceType) return false;
  if (pattern !== aclAny && pattern !== aclMatch && pattern !== rule.patternType) return false;
  if (name === null) return true;
  if (pattern !== aclMatch) return name === rule.resourceName;
  if (rule.patternType === aclPattern.prefixed) return name.startsWith(rule.resourceName);
  return name === rule.resourceName || rule.resourceName === wildcard;
}

/** The reason why an ACL is invalid; null if it is valid but for a network that it may name. */
export function ruleProblem(rule: RuleContent): string | null {
  if (!resources.has(rule.resourceType)) return `Invalid resourceType ${rule.resourceType}`;
  if (!patterns.has(rule.patternType)) return `Invalid patternType ${rule.patternType}`;
  if (!operations.has(rule.operation)) return `Invalid operation ${rule.operation}`;
  if (!permissions.has(rule.permissionType)) return `Invalid permissionType ${rule.permissionType}`;
  if (rule.resourceName === '') return 'Invalid empty resource name';
  if (!rule.principal.includes(':')) {
    return (
      `Could not parse principal from \`${rule.principal}\` ` +
      '(no colon is present separating the principal type from the principal name)'
    );
  }
  return rule.host === '' ? 'Host pattern cannot be null or empty' : null;
}
