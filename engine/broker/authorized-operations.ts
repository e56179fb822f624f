import type { Access } from '../security/access.ts';
import { type AclOperation, aclOperation, clusterName } from '../security/acl-codes.ts';

const supported = {
  Cluster: ['Create', 'Alter', 'Describe', 'ClusterAction', 'DescribeConfigs', 'AlterConfigs', 'IdempotentWrite'],
  Group: ['Read', 'Delete', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  Topic: ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
} as const satisfies Readonly<Record<string, readonly AclOperation[]>>;

/** The operations that a client may do on a group or topic, as a bit field of operation codes (KIP-430). */
export function operationBits(access: Access, resource: keyof typeof supported, name: string): number {
  let bits = 0;
  for (const operation of supported[resource]) {
    if (access.isFree || access.allows(operation, resource, name, 'never')) bits |= 1 << aclOperation[operation];
  }
  return bits;
}

/** The authorized operations on the cluster, or 0 if the client may not describe it. */
export function clusterBits(access: Access): number {
  return access.allows('Describe', 'Cluster', clusterName) ? operationBits(access, 'Cluster', clusterName) : 0;
}
