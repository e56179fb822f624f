import type { RequestContext, RespondWithBody } from '../../controller/controller-requests.ts';
import { hasErrorCode } from '../../metrics/error-codes.ts';
import { errorCode } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import type { MessageCodec } from '../../protocol/types.ts';
import type { ChannelOutcome, ChannelRequest } from './controller-channel.ts';
import { envelopeVersion, type ForwardedRequest, unwrapEnvelopeResponse, wrapInEnvelope } from './envelope.ts';

/** The in-process controller, called as if through its listener. */
export interface LocalController {
  isActive(): boolean;
  handle(apiKey: number, version: number, body: Uint8Array, context: RequestContext, respond: RespondWithBody): void;
}

/** A node without a controller. */
export const noController: LocalController = {
  isActive: () => false,
  handle: (_apiKey, _version, _body, _context, respond) => respond(null),
};

/** A request that originates on this broker, and so needs no Envelope. */
export interface BrokerRequest {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly timeoutMs: number;
  readonly bytes: number;
  readonly context: RequestContext;
  readonly response: MessageCodec;
  encode(version: number): Uint8Array;
  done(outcome: ChannelOutcome): void;
}

export function brokerRequest(own: LocalController, request: BrokerRequest): ChannelRequest {
  const { apiKey: key, maxVersion, context, response } = request;
  return {
    ...request,
    askOwn: (respond) => {
      own.handle(key, maxVersion, request.encode(maxVersion), context, (body) => respond(maxVersion, body));
    },
    isMisdirected: (version, body, isOwn) =>
      (!isOwn || !own.isActive()) && isNotControllerResponse(response, version, body),
  };
}

/** Forwards a client's request, in an Envelope if the controller is remote. `done` gets the unwrapped response. */
export function clientRequest(
  own: LocalController,
  request: ForwardedRequest & { readonly context: RequestContext },
  response: MessageCodec,
  timeoutMs: number,
  done: (outcome: ChannelOutcome | { readonly kind: 'failed'; readonly errorCode: number }) => void,
): ChannelRequest {
  const { apiKey: key, version, body } = request;
  return {
    apiKey: apiKey.Envelope,
    minVersion: envelopeVersion,
    maxVersion: envelopeVersion,
    bytes: body.length,
    timeoutMs,
    encode: () => wrapInEnvelope(request),
    askOwn: (respond) => own.handle(key, version, body, request.context, (response) => respond(version, response)),
    isMisdirected: (_version, result, isOwn) => {
      if (isOwn) return !own.isActive() && isNotControllerResponse(response, version, result);
      return unwrapEnvelopeResponse(result, key, version).errorCode === errorCode.NOT_CONTROLLER;
    },
    done: (outcome) => {
      if (outcome.kind !== 'response' || outcome.isOwn) {
        done(outcome);
        return;
      }
      const opened = unwrapEnvelopeResponse(outcome.body, key, version);
      if (opened.body === null) done({ kind: 'failed', errorCode: opened.errorCode });
      else done({ kind: 'response', version, body: opened.body, isOwn: false });
    },
  };
}

/**
 * Whether a response says that its sender is not the active controller. The quorum's own error code counts too, for
 * requests that Raft handles.
 */
export function isNotControllerResponse(response: MessageCodec, version: number, body: Uint8Array): boolean {
  const result = nullIfMalformed(() => response.decode(new Reader(body), version));
  // A malformed response goes to the client as it is.
  return result !== null && hasErrorCode(result, errorCode.NOT_CONTROLLER);
}
