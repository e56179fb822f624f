import type { Uuid } from '../base/brands.ts';

/** What an access control entry ("ACL") says. Its codes are in engine/security/acl-codes.ts. */
export interface RuleContent {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  /** `User:name`, or `User:*` for all. */
  readonly principal: string;
  /** An address, or `*` for all. */
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** An access control entry as in its metadata record. */
export interface AccessRule extends RuleContent {
  readonly id: Uuid;
}

/** A change of a cluster's ACLs. */
export interface RuleChange {
  /** The change lists all ACLs, and replaces the earlier ones. */
  readonly all: boolean;
  readonly set: readonly AccessRule[];
  readonly removed: readonly Uuid[];
}

/** The same text for ACLs with the same content, whatever their ids. */
export function contentOf(rule: RuleContent): string {
  const { resourceType, patternType, operation, permissionType, resourceName, principal, host } = rule;
  return JSON.stringify([resourceType, patternType, operation, permissionType, resourceName, principal, host]);
}
