import { limits } from '../../base/limits.ts';
import type { StandardAcl } from '../../metadata/acls.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { DescribeAclsRequest } from '../../protocol/generated/describe-acls-request.js';
import type { DescribeAclsResource, DescribeAclsResponse } from '../../protocol/generated/describe-acls-response.js';
import { inParts } from '../../protocol/message-in-parts.ts';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import type { Init } from '../../protocol/types.ts';
import { type AclBindingFilter, hasKnownPattern, matches } from '../../security/acl-filter.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { Handle } from '../api.ts';

interface WithAuthorizer {
  readonly authorizer?: Authorizer | undefined;
}

/** DescribeAcls, versions 1 to 3: the ACLs in this node's metadata that match a filter. */
export function handleDescribeAcls(
  listener: 'broker' | 'controller',
): Handle<DescribeAclsRequest, DescribeAclsResponse, WithAuthorizer> {
  return (request, _context, { authorizer }, respond) => {
    if (authorizer === undefined) {
      const errorMessage = `No Authorizer is configured on the ${listener}`;
      respond({ errorCode: errorCode.SECURITY_DISABLED, errorMessage });
      return;
    }
    if (!hasKnownPattern(request)) throw new ProtocolError('out-of-range', 'an ACL filter has an unknown pattern type');
    const resources = describeAcls(authorizer.currentAcls(), request);
    respond((lists) => ({ resources: lists.of(inParts(resources, limits.describedAtOnce)) }));
  };
}

/** The matching ACLs, grouped by resource as DescribeAcls returns them. */
function describeAcls(acls: Iterable<StandardAcl>, filter: AclBindingFilter): Init<DescribeAclsResource>[] {
  const resources = new Map<string, { resource: Init<DescribeAclsResource>; acls: object[] }>();
  for (const acl of acls) {
    if (!matches(filter, acl)) continue;
    const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
    const key = `${resourceType} ${patternType} ${resourceName}`;
    let known = resources.get(key);
    if (known === undefined) {
      const acls: object[] = [];
      known = { resource: { resourceType, resourceName, patternType, acls }, acls };
      resources.set(key, known);
    }
    known.acls.push({ principal, host, operation, permissionType });
  }
  return Array.from(resources.values(), ({ resource }) => resource);
}
