import { errorCode } from '../../protocol/errors.ts';
import type { ExpireDelegationTokenResponse } from '../../protocol/generated/expire-delegation-token-response.js';
import { recordKey } from '../../protocol/record-keys.ts';
import type { Init } from '../../protocol/types.ts';
import type { CheckedTokenExpiry } from '../../security/checks/tokens.ts';
import { type Decision, type DecisionContext, decide, respond } from '../decision.ts';
import { heldToken, tokenWithExpiry } from '../delegation-tokens.ts';

/** ExpireDelegationToken (KIP-48): expires a token after the given period, or immediately if that is negative. */
export function expireDelegationToken(
  context: DecisionContext,
  { hmac, expiryTimePeriodMs, mayRevokeAny }: CheckedTokenExpiry,
): Decision<Init<ExpireDelegationTokenResponse>> {
  const held = heldToken(context, hmac, mayRevokeAny);
  if (typeof held === 'number') return respond({ errorCode: held, expiryTimestampMs: -1n });
  const { token } = held;
  if (expiryTimePeriodMs < 0n) {
    const gone = { apiKey: recordKey.removeDelegationToken, version: 0, message: { tokenId: token.tokenId } };
    return decide([gone], { errorCode: errorCode.NONE, expiryTimestampMs: expiryTimePeriodMs });
  }
  const expiryMs = Math.min(Number(token.maxTimestamp), context.wallMs + Number(expiryTimePeriodMs));
  return decide([tokenWithExpiry(token, expiryMs)], {
    errorCode: errorCode.NONE,
    expiryTimestampMs: BigInt(expiryMs),
  });
}
