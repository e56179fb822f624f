/** The codes of access control lists, on the wire and in metadata records. */

/** AclOperation. In an ACL, `All` stands for every operation. No request needs it. */
export const aclOperation = {
  All: 2,
  Read: 3,
  Write: 4,
  Create: 5,
  Delete: 6,
  Alter: 7,
  Describe: 8,
  ClusterAction: 9,
  DescribeConfigs: 10,
  AlterConfigs: 11,
  IdempotentWrite: 12,
  CreateTokens: 13,
  DescribeTokens: 14,
  TwoPhaseCommit: 15,
} as const;

export type AclOperation = Exclude<keyof typeof aclOperation, 'All'>;

/** ResourceType. */
export const aclResource = {
  Topic: 2,
  Group: 3,
  Cluster: 4,
  TransactionalId: 5,
  DelegationToken: 6,
  User: 7,
} as const;

export type AclResource = keyof typeof aclResource;

/** The operations that ACLs can name, besides `All`, by the code of the resource's type. */
export const operationsOn: Readonly<Record<number, readonly AclOperation[]>> = {
  [aclResource.Topic]: ['Read', 'Write', 'Create', 'Describe', 'Delete', 'Alter', 'DescribeConfigs', 'AlterConfigs'],
  [aclResource.Group]: ['Read', 'Describe', 'Delete', 'DescribeConfigs', 'AlterConfigs'],
  [aclResource.Cluster]: [
    'Create',
    'ClusterAction',
    'DescribeConfigs',
    'AlterConfigs',
    'IdempotentWrite',
    'Alter',
    'Describe',
  ],
  [aclResource.TransactionalId]: ['Describe', 'Write', 'TwoPhaseCommit'],
  [aclResource.DelegationToken]: ['Describe'],
  [aclResource.User]: ['CreateTokens', 'DescribeTokens'],
};

/** PatternType of an ACL. */
export const aclPattern = { literal: 3, prefixed: 4 } as const;

/** AclPermissionType. */
export const aclPermission = { deny: 2, allow: 3 } as const;

export const aclAny = 1;
/** Only in filters: every pattern that applies to the named resource. */
export const aclMatch = 2;

/** The name of the only resource of type Cluster. */
export const clusterName = 'kafka-cluster';
/** A literal pattern with this name applies to all resources. The same text stands for all hosts. */
export const wildcard = '*';
export const everyUser = 'User:*';

/** Converts `TransactionalId` to `TRANSACTIONAL_ID`, the form that commands and the HTTP API use. */
export function constantOf(name: string): string {
  return name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
}
