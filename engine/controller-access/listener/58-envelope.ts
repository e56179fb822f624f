import { addressText } from '../../base/host-address.ts';
import { joinedBytes } from '../../base/joined-bytes.ts';
import type { ApiHandler, ListenerContext } from '../../broker/api.ts';
import type { ResponseServices } from '../../broker/api-response.ts';
import { type ExchangePort, type Peer, Request, readClientId, readRequestHeader } from '../../broker/request.ts';
import type { Controller } from '../../controller/controller.ts';
import { hasErrorCode } from '../../metrics/error-codes.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import { decodeEnvelopeRequest } from '../../protocol/generated/envelope-request.js';
import { encodeEnvelopeResponse } from '../../protocol/generated/envelope-response.js';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { Reader } from '../../protocol/reader.ts';
import type { MessageCodec } from '../../protocol/types.ts';
import { clusterName } from '../../security/acl-codes.ts';
import { principalFrom } from '../channel/envelope.ts';

/**
 * Envelope, version 0 (KIP-590): a client's request that a broker forwards, with the client's principal and address. It
 * is served as if it had come through this listener, and its response goes back in the Envelope's. A response with
 * NOT_CONTROLLER becomes the Envelope's own error, because the broker must look for another controller.
 *
 * Several Envelopes of one connection may be in flight: a broker has many clients, which do not wait for each other.
 */
export function envelopeHandler(
  api: ApiRow,
  {
    responses,
    handlerOf,
    services: { controller },
  }: Pick<ListenerContext<{ readonly controller: Pick<Controller, 'isActive'> }>, 'handlerOf' | 'services'> & {
    readonly responses: Pick<ResponseServices, 'fail'>;
  },
): ApiHandler {
  return {
    api,
    overlaps: true,
    start(envelope) {
      const mayForward = envelope.access.allows('ClusterAction', 'Cluster', clusterName);
      const opened = mayForward ? open(envelope, handlerOf) : errorCode.CLUSTER_AUTHORIZATION_FAILED;
      if (typeof opened === 'number') respond(envelope, opened, null);
      else serve(envelope, opened, controller, responses.fail);
      return true;
    },
  };
}

type HandlerOf = ListenerContext<unknown>['handlerOf'];

interface InnerRequest {
  readonly row: ApiHandler;
  readonly request: Request;
  readonly exchange: InnerExchange;
}

/** The request in an Envelope, or the Envelope's error code. */
function open(envelope: Request, handlerOf: HandlerOf): InnerRequest | number {
  const { exchange, bodyStart, version, peer } = envelope;
  const reader = new Reader(exchange.bytes, bodyStart, exchange.end);
  const { requestData, requestPrincipal, clientHostAddress } = decodeEnvelopeRequest(reader, version);
  const principal = requestPrincipal === null ? null : principalFrom(requestPrincipal);
  if (principal === null) return errorCode.PRINCIPAL_DESERIALIZATION_FAILURE;
  const host = addressText(clientHostAddress);
  if (host === null) return errorCode.INVALID_REQUEST;
  const inner = new InnerExchange(requestData.slice(), exchange);
  try {
    const identity = { ...peer.identity, principal, host };
    return openRequest(inner, { ...peer, identity, onClose: undefined }, handlerOf);
  } catch (error) {
    if (error instanceof ProtocolError) return errorCode.INVALID_REQUEST;
    throw error;
  }
}

function openRequest(exchange: InnerExchange, peer: Peer, handlerOf: HandlerOf): InnerRequest | number {
  const reader = new Reader(exchange.bytes);
  const { apiKey, version, correlationId } = readRequestHeader(reader);
  const row = handlerOf(apiKey);
  if (row === undefined || !row.api.forwardable) return errorCode.INVALID_REQUEST;
  const { api } = row;
  if (version < api.minVersion || version > api.maxVersion) return errorCode.UNSUPPORTED_VERSION;
  const clientId = readClientId(reader, api.requestHeaderVersion(version));
  const request = new Request(exchange, peer, api, version, correlationId, clientId, reader.position);
  return { row, request, exchange };
}

function serve(
  envelope: Request,
  { row, request, exchange }: InnerRequest,
  controller: Pick<Controller, 'isActive'>,
  fail: (request: Request, error: unknown) => void,
): void {
  const start = (): void => {
    try {
      row.start(request, start);
    } catch (error) {
      if (error instanceof ProtocolError) respond(envelope, errorCode.INVALID_REQUEST, null);
      else fail(envelope, error);
    }
  };
  const onResponse = async (reply: Uint8Array): Promise<void> => {
    // The response may cover very many partitions, so decode it only if necessary.
    const isMisdirected = !controller.isActive && isNotControllerResponse(await row.api.loadResponse(), request, reply);
    respond(envelope, isMisdirected ? errorCode.NOT_CONTROLLER : errorCode.NONE, isMisdirected ? null : reply);
  };
  exchange.onResponse = (reply) => {
    onResponse(reply).catch((error: unknown) => fail(envelope, error));
  };
  // The broker forwards other clients' requests over this connection too, so it stays open.
  exchange.aborted = () => respond(envelope, errorCode.INVALID_REQUEST, null);
  start();
}

function respond(envelope: Request, code: number, responseData: Uint8Array | null): void {
  envelope.respondEncoded((writer) => {
    encodeEnvelopeResponse(writer, { errorCode: code, responseData }, envelope.version);
  });
}

function isNotControllerResponse(codec: MessageCodec, request: Request, reply: Uint8Array): boolean {
  // This reply has no four-byte size prefix.
  const reader = new Reader(reply, request.replyHeaderBytes - 4);
  return hasErrorCode(codec.decode(reader, request.version), errorCode.NOT_CONTROLLER);
}

/** Wraps the inner request's reply in the Envelope response. */
class InnerExchange implements ExchangePort {
  readonly bytes: Uint8Array;
  readonly chunk = -1;
  readonly start = 0;
  readonly end: number;
  readonly receivedAtMs: number;
  overlapsKey = -1;
  isFromReplica = false;
  readonly supportsSendfile = false;
  readonly isForwarded = true;
  private readonly outer: ExchangePort;
  /** Gets the reply, beginning with its header. */
  onResponse: (reply: Uint8Array) => void = () => {};
  /** The request is invalid, or no response can be produced. */
  aborted: () => void = () => {};

  constructor(bytes: Uint8Array, outer: ExchangePort) {
    this.bytes = bytes;
    this.end = bytes.length;
    this.receivedAtMs = outer.receivedAtMs;
    this.outer = outer;
  }

  get isGone(): boolean {
    return this.outer.isGone;
  }

  respond(parts: readonly Uint8Array[]): void {
    const whole = joinedBytes(parts);
    this.onResponse(whole.subarray(sizeBytes));
  }

  abort(): void {
    this.aborted();
  }

  /** The bytes belong to the Envelope. */
  releaseRequest(): void {}
}

const sizeBytes = 4;
