import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';

/** Parses text such as `allow User:a Read Topic orders`. A name that ends with `…` is a prefix. */
export function acl(text: string): AclContent {
  const [permission, principal, operation, type, name] = text.split(' ');
  return {
    resourceType: aclResource[type as 'Topic'],
    resourceName: name.replace('…', ''),
    patternType: name.endsWith('…') ? aclPattern.prefixed : aclPattern.literal,
    principal,
    host: '*',
    operation: aclOperation[operation as 'Read'],
    permissionType: aclPermission[permission as 'allow'],
  };
}
