import { errorCode } from '../../protocol/errors.ts';
import type { CreateDelegationTokenRequest } from '../../protocol/generated/create-delegation-token-request.js';
import type { DescribeDelegationTokenRequest } from '../../protocol/generated/describe-delegation-token-request.js';
import type {
  DescribeDelegationTokenResponse,
  DescribedDelegationToken,
} from '../../protocol/generated/describe-delegation-token-response.js';
import type { ExpireDelegationTokenRequest } from '../../protocol/generated/expire-delegation-token-request.js';
import type { Init } from '../../protocol/types.ts';
import { clusterName } from '../acl-codes.ts';
import { principalText } from '../principal.ts';
import { checkedBy, needs } from './authorization.ts';
import type { Check } from './check.ts';

/** Every client may get tokens for itself. */
export const checkCreateToken: Check<CreateDelegationTokenRequest, never> = (request, { access, principal }) => {
  const { ownerPrincipalType: type, ownerPrincipalName: name } = request;
  const owner = name ? `${type ?? 'User'}:${name}` : principalText(principal);
  if (owner === principalText(principal) || access.allows('CreateTokens', 'User', owner)) return { request };
  return { errorCode: errorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED };
};

export type CheckedTokenExpiry = ExpireDelegationTokenRequest & { readonly mayRevokeAny?: boolean };

/** Unlike in Apache Kafka, a principal with Alter on the cluster may also expire any user's token at once. */
export const checkExpireToken: Check<CheckedTokenExpiry, never> = (request, { access }) => {
  const mayRevokeAny = request.expiryTimePeriodMs < 0n && access.allows('Alter', 'Cluster', clusterName, 'ifAllowed');
  return { request: { ...request, mayRevokeAny } };
};

/** Owners and renewers may see their tokens. */
const checkDescribeTokens: Check<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse> = (
  request,
  { access, principal },
) => {
  const maySee = (token: Init<DescribedDelegationToken>): boolean => {
    const { principalType, principalName, renewers = [], tokenId = '' } = token;
    const isOwn = [{ principalType, principalName }, ...renewers].some(
      (each) => each.principalType === principal.type && each.principalName === principal.name,
    );
    return (
      isOwn ||
      access.allows('Describe', 'DelegationToken', tokenId) ||
      access.allows('DescribeTokens', 'User', `${principalType}:${principalName}`)
    );
  };
  const complete = ({ tokens = [], ...rest }: Init<DescribeDelegationTokenResponse>) => ({
    ...rest,
    tokens: tokens.filter(maySee),
  });
  return { request, complete };
};

export const mayDescribeTokens = checkedBy(
  checkDescribeTokens,
  needs('Describe', 'DelegationToken'),
  needs('DescribeTokens', 'User', 'for another user'),
);
