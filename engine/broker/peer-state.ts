/** What authentication, client telemetry and the detection of lost clients store in a `Peer`. */
import type { WantedMetrics } from './client-subscriptions.ts';

/** The answer to the client's last message. */
export type AuthenticationResult =
  | { readonly kind: 'answer'; readonly bytes: Uint8Array; readonly sessionMs: number }
  | { readonly kind: 'refused'; readonly message: string };

/** An authenticated session. Its times are on the thread's clock. */
export interface AuthenticatedSession {
  readonly mechanism: string;
  /** Infinity: it lasts as long as the connection. */
  readonly endsAtMs: number;
  /**
   * From when the client may authenticate again on this connection (KIP-368); Infinity: never. A second must lie between
   * two renewals, but not between the authentication and the first one: the token may be about to expire.
   */
  readonly renewableAtMs: number;
}

export interface TelemetryInstance extends WantedMetrics {
  readonly id: string;
  readonly subscriptionId: number;
  askedAtMs: number;
  pushedAtMs: number;
  /** A client may push at once after it has asked what is wanted. */
  mayPush: boolean;
  /** A client may ask at once after a push that shows that it is out of date. */
  mayAsk: boolean;
  isTerminating: boolean;
}

/** How often a connection was told to come here. */
export interface Asking {
  count: number;
  sinceMs: number;
}
