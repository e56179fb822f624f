/** Finds the connections whose password or token has been replaced or deleted since they authenticated. */
import type { Peer } from '../broker/request.ts';
import type { SaslListeners } from '../security/sasl/sasl-listeners.ts';

/** Call this periodically for each connection. The delay counts from the first call that finds the change. */
export function isRevoked(peer: Pick<Peer, 'saslSession' | 'identity'>, sasl: SaslListeners, nowMs: number): boolean {
  const session = peer.saslSession;
  if (session?.credential === undefined) return false;
  if (session.revokedAtMs <= nowMs) return true;
  if (session.revokedAtMs !== Number.POSITIVE_INFINITY) return false;
  const listener = sasl.of(peer.identity.listenerName);
  if (listener.isCurrent(session.mechanism, session.credential)) return false;
  peer.saslSession = { ...session, revokedAtMs: nowMs + listener.revocationDelayMs };
  return listener.revocationDelayMs === 0;
}
