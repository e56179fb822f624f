/** The broker's handlers for delegation tokens (KIP-48); the controller creates and changes the tokens. */

import { errorCode } from '../../protocol/errors.ts';
import type { DelegationTokenRecord } from '../../protocol/generated/delegation-token-record.js';
import type { DescribeDelegationTokenRequest } from '../../protocol/generated/describe-delegation-token-request.js';
import type { DescribeDelegationTokenResponse } from '../../protocol/generated/describe-delegation-token-response.js';
import type { Init } from '../../protocol/types.ts';
import { anonymous } from '../../security/principal.ts';
import { tokenHmac } from '../../security/sasl/tokens.ts';
import { forwarded, type HandlerFactory } from '../api.ts';
import type { Respond } from '../api-response.ts';
import type { TokenServices } from '../authentication.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/** Token requests require a client that has authenticated by other means than a delegation token. */
function allowsTokenRequests({ identity: { principal, protocol } }: Request): boolean {
  const isNobody = principal.type === anonymous.type && principal.name === anonymous.name;
  return !principal.fromToken && protocol !== 'PLAINTEXT' && !(protocol === 'SSL' && isNobody);
}

/** CreateDelegationToken, RenewDelegationToken and ExpireDelegationToken. */
export function tokenChange<Res>(errorOf: (request: Request) => Init<Res>): HandlerFactory<BrokerServices> {
  const toController = forwarded<BrokerServices>((request, onResponse, { services }) =>
    services.forward(request, onResponse),
  );
  return (api, listener) => {
    const forward = toController(api, listener);
    return {
      ...forward,
      start(request, resume) {
        if (allowsTokenRequests(request)) return forward.start(request, resume);
        api.loadResponse().then(
          (codec) =>
            request.respondEncoded((writer) => codec.encode(writer, errorOf(request) as never, request.version)),
          (error: unknown) => listener.responses.fail(request, error),
        );
        return true;
      },
    };
  };
}

/** DescribeDelegationToken: tokens of the named owners, or of all, with the HMAC that clients authenticate with. */
export function handleDescribeDelegationToken(
  { owners }: DescribeDelegationTokenRequest,
  context: Request,
  { credentials, digests, tokenSecret }: TokenServices,
  respond: Respond<DescribeDelegationTokenResponse>,
): void {
  if (!allowsTokenRequests(context)) {
    respond({ errorCode: errorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED });
    return;
  }
  if (tokenSecret === null) {
    respond({ errorCode: errorCode.DELEGATION_TOKEN_AUTH_DISABLED });
    return;
  }
  const named = owners?.map(({ principalType, principalName }) => `${principalType}:${principalName}`);
  const belongs = ({ owner, renewers }: DelegationTokenRecord, name: string): boolean =>
    owner === name || renewers.includes(name);
  const found = [...credentials.allTokens()].filter(
    (token) => named === undefined || named.some((name) => belongs(token, name)),
  );
  respond({ tokens: found.map((token) => describe(token, tokenHmac(digests, tokenSecret, token.tokenId), context)) });
}

const requesterSince = 3;

function describe(
  token: DelegationTokenRecord,
  hmac: Uint8Array,
  { version }: Request,
): NonNullable<Init<DescribeDelegationTokenResponse>['tokens']>[number] {
  const [principalType, principalName] = partsOf(token.owner);
  const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = partsOf(token.requester);
  return {
    principalType,
    principalName,
    ...(version >= requesterSince ? { tokenRequesterPrincipalType, tokenRequesterPrincipalName } : {}),
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac,
    renewers: token.renewers.map((renewer) => {
      const [type, name] = partsOf(renewer);
      return { principalType: type, principalName: name };
    }),
  };
}

function partsOf(principal: string): [type: string, name: string] {
  const [type = '', name = ''] = principal.split(/:(.*)/s);
  return [type, name];
}

/** The response for a client that cannot have tokens. */
export function creationNotAllowed({ identity: { principal }, version }: Request): object {
  const { type: principalType, name: principalName } = principal;
  const requester = { tokenRequesterPrincipalType: principalType, tokenRequesterPrincipalName: principalName };
  return {
    ...changeNotAllowed(),
    principalType,
    principalName,
    ...(version >= requesterSince ? requester : {}),
    issueTimestampMs: -1n,
    maxTimestampMs: -1n,
  };
}

export function changeNotAllowed(): object {
  return { errorCode: errorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, expiryTimestampMs: -1n };
}
