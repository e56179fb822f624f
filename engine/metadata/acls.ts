import type { Uuid } from '../base/brands.ts';

/** The contents of an access control entry (ACL). Its codes are in engine/security/acl-codes.ts. */
export interface AclContent {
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
export interface StandardAcl extends AclContent {
  readonly id: Uuid;
}

/** A change of a cluster's ACLs. */
export interface AclChange {
  /** The change lists all ACLs, and replaces the earlier ones. */
  readonly all: boolean;
  readonly set: readonly StandardAcl[];
  readonly removed: readonly Uuid[];
}

/** A key that is equal for ACLs with the same content, regardless of their IDs. */
export function contentOf(acl: AclContent): string {
  const { resourceType, patternType, operation, permissionType, resourceName, principal, host } = acl;
  return JSON.stringify([resourceType, patternType, operation, permissionType, resourceName, principal, host]);
}
