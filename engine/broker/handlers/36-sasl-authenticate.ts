import { errorCode } from '../../protocol/errors.ts';
import type { SaslAuthenticateRequest } from '../../protocol/generated/sasl-authenticate-request.js';
import type { SaslAuthenticateResponse } from '../../protocol/generated/sasl-authenticate-response.js';
import type { Respond } from '../api-response.ts';
import type { Request } from '../request.ts';
import type { AuthenticationServices } from '../sasl-authentication.ts';

/** SaslAuthenticate, versions 0 to 2: one message of the mechanism that SaslHandshake named. */
export function handleSaslAuthenticate(
  { authBytes }: SaslAuthenticateRequest,
  { peer, exchange }: Request,
  _services: AuthenticationServices,
  respond: Respond<SaslAuthenticateResponse>,
): void {
  const { authentication } = peer;
  if (authentication?.isRunning !== true) {
    if (!peer.isAuthenticated) exchange.abort('SaslAuthenticate arrived before SaslHandshake');
    else {
      const errorMessage = 'SaslAuthenticate request received after successful authentication';
      respond({ errorCode: errorCode.ILLEGAL_SASL_STATE, errorMessage });
    }
    return;
  }
  authentication.take(authBytes.slice(), exchange, (response) => {
    if (response.kind === 'refused') {
      respond({ errorCode: errorCode.SASL_AUTHENTICATION_FAILED, errorMessage: response.message });
    } else {
      respond({ errorMessage: null, authBytes: response.bytes, sessionLifetimeMs: BigInt(response.sessionMs) });
    }
  });
}
