import type { AclOperation, AclResource } from './acl-codes.ts';

/**
 * Which results of an authorization check go to the audit log. A denial counts as an attempt only if the client asked
 * for exactly that. A check that chooses between forms of the response, or filters it, is `ifAllowed`, and one that
 * only reports a client's permissions is `never`. These are the flags of Apache Kafka's `Action`.
 */
export type Audited = 'always' | 'ifAllowed' | 'never';

/** The permissions of a request's sender. Get them again for each request, because the ACLs may change. */
export interface Access {
  /** No authorizer is configured, so everything is allowed without a check. */
  readonly isFree: boolean;
  /** `audited` is `always` by default. */
  allows(operation: AclOperation, resource: AclResource, name: string, audited?: Audited): boolean;
  /**
   * Whether the operation is allowed on at least one resource of the type. That resource need not exist. A denial is
   * not audited.
   */
  allowsSome(operation: AclOperation, resource: AclResource): boolean;
}

export const freeAccess: Access = {
  isFree: true,
  allows: () => true,
  allowsSome: () => true,
};
