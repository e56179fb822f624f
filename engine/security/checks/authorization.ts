import type { AclOperation, AclResource } from '../acl-codes.ts';
import type { AnyCheck } from './check.ts';

/** An operation on each resource of one type that the request names, in the terms of Kafka's access control lists. */
export interface Permission {
  readonly operation: AclOperation;
  readonly resource: AclResource;
  /** The condition under which it is needed; absent: always. */
  readonly when?: string;
  /** The handler checks this permission, because the request alone does not show whether it is needed. */
  readonly isInHandler?: true;
}

/**
 * The permissions that an API requires, and the check that enforces them. docs/reference/apis.md is generated from
 * `needs`.
 */
export interface Authorization {
  readonly needs: readonly Permission[];
  readonly check: AnyCheck;
}

export function needs(operation: AclOperation, resource: AclResource, when?: string): Permission {
  return when === undefined ? { operation, resource } : { operation, resource, when };
}

/** The check asks for these permissions, and for no others. */
export function checkedBy(check: AnyCheck, ...permissions: readonly Permission[]): Authorization {
  return { needs: permissions, check };
}

/** Passes every request. */
export const unchecked: AnyCheck = (request) => ({ request });

/** The handler checks the request itself, because it responds in parts or does not decode all of it. */
export function inHandler(...permissions: readonly Permission[]): Authorization {
  return checkedBy(unchecked, ...permissions);
}

/** For APIs that every client may use. */
export const nothing: Authorization = checkedBy(unchecked);
