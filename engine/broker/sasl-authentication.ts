import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { Logger } from '../base/logger.ts';
import type { Identity } from '../security/identity.ts';
import { principalText } from '../security/principal.ts';
import type { SaslServer, SaslStep } from '../security/sasl/exchange.ts';
import type { SaslListener, SaslListeners } from '../security/sasl/sasl-listeners.ts';
import type { AuthenticationResult } from './peer-state.ts';
import type { ExchangePort, Peer, SaslAuthentication } from './request.ts';

/** The services of a listener's thread that SASL authentication uses. */
export interface AuthenticationServices {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly sasl: SaslListeners;
  count(result: 'authentications' | 'failedAuthentications'): void;
}

/**
 * SASL authentication on one connection. It begins with SaslHandshake. After that the mechanism gets the client's
 * messages, in SaslAuthenticate requests, or, after version 0 of the handshake, as bare frames.
 */
export class Authentication implements SaslAuthentication {
  readonly takesFrames: boolean;
  private readonly begunAtMs: number;
  private state: 'running' | 'failed' = 'running';
  private isFailureLogged = false;
  private readonly services: AuthenticationServices;
  private readonly peer: Peer;
  private readonly mechanism: string;
  private readonly server: SaslServer;
  private readonly listener: SaslListener;
  /** The mechanism of the session that is being re-authenticated; undefined for the first authentication. */
  private readonly previousMechanism: string | undefined;

  constructor(
    services: AuthenticationServices,
    peer: Peer,
    { mechanism, server, takesFrames }: { mechanism: string; server: SaslServer; takesFrames: boolean },
  ) {
    this.services = services;
    this.peer = peer;
    this.mechanism = mechanism;
    this.server = server;
    this.takesFrames = takesFrames;
    this.listener = services.sasl.of(peer.identity.listenerName);
    this.previousMechanism = peer.saslSession?.mechanism;
    this.begunAtMs = services.clock.monotonicMs();
  }

  get isRunning(): boolean {
    return this.state === 'running';
  }

  /** Another request arrived before authentication was complete. */
  interrupt(requestName: string, exchange: ExchangePort, respond: () => void): void {
    this.reject(`${requestName} arrived during authentication`, '', exchange, respond);
  }

  /** Takes a message, whose bytes must not change afterwards. Failures are delayed, to slow down password guessing. */
  take(message: Uint8Array, exchange: ExchangePort, onResponse: (response: AuthenticationResult) => void): void {
    const failed = (error: unknown): void => {
      this.state = 'failed';
      this.services.logger.error(
        { err: error, client: this.peer.identity.host, mechanism: this.mechanism },
        'authentication failed unexpectedly',
      );
      exchange.abort('authentication failed unexpectedly');
    };
    const took = (step: SaslStep): void => this.handleStep(step, exchange, onResponse);
    try {
      const step = this.server.next(message);
      if (step instanceof Promise) step.then(took).catch(failed);
      else took(step);
    } catch (error) {
      failed(error);
    }
  }

  /** Takes a message as a bare frame, and responds with a frame. On failure the connection is simply closed. */
  takeFrame(exchange: ExchangePort): void {
    const message = exchange.bytes.slice(exchange.start, exchange.end);
    this.take(message, exchange, (response) => {
      if (response.kind === 'refused') {
        exchange.abort('authentication failed');
        return;
      }
      if (this.mechanism === 'GSSAPI' && this.peer.authentication !== this) {
        // GSSAPI clients expect no reply to their last frame.
        exchange.respond([]);
        return;
      }
      const frame = new Uint8Array(4 + response.bytes.length);
      new DataView(frame.buffer).setInt32(0, response.bytes.length);
      frame.set(response.bytes, 4);
      exchange.respond([frame]);
    });
  }

  private handleStep(
    step: SaslStep,
    exchange: ExchangePort,
    onResponse: (response: AuthenticationResult) => void,
  ): void {
    if (step.kind === 'challenge') {
      if (this.server.rejection != null) this.logFailure(this.server.rejection);
      onResponse({ kind: 'response', bytes: step.bytes, sessionMs: 0 });
    } else if (step.kind === 'refused') this.reject(step.reason, step.told ?? this.genericError, exchange, onResponse);
    else this.finish(step, exchange, onResponse);
  }

  private finish(
    { bytes, session, credential: used }: Extract<SaslStep, { kind: 'authenticated' }>,
    exchange: ExchangePort,
    onResponse: (response: AuthenticationResult) => void,
  ): void {
    const { peer, services, mechanism, previousMechanism } = this;
    const { principal, expiresAtMs } = session;
    const old = peer.identity.principal;
    if (previousMechanism !== undefined && mechanism !== previousMechanism) {
      const text = `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism '${previousMechanism}'`;
      this.reject(text, text, exchange, onResponse);
      return;
    }
    if (previousMechanism !== undefined && (old.name !== principal.name || old.type !== principal.type)) {
      const text = `Cannot change principals during re-authentication from ${old.type}.${old.name}: ${principal.type}.${principal.name}`;
      this.reject(text, text, exchange, onResponse);
      return;
    }
    const maxMs = this.listener.maxSessionMs(mechanism);
    const remainingMs = expiresAtMs === undefined ? Number.POSITIVE_INFINITY : expiresAtMs - services.clock.wallMs();
    const sessionMs = Math.max(0, Math.min(remainingMs, maxMs > 0 ? maxMs : Number.POSITIVE_INFINITY));
    const endsAtMs = services.clock.monotonicMs() + sessionMs;
    const earliestMs = this.begunAtMs + (previousMechanism === undefined ? 0 : 1000);
    const renewableAtMs = endsAtMs === Number.POSITIVE_INFINITY ? endsAtMs : earliestMs;
    const credential = this.listener.revocationDelayMs < 0 ? undefined : used;
    peer.saslSession = { mechanism, endsAtMs, renewableAtMs, credential, revokedAtMs: Number.POSITIVE_INFINITY };
    peer.authentication = undefined;
    peer.identity = { ...peer.identity, principal };
    peer.isAuthenticated = true;
    services.count('authentications');
    const event = previousMechanism === undefined ? 'a client has authenticated' : 'a client has re-authenticated';
    services.logger.debug({ client: peer.identity.host, principal: principalText(principal), mechanism }, event);
    onResponse({
      kind: 'response',
      bytes,
      sessionMs: sessionMs === Number.POSITIVE_INFINITY ? 0 : Math.floor(sessionMs),
    });
  }

  private get genericError(): string {
    const what = this.previousMechanism === undefined ? 'authentication' : 're-authentication';
    return `Authentication failed during ${what} due to invalid credentials with SASL mechanism ${this.mechanism}`;
  }

  private reject(
    reason: string,
    message: string,
    exchange: ExchangePort,
    onResponse: (response: AuthenticationResult) => void,
  ): void {
    this.state = 'failed';
    this.logFailure(reason);
    respondAfterDelay(this.services, this.listener, exchange, () => onResponse({ kind: 'refused', message }));
  }

  private logFailure(reason: string): void {
    if (!this.isFailureLogged) logFailure(this.services, this.peer.identity, `${this.mechanism}: ${reason}`);
    this.isFailureLogged = true;
  }
}

export function logFailure(
  { logger, count }: AuthenticationServices,
  { host: client, listenerName: listener }: Identity,
  reason: string,
): void {
  count('failedAuthentications');
  logger.warn({ client, listener, reason }, 'client authentication failed');
}

/** Responds to a failed authentication after the configured delay, and then closes the connection. */
export function respondAfterDelay(
  { clock }: AuthenticationServices,
  { failureDelayMs }: SaslListener,
  exchange: ExchangePort,
  respond: () => void,
): void {
  exchange.releaseRequest();
  clock.schedule(failureDelayMs, () => {
    if (exchange.isGone) return;
    respond();
    // The client closes the connection when it has read the response. If it does not, it is closed here.
    clock.schedule(limits.failedAuthenticationDelayMs, () => {
      if (!exchange.isGone) exchange.abort('authentication failed');
    });
  });
}
