import type { Timer } from '../base/clock.ts';
import type { DispatchedConnection } from '../broker/dispatch.ts';
import type { Peer } from '../broker/request.ts';
import { Connection } from '../net/connection.ts';
import { usesSasl, usesTls } from '../security/protocols.ts';
import { userPrincipal } from '../security/sasl/exchange.ts';
import type { ListenerSettings } from './listener-settings.ts';

/** A connection as the dispatcher sees it. */
export class ServedConnection extends Connection implements DispatchedConnection {
  peer!: Peer;
  /** Nothing is read from the connection before this time (`max.connection.creation.rate`). */
  throttledUntilMs = 0;
  /** The time at which quota throttling ends; 0 if not throttled. */
  mutedUntilMs = 0;
  muteTimer: Timer | undefined = undefined;
  /** False while the connection waits for a slot (`max.connections`). */
  isServed = false;
  /** Whether the TLS handshake has completed. */
  isSecured = false;
  /** Whether it is counted as bound to a coordinator on this shard (`ConnectionCounts.addBound`). */
  isBound = false;

  listenerSettings!: ListenerSettings;

  protected override get isAuthenticating(): boolean {
    return !this.peer.isAuthenticated;
  }

  /** The state of a TLS handshake or of a SASL exchange cannot move. */
  override get mayMove(): boolean {
    const { peer, listenerSettings } = this;
    if (!this.isServed || (usesTls(listenerSettings.protocol) && !this.isSecured)) return false;
    return peer.isAuthenticated && peer.authentication === undefined && super.mayMove;
  }

  /** Derives the principal from the client's certificate, unless the listener uses SASL. */
  secured(subject: string | null): void {
    this.isSecured = true;
    const { principalRules, protocol } = this.listenerSettings;
    if (subject === null || usesSasl(protocol)) return;
    const mapped = principalRules.nameOf(subject);
    if ('error' in mapped)
      this.refuse(`the certificate of ${subject} cannot be mapped to a principal: ${mapped.error}`);
    else this.peer.identity = { ...this.peer.identity, principal: userPrincipal(mapped.name) };
  }
}
