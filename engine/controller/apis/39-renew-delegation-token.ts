import { errorCode } from '../../protocol/errors.ts';
import type { RenewDelegationTokenRequest } from '../../protocol/generated/renew-delegation-token-request.js';
import type { RenewDelegationTokenResponse } from '../../protocol/generated/renew-delegation-token-response.js';
import type { Init } from '../../protocol/types.ts';
import { type Decision, type DecisionContext, decide, respond } from '../decision.ts';
import { heldToken, tokenWithExpiry } from '../delegation-tokens.ts';

/** RenewDelegationToken (KIP-48): extends a token's expiry time, up to its maximum lifetime. */
export function renewDelegationToken(
  context: DecisionContext,
  { hmac, renewPeriodMs }: RenewDelegationTokenRequest,
): Decision<Init<RenewDelegationTokenResponse>> {
  const held = heldToken(context, hmac);
  if (typeof held === 'number') return respond({ errorCode: held, expiryTimestampMs: -1n });
  const { token, tokens } = held;
  const periodMs = renewPeriodMs > 0n ? Math.min(tokens.expiryMs, Number(renewPeriodMs)) : tokens.expiryMs;
  const expiryMs = Math.min(Number(token.maxTimestamp), context.wallMs + periodMs);
  return decide([tokenWithExpiry(token, expiryMs)], {
    errorCode: errorCode.NONE,
    expiryTimestampMs: BigInt(expiryMs),
  });
}

export function refuseTokenChange(_request: object, code: number): object {
  return { errorCode: code, expiryTimestampMs: -1n };
}
