import type { AclOperation, AclResource } from './acl-codes.ts';

/**
 * Which results of an authorization check go to the audit log. A denial is logged only if the client explicitly
 * requested the operation. A check that filters the response or chooses its form is `ifAllowed`, and one that only
 * reports a client's permissions is `never`. These correspond to the flags of Apache Kafka's `Action`.
 */
export type AuditMode = 'always' | 'ifAllowed' | 'never';

/** The permissions of a request's sender. Get them again for each request, because the ACLs may change. */
export interface Access {
  /** No authorizer is configured, so everything is allowed without a check. */
  readonly isFree: boolean;
  /** `audited` is `always` by default. */
  allows(operation: AclOperation, resource: AclResource, name: string, audited?: AuditMode): boolean;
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
