import { errorCode } from '../../protocol/errors.ts';
import type { SaslHandshakeRequest } from '../../protocol/generated/sasl-handshake-request.js';
import type { SaslHandshakeResponse } from '../../protocol/generated/sasl-handshake-response.js';
import type { Respond } from '../api-response.ts';
import type { Request } from '../request.ts';
import { Authentication, type AuthenticationServices, logFailure, respondAfterDelay } from '../sasl-authentication.ts';

/**
 * SaslHandshake, versions 0 and 1: the client names its mechanism. After version 0 the mechanism's messages come as bare
 * frames, after version 1 in SaslAuthenticate requests.
 */
export function handleSaslHandshake(
  { mechanism }: SaslHandshakeRequest,
  { peer, version, exchange }: Request,
  services: AuthenticationServices,
  respond: Respond<SaslHandshakeResponse>,
): void {
  const { authentication, saslSession } = peer;
  const isRenewable = saslSession !== undefined && services.clock.monotonicMs() >= saslSession.renewableAtMs;
  if (peer.isAuthenticated && (authentication !== undefined || !isRenewable)) {
    const { host: client, listenerName: listener } = peer.identity;
    const reason =
      saslSession === undefined
        ? 'the listener does not use SASL, so the client needs another security.protocol or port'
        : 'the session cannot be re-authenticated now';
    services.logger.warn({ client, listener, reason }, 'a SaslHandshake was refused');
    respond({ errorCode: errorCode.ILLEGAL_SASL_STATE, mechanisms: [] });
    return;
  }
  const listener = services.sasl.of(peer.identity.listenerName);
  const { mechanisms } = listener;
  const refuse = (code: number, why: string): void => {
    logFailure(services, peer.identity, why);
    respondAfterDelay(services, listener, exchange, () => respond({ errorCode: code, mechanisms }));
  };
  if (authentication?.isRunning === true) {
    refuse(errorCode.ILLEGAL_SASL_STATE, 'a second SaslHandshake arrived before authentication was complete');
    return;
  }
  const server = listener.start(mechanism);
  if (server === undefined) {
    refuse(errorCode.UNSUPPORTED_SASL_MECHANISM, 'the client requested a SASL mechanism that is not enabled');
    return;
  }
  peer.authentication = new Authentication(services, peer, { mechanism, server, takesFrames: version === 0 });
  respond({ errorCode: errorCode.NONE, mechanisms });
}
