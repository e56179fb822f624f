/** Delegation tokens (KIP-48). */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedDelegationToken } from '#engine/protocol/generated/describe-delegation-token-response.js';
import type { Client } from './client.ts';
import { throwIfError } from './errors.ts';

/**
 * The valid tokens that a user owns and that this client may see. Null if the client has not authenticated, or has done
 * so with a token, and may therefore see none. Throws KafkaError.
 */
export async function tokensOwnedBy(client: Client, user: string): Promise<DescribedDelegationToken[] | null> {
  const owners = [{ principalType: 'User', principalName: user }];
  const response = await client.call(apiKey.DescribeDelegationToken, { owners });
  if (response.errorCode === errorCode.DELEGATION_TOKEN_AUTH_DISABLED) return [];
  if (response.errorCode === errorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED) return null;
  throwIfError(response.errorCode, 'DescribeDelegationToken');
  // The response also has the tokens that the user may renew, and expired ones that are not deleted yet.
  return response.tokens.filter(
    (token) => token.principalType === 'User' && token.principalName === user && token.expiryTimestamp >= Date.now(),
  );
}

/** Succeeds also if the token is no longer valid. Throws KafkaError. */
export async function expireToken(client: Client, { tokenId, hmac }: DescribedDelegationToken): Promise<void> {
  const { errorCode: code } = await client.call(apiKey.ExpireDelegationToken, { hmac, expiryTimePeriodMs: -1n });
  if (code === errorCode.DELEGATION_TOKEN_NOT_FOUND || code === errorCode.DELEGATION_TOKEN_EXPIRED) return;
  const advice =
    "only its owner or a renewer can expire it, or on Millrace's controllers a user with an ACL for Alter on the cluster";
  throwIfError(code, `delegation token ${tokenId}`, code === errorCode.DELEGATION_TOKEN_OWNER_MISMATCH ? advice : null);
}
