import { smallBuffer } from '../base/small-buffer.ts';
import { type HeldRequest, type Releases, type Sendable, sendableBytes } from '../base/transport.ts';
import type { ApiRow } from '../protocol/api-table.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import type { Reader } from '../protocol/reader.ts';
import { decodeInterned } from '../protocol/utf8.ts';
import { Writer } from '../protocol/writer.ts';
import { type Access, freeAccess } from '../security/access.ts';
import type { Authorizer } from '../security/authorizer.ts';
import type { Identity } from '../security/identity.ts';
import type { QuotaClient } from '../security/quota-table.ts';
import type { CoordinatorAffinity } from './coordinator-affinity.ts';
import type { FetchAffinity } from './fetch-affinity.ts';
import type { AuthenticatedSession, AuthenticationResult, DiscoveryCount, TelemetryInstance } from './peer-state.ts';

/** A request frame and the means to respond to it: the part of engine/net's Exchange that the broker uses. */
export interface ExchangePort {
  readonly bytes: Uint8Array;
  /** The arena's chunk that holds the frame, or -1 for the heap. */
  readonly chunk: number;
  readonly start: number;
  readonly end: number;
  readonly receivedAtMs: number;
  /** Requests of this API may start before this one has completed; -1: none. */
  overlapsKey: number;
  /** Set by Fetch: the request is from a replica, not from a consumer. */
  isFromReplica: boolean;
  /** Set if the request belongs to a private API: metrics count it under this key. */
  privateMetricKey?: number | undefined;
  /** Whether the response may contain file regions (sendfile). */
  readonly supportsSendfile: boolean;
  /** The request came in another broker's Envelope. */
  readonly isForwarded?: boolean;
  /** The client is gone, so no response can be sent. */
  readonly isGone: boolean;
  respond(parts: readonly Sendable[], releases?: Releases): void;
  abort(reason: string): void;
  /** Like `abort`, without a warning. */
  drop?(reason: string): void;
  /** Exempts the connection from the per-turn time limit for bulk connections. */
  prioritize?(): void;
  /** Absent where another part of the node throttles the client. */
  throttle?(forMs: number, held?: HeldRequest): void;
  /** Only in test brokers: the error code with which a partition rejects the batch of this Produce request, or 0. */
  readonly injectedError?: ((topic: string, partition: number) => number) | undefined;
  releaseRequest(): void;
  /** Absent if the request's bytes stay valid anyway. */
  retainRequest?(): () => void;
}

/** A SASL exchange on one connection, as the dispatcher and the handlers see it. */
export interface SaslAuthentication {
  /** Whether every frame of the connection is a message of the mechanism. */
  readonly takesFrames: boolean;
  readonly isRunning: boolean;
  interrupt(requestName: string, exchange: ExchangePort, respond: () => void): void;
  take(message: Uint8Array, exchange: ExchangePort, onResponse: (response: AuthenticationResult) => void): void;
  takeFrame(exchange: ExchangePort): void;
}

/**
 * The client or broker at the other end of a connection, as far as it is known. State that outlasts a request must also
 * be in `MovedPeer`, because connections move between shards.
 */
export interface Peer {
  /** Unique on its thread. A connection that moves gets a new one. */
  readonly id: number;
  /** Set when the connection is accepted; SASL replaces it. */
  identity: Identity;
  /**
   * False on a SASL listener until the client has authenticated. Before that it may send only authentication requests,
   * which are small.
   */
  isAuthenticated: boolean;
  /** A SASL exchange that is in flight or has failed. */
  authentication?: SaslAuthentication | undefined;
  /** The result of the last SASL exchange that succeeded. */
  saslSession?: AuthenticatedSession | undefined;
  /** Decides what the client may do; absent if it may do everything. */
  readonly authorizer?: Authorizer | undefined;
  clientSoftwareName: string;
  clientSoftwareVersion: string;
  telemetry?: TelemetryInstance | undefined;
  /** Tracks which shards own the fetched records. Absent if connections never move between shards. */
  home?: FetchAffinity | undefined;
  /** Tracks which shard has the connection's coordinator. Absent if connections never move between shards. */
  coordinator?: CoordinatorAffinity | undefined;
  /** The client has sent a request other than for discovery: see LostClients. */
  hasArrived?: boolean;
  /** No Produce request has been checked against the client's quota yet: see `holdsFirstProduce`. */
  isNewProducer?: boolean;
  asking?: DiscoveryCount | undefined;
  /** Cancels what the connection waits for; called when the connection is gone. */
  onClose: (() => void) | undefined;
  /**
   * Completes a delayed fetch early, because its connection is about to move or a follower has sent another request.
   */
  completeEarly?: (() => void) | undefined;
  /** Ends the share sessions that the connection has opened; called when it is gone. */
  endSessions?: () => void;
}

/** One request after its header was read. */
export class Request {
  readonly exchange: ExchangePort;
  readonly peer: Peer;
  readonly api: ApiRow;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** Position of the first byte of the body in `exchange.bytes`. */
  readonly bodyStart: number;
  /** Called when the last part of an encoded response has been written to the socket, or the write has failed. */
  whenSent: ((hasFailed?: boolean) => void) | undefined = undefined;

  constructor(
    exchange: ExchangePort,
    peer: Peer,
    api: ApiRow,
    version: number,
    correlationId: number,
    clientId: string | null,
    bodyStart: number,
  ) {
    this.exchange = exchange;
    this.peer = peer;
    this.api = api;
    this.version = version;
    this.correlationId = correlationId;
    this.clientId = clientId;
    this.bodyStart = bodyStart;
  }

  /** The sender, which determines its permissions and the addresses that it gets. */
  get identity(): Identity {
    return this.peer.identity;
  }

  /** The permissions of the sender. They follow ACL changes. */
  get access(): Access {
    const { authorizer, identity } = this.peer;
    return authorizer === undefined ? freeAccess : authorizer.accessOf(identity);
  }

  /** The sender's quota entity. */
  get quotaClient(): QuotaClient {
    return { user: this.peer.identity.principal.name, clientId: this.clientId ?? '' };
  }

  /** Bytes before the body of the reply: size, correlation id, and the (empty) tagged fields of header version 1. */
  get replyHeaderBytes(): number {
    return this.api.responseHeaderVersion(this.version) === 0 ? 8 : 9;
  }

  /** Writes size and header of a reply whose body has `bodyBytes`, at the start of `into`. */
  writeReplyHeader(into: Uint8Array, bodyBytes: number): void {
    const size = bodyBytes + this.replyHeaderBytes - 4;
    into[0] = size >>> 24;
    into[1] = size >>> 16;
    into[2] = size >>> 8;
    into[3] = size;
    into[4] = this.correlationId >>> 24;
    into[5] = this.correlationId >>> 16;
    into[6] = this.correlationId >>> 8;
    into[7] = this.correlationId;
    if (this.replyHeaderBytes === 9) into[8] = 0;
  }

  /** Responds with a body given as segments, some of which may have a release callback (`ExchangePort.respond`). */
  respondWithBody(segments: readonly Sendable[], releases?: Releases): void {
    const header = smallBuffer(this.replyHeaderBytes);
    let bodyBytes = 0;
    for (const segment of segments) bodyBytes += sendableBytes(segment);
    this.writeReplyHeader(header, bodyBytes);
    this.exchange.respond([header, ...segments], releases && [undefined, ...releases]);
  }

  /** Responds with a body that `encode` writes. */
  respondEncoded(encode: (writer: Writer) => void): void {
    const writer = this.beginResponse();
    encode(writer);
    const segments = writer.segments();
    const { whenSent } = this;
    this.sendResponse(segments, whenSent && [...new Array(segments.length - 1), whenSent]);
  }

  /** Returns a writer for the body, which `sendResponse` takes. */
  beginResponse(expectedBytes = usualResponseBytes): Writer {
    const writer = new Writer(smallBuffer(this.replyHeaderBytes + expectedBytes), smallBuffer);
    writer.skip(this.replyHeaderBytes);
    return writer;
  }

  /** Responds with parts, the first of which begins with room for the header. */
  sendResponse(parts: readonly Sendable[], releases?: Releases): void {
    const bytes = parts.reduce((sum, part) => sum + sendableBytes(part), 0);
    this.writeReplyHeader(parts[0] as Uint8Array, bytes - this.replyHeaderBytes);
    this.exchange.respond(parts, releases);
  }
}

const usualResponseBytes = 256;

export interface RequestHeader {
  readonly apiKey: number;
  readonly version: number;
  readonly correlationId: number;
}

/** The 8 bytes of the header that all versions share. */
export function readRequestHeader(reader: Reader): RequestHeader {
  return { apiKey: reader.int16(), version: reader.int16(), correlationId: reader.int32() };
}

/** The rest of a request header of version 1 (client id) or 2 (client id, tagged fields). */
export function readClientId(reader: Reader, headerVersion: number): string | null {
  if (headerVersion === 0) return null;
  const length = reader.skipString(false, true);
  const clientId = length < 0 ? null : decodeInterned(reader.bytesRead, reader.position - length, reader.position);
  if (headerVersion >= 2) reader.skipTags();
  return clientId;
}

export function isProtocolError(error: unknown): error is ProtocolError {
  return error instanceof ProtocolError;
}
