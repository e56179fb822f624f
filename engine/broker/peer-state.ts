/** What authentication, client telemetry and the detection of lost clients store in a `Peer`. */
import type { UsedCredential } from '../security/sasl/exchange.ts';
import type { RequestedMetrics } from './client-subscriptions.ts';

/** The response to the client's last message. */
export type AuthenticationResult =
  | { readonly kind: 'response'; readonly bytes: Uint8Array; readonly sessionMs: number }
  | { readonly kind: 'refused'; readonly message: string };

/** An authenticated session. Its times are on the thread's clock. */
export interface AuthenticatedSession {
  readonly mechanism: string;
  /** Infinity: it lasts as long as the connection. */
  readonly endsAtMs: number;
  /**
   * The earliest time for re-authentication (KIP-368), or Infinity for never. Re-authentications must be a second
   * apart, but the first may happen immediately, because the token may be about to expire.
   */
  readonly renewableAtMs: number;
  /** Undefined if the session cannot be revoked. */
  readonly credential: UsedCredential | undefined;
  /** When the connection is closed because its credential has changed, or Infinity. */
  readonly revokedAtMs: number;
}

export interface TelemetryInstance extends RequestedMetrics {
  readonly id: string;
  readonly subscriptionId: number;
  askedAtMs: number;
  pushedAtMs: number;
  /** A client may push immediately after it has fetched its subscription. */
  mayPush: boolean;
  /** A client may fetch its subscription immediately after a push with an outdated one. */
  mayAsk: boolean;
  isTerminating: boolean;
}

/** How often discovery responses on a connection have named this broker. */
export interface DiscoveryCount {
  count: number;
  sinceMs: number;
}
