import { assert } from '../base/assert.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { type FailureLog, reasonOf } from '../base/failure-log.ts';
import { rpcLimits } from '../base/limits.ts';
import type { Transport, TransportEvents } from '../base/transport.ts';
import { apiRow, apiKey as keys } from '../protocol/api-table.ts';
import { type AllocateFrame, FrameAssembler } from '../protocol/frame-assembler.ts';
import {
  identityCheckVersion,
  identityOutcome,
  identityRequest,
  type NodeIdentity,
  wrongPeerText,
} from '../protocol/identity-check.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import { requestHead } from '../protocol/request-head.ts';
import { LostConnection, type RpcAuthentication } from './rpc-authentication.ts';

export interface RpcClientOptions {
  /** Opens a connection. On failure, `events.closed` is called instead of `connected`. */
  readonly connect: (events: TransportEvents, connected: () => void) => Transport;
  readonly clock: Clock;
  readonly clientId: string;
  /** A larger response ends the connection. */
  readonly maxResponseBytes: number;
  /**
   * Responses up to this size share one buffer, and each is valid until the next one comes. This is for callers that
   * send a request only when they are done with the last response. Default 0: each response has a buffer of its own.
   */
  readonly keptResponseBytes?: number;
  /** A response in such memory is valid only during its callback, unless that calls `takeResponse`. */
  readonly allocateResponse?: AllocateFrame | undefined;
  /** For nodes that require SASL authentication. */
  readonly authentication?: RpcAuthentication | undefined;
  /** The host that `connect` connects to. It is part of the node's Kerberos principal. */
  readonly host?: string;
  /** If set, no request is sent until the peer has been asked whether it is this node. */
  readonly expectedPeer?: (NodeIdentity & { readonly softwareVersion: string }) | undefined;
  /** Gets the reason whenever a connection or a request fails. */
  readonly failures?: FailureLog | undefined;
}

/**
 * The response's body without header. Null: there was no response, and the peer may or may not have carried out the
 * request.
 */
export type OnResponse = (response: Uint8Array | null) => void;

export const closedByPeer = 'the peer closed the connection';

export interface Call {
  readonly apiKey: number;
  readonly version: number;
  readonly body: Uint8Array;
  readonly onResponse: OnResponse;
  readonly timer: Timer;
  /** The call is part of the authentication or the identity check, so its response does not mean that the connection is ready. */
  readonly isSetupRequest?: boolean;
}

/** Longer sessions outlast their connections, so they need no renewal. */
const longestTimerMs = 2 ** 31 - 1;

interface ConnectionEvents {
  opened(): void;
  onResponse(call: Call, response: Uint8Array): void;
  lost(reason: string): void;
}

/** One connection and its requests in flight. */
export class PeerConnection implements TransportEvents {
  readonly #options: RpcClientOptions;
  readonly #events: ConnectionEvents;
  readonly #receiveBuffer = new Uint8Array(rpcLimits.landingBytes);
  /** After a large response, the next one is probably large too, and only this much of it is read before its size is known. */
  readonly #headBuffer = this.#receiveBuffer.subarray(0, rpcLimits.headBytes);
  #isLastLarge = false;
  readonly #frames: FrameAssembler;
  #receivesIntoFrame = false;
  /** Oldest first. Their correlation IDs are consecutive, and end before `#correlation`. */
  readonly #pending: Call[] = [];
  #transport: Transport | null = null;
  #correlation = 0;
  /** Requests may be sent: the connection is made, this node has authenticated, and the peer has been checked. */
  isOpen = false;
  #isDropped = false;
  #renewal: Timer | null = null;
  /** When the connection first became ready. */
  #openedMs: number | undefined;
  #expiresMs: number | undefined;

  constructor(options: RpcClientOptions, events: ConnectionEvents) {
    this.#options = options;
    this.#events = events;
    this.#frames = new FrameAssembler(options.maxResponseBytes, (frame) => this.#received(frame), {
      keptBytes: options.keptResponseBytes,
      allocate: options.allocateResponse,
      // Without a request in flight, incoming bytes are not a response, and the last response may still be in use.
      isExpected: () => this.#pending.length > 0 && !this.#isDropped,
    });
  }

  get size(): number {
    return this.#pending.length;
  }

  /** Whether the connection is too old, and can be replaced without failing a request. */
  get isExpired(): boolean {
    if (this.#expiresMs === undefined || !this.isOpen || this.#pending.length > 0) return false;
    return this.#options.clock.monotonicMs() >= this.#expiresMs;
  }

  limitAge(maxAgeMs: number): void {
    if (this.#openedMs !== undefined) this.#expiresMs = this.#openedMs + maxAgeMs;
  }

  has(call: Call): boolean {
    return this.#pending.includes(call);
  }

  open(): void {
    this.#transport = this.#options.connect(this, () => {
      if (!this.#isDropped) this.#authenticate();
    });
  }

  /** Authenticates or re-authenticates. No other request is sent meanwhile. */
  #authenticate(): void {
    const { authentication, host } = this.#options;
    const begun = authentication?.begin((apiKey, version, body) => this.#request(apiKey, version, body), host ?? '');
    if (begun === undefined) {
      this.#checkIdentity(Number.POSITIVE_INFINITY);
      return;
    }
    this.isOpen = false;
    // Authentication does not wait until the caller is done with its last response, so it must not overwrite that.
    this.#frames.detachBuffer();
    begun.then((renewAfterMs) => {
      if (this.#isDropped) return;
      if (renewAfterMs === null) {
        this.#fail('authentication failed');
        return;
      }
      this.#checkIdentity(this.#options.clock.monotonicMs() + renewAfterMs);
    });
  }

  #checkIdentity(renewAtMs: number): void {
    const { expectedPeer, clock } = this.#options;
    if (expectedPeer === undefined || this.#openedMs !== undefined) {
      this.#becomeReady(renewAtMs);
      return;
    }
    const timer = clock.schedule(rpcLimits.connectMs, () => this.#fail('the identity check timed out'));
    const onResponse: OnResponse = (response) => {
      if (response === null) return;
      const outcome = identityOutcome(response);
      if (outcome === 'rejected') this.#fail(wrongPeerText(expectedPeer));
      else this.#becomeReady(renewAtMs);
      if (outcome === 'unchecked') this.limitAge(rpcLimits.uncheckedMaxAgeMs);
    };
    const body = identityRequest(expectedPeer, expectedPeer.softwareVersion);
    this.send({
      apiKey: keys.ApiVersions,
      version: identityCheckVersion,
      body,
      onResponse,
      timer,
      isSetupRequest: true,
    });
  }

  #becomeReady(renewAtMs: number): void {
    const { clock } = this.#options;
    const renewAfterMs = Math.max(0, renewAtMs - clock.monotonicMs());
    if (renewAfterMs < longestTimerMs) this.#renewal = clock.schedule(renewAfterMs, () => this.#authenticate());
    this.#openedMs ??= clock.monotonicMs();
    this.isOpen = true;
    this.#events.opened();
  }

  /** Sends an authentication request. Rejects with LostConnection. */
  #request(apiKey: number, version: number, body: Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#isDropped) {
        reject(new LostConnection());
        return;
      }
      const timer = this.#options.clock.schedule(rpcLimits.connectMs, () => this.#fail('authentication timed out'));
      const onResponse: OnResponse = (response) =>
        response === null ? reject(new LostConnection()) : resolve(response.slice());
      this.send({ apiKey, version, body, onResponse, timer, isSetupRequest: true });
    });
  }

  send(call: Call): void {
    const transport = this.#transport;
    assert(transport !== null, 'a connection is open before it is written to');
    const correlationId = this.#correlation;
    this.#correlation = (correlationId + 1) & 0x7fffffff;
    this.#pending.push(call);
    const { apiKey, version, body } = call;
    const { clientId } = this.#options;
    transport.cork();
    transport.write(requestHead({ apiKey, version, correlationId, clientId }, body.length));
    transport.write(body);
    transport.uncork();
  }

  keepResponse(): () => void {
    return this.#frames.keepBuffer();
  }

  takeResponse(): (() => void) | undefined {
    return this.#frames.takeAllocated();
  }

  /** Ends the connection without calling back. */
  drop(): void {
    this.#isDropped = true;
    this.#renewal?.cancel();
    this.#transport?.destroy();
    this.#frames.close();
  }

  takePending(): Call[] {
    return this.#pending.splice(0);
  }

  #received(frame: Uint8Array) {
    if (this.#isDropped) return;
    this.#isLastLarge = frame.length >= rpcLimits.landingBytes / 2;
    const call = this.#pending.at(0);
    const reader = new Reader(frame);
    const expectedId = (this.#correlation - this.#pending.length) & 0x7fffffff;
    if (call === undefined || reader.int32() !== expectedId) return this.#fail('a response belongs to no request');
    try {
      if (apiRow(call.apiKey)?.responseHeaderVersion(call.version) === 1) reader.skipTags();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return this.#fail('the header of a response is malformed');
    }
    this.#pending.shift();
    // An authentication response may follow while this one is still in use.
    if (!this.isOpen) this.#frames.detachBuffer();
    const body = frame.subarray(reader.position);
    if (call.isSetupRequest !== true) this.#events.onResponse(call, body);
    else {
      call.timer.cancel();
      call.onResponse(body);
    }
  }

  #fail(reason: string): void {
    if (this.#isDropped) return;
    this.drop();
    this.#events.lost(reason);
  }

  // Transport events

  /** A large response is received in its final buffer; everything else in the connection's own. */
  receiveBuffer(): Uint8Array {
    const inFrame = this.#isDropped ? null : this.#frames.receiveBuffer(rpcLimits.landingBytes);
    this.#receivesIntoFrame = inFrame !== null;
    return inFrame ?? (this.#isLastLarge ? this.#headBuffer : this.#receiveBuffer);
  }

  received(length: number): void {
    if (this.#isDropped) return;
    if (this.#receivesIntoFrame) this.#frames.landed(length);
    else if (!this.#frames.take(this.#receiveBuffer.subarray(0, length))) {
      this.#fail(`a response is unexpected, malformed or larger than ${this.#options.maxResponseBytes} bytes`);
    }
  }

  ended(): void {
    this.#fail(closedByPeer);
  }

  closed(error: Error | undefined): void {
    this.#fail(error === undefined ? closedByPeer : reasonOf(error));
  }
}
