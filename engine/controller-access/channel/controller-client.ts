import type { Offset } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { controllerChannelLimits as limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import { loadCall } from '../../controller/api-calls.ts';
import type { RequestContext } from '../../controller/controller-requests.ts';
import { WaitingRequests } from '../../controller/waiting-requests.ts';
import { type ApiRow, apiRow } from '../../protocol/api-table.ts';
import { encodeResponse } from '../../protocol/encode-response.ts';
import { errorCode, errorName } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { Reader } from '../../protocol/reader.ts';
import type { MessageCodec } from '../../protocol/types.ts';
import { Writer } from '../../protocol/writer.ts';
import { type ForwardMessage, ownOrigin } from '../../threads/forwarding.ts';
import { brokerRequest, clientRequest, isNotControllerResponse, type LocalController } from './channel-requests.ts';
import type { ChannelOutcome, ControllerChannel } from './controller-channel.ts';
import { leaderHighWatermark } from './leader-high-watermark.ts';

export interface ControllerClientOptions {
  /** One connection for each purpose, so that no request waits behind another purpose's slow response. */
  readonly heartbeats: ControllerChannel;
  readonly forwarding: ControllerChannel;
  readonly replication: ControllerChannel;
  readonly own: LocalController;
  /** The context in which this broker asks its own controller. */
  readonly context: RequestContext;
  /** How long a heartbeat is tried before the next one replaces it. */
  readonly heartbeatMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly failed: (error: unknown) => void;
}

/**
 * Sends a request object and returns the decoded response, or null if there was none. The request may be a function of
 * the negotiated version.
 */
export type SendRequest = (
  apiKey: number,
  request: object | ((version: number) => object),
  done: (response: object | null) => void,
) => void;

/** These requests change nothing, so their responses do not wait for the image. */
const lookups: ReadonlySet<number> = new Set([apiKey.DescribeQuorum, apiKey.ListPartitionReassignments]);

/** The channels to the active controller: for this broker's own requests, and for those of its clients. */
export class ControllerClient {
  readonly #options: ControllerClientOptions;
  readonly #waitingForImage: WaitingRequests;
  #publishedOffset: Offset = -1;

  constructor(options: ControllerClientOptions) {
    this.#options = options;
    this.#waitingForImage = new WaitingRequests(options.clock);
  }

  /** Registrations and heartbeats of this node. */
  readonly ask: SendRequest = (key, request, done) => {
    const row = apiRow(key);
    if (row === undefined) {
      done(null);
      return;
    }
    Promise.all([row.loadRequest(), row.loadResponse()]).then(([requests, responses]) => {
      this.#ask(row, requests, responses, request, done);
    }, this.#options.failed);
  };

  /**
   * Forwards a request from a shard. Null: the request could not be read, or no controller responded to a request of
   * the broker's own.
   */
  forward(message: ForwardMessage, onResponse: (body: Uint8Array | null) => void): void {
    const row = apiRow(message.apiKey);
    if (row === undefined) {
      onResponse(null);
      return;
    }
    const send = message.isOfBroker ? this.#sendBrokerRequest : this.#sendClientRequest;
    row.loadResponse().then((response) => send.call(this, row, message, response, onResponse), this.#options.failed);
  }

  /** Sends a request of this broker's own, in one version. Null: no controller responded. */
  sendOwn(key: number, version: number, body: Uint8Array, onResponse: (body: Uint8Array | null) => void): void {
    this.forward({ apiKey: key, version, ...ownOrigin, isOfBroker: true, body }, onResponse);
  }

  /** Every shard has applied the image up to and including `imageOffset`. */
  published(imageOffset: Offset): void {
    this.#publishedOffset = imageOffset;
    this.#waitingForImage.reached(imageOffset);
  }

  leaderChanged(): void {
    const { heartbeats, forwarding, replication } = this.#options;
    for (const channel of [heartbeats, replication, forwarding]) channel.leaderChanged();
  }

  close(): void {
    const { heartbeats, forwarding, replication } = this.#options;
    for (const channel of [heartbeats, replication, forwarding]) channel.close();
    this.#waitingForImage.resigned();
  }

  #ask(
    row: ApiRow,
    requests: MessageCodec,
    response: MessageCodec,
    request: object | ((version: number) => object),
    done: (response: object | null) => void,
  ): void {
    const { heartbeats, own, context, heartbeatMs } = this.#options;
    const encode = (version: number): Uint8Array => {
      const writer = new Writer();
      requests.encode(writer, typeof request === 'function' ? request(version) : request, version);
      return writer.toBytes();
    };
    const finished = (outcome: ChannelOutcome): void => {
      if (outcome.kind === 'response') done(this.#decoded(row, response, outcome.version, outcome.body));
      else done(outcome.kind === 'unsupported' ? { errorCode: errorCode.UNSUPPORTED_VERSION } : null);
    };
    const { key, stableMinVersion: minVersion, stableMaxVersion: maxVersion } = row;
    const timeoutMs = key === apiKey.BrokerHeartbeat ? heartbeatMs : limits.attemptMs;
    const bytes = encode(maxVersion).length;
    const asked = { apiKey: key, minVersion, maxVersion, timeoutMs, bytes, context, response, encode, done: finished };
    heartbeats.send(brokerRequest(own, asked));
  }

  /** A request that the broker makes itself, in one version. */
  #sendBrokerRequest(
    row: ApiRow,
    message: ForwardMessage,
    response: MessageCodec,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    const { replication, own, context, logger } = this.#options;
    const { version, body } = message;
    const done = (outcome: ChannelOutcome): void => {
      if (outcome.kind !== 'response')
        logger.debug({ api: row.name, outcome: outcome.kind }, 'no controller responded');
      onResponse(outcome.kind === 'response' ? outcome.body : null);
    };
    const asked = { apiKey: row.key, minVersion: version, maxVersion: version, timeoutMs: limits.attemptMs };
    replication.send(brokerRequest(own, { ...asked, bytes: body.length, context, response, encode: () => body, done }));
  }

  /** Asks the controller of this process if it is active, and otherwise forwards the request to the active one. */
  #sendClientRequest(
    row: ApiRow,
    message: ForwardMessage,
    response: MessageCodec,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    const { identity, clientId, version, body } = message;
    const { own } = this.#options;
    const context = message.isForClient === true ? this.#options.context : { identity, clientId };
    if (!own.isActive()) {
      this.#forwardInEnvelope(row, message, context, response, onResponse);
      return;
    }
    own.handle(row.key, version, body, context, (result) => {
      // The controller may have lost its leadership before it decided.
      const isElsewhere = result !== null && !own.isActive() && isNotControllerResponse(response, version, result);
      if (isElsewhere) this.#forwardInEnvelope(row, message, context, response, onResponse);
      else onResponse(result);
    });
  }

  #forwardInEnvelope(
    row: ApiRow,
    message: ForwardMessage,
    context: RequestContext,
    response: MessageCodec,
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    const { forwarding, own } = this.#options;
    const done: Parameters<typeof clientRequest>[4] = (outcome) => {
      if (outcome.kind !== 'response') this.#respondWithError(row, message, response, outcome, onResponse);
      else if (outcome.isOwn || lookups.has(row.key)) onResponse(outcome.body);
      else this.#whenAppliedLocally(outcome.body, onResponse);
    };
    const { version, body, isForClient } = message;
    if (isForClient !== true) {
      forwarding.send(clientRequest(own, { ...message, context }, response, limits.forwardingMs, done));
      return;
    }
    const asked = { apiKey: row.key, minVersion: version, maxVersion: version, timeoutMs: limits.forwardingMs };
    forwarding.send(brokerRequest(own, { ...asked, bytes: body.length, context, response, encode: () => body, done }));
  }

  /**
   * Delays the response until this broker has applied what the leader had committed, so that the client sees its own
   * changes.
   */
  #whenAppliedLocally(body: Uint8Array, onResponse: (body: Uint8Array | null) => void): void {
    const { forwarding, own, failed } = this.#options;
    const seen = (highWatermark: Offset | null): void => {
      if (highWatermark === null || highWatermark - 1 <= this.#publishedOffset) onResponse(body);
      else this.#waitingForImage.wait(highWatermark - 1, limits.imageWaitMs, () => onResponse(body));
    };
    leaderHighWatermark(forwarding, own, seen, failed);
  }

  #respondWithError(
    row: ApiRow,
    message: ForwardMessage,
    response: MessageCodec,
    outcome: Exclude<ChannelOutcome, { kind: 'response' }> | { readonly kind: 'failed'; readonly errorCode: number },
    onResponse: (body: Uint8Array | null) => void,
  ): void {
    const { logger, failed } = this.#options;
    const code = rejectionCode(outcome);
    logger.info(
      { api: row.name, outcome: outcome.kind, error: code === null ? null : errorName(code) },
      'a client request could not be forwarded to the controller',
    );
    if (code === null) {
      onResponse(null);
      return;
    }
    encodeErrorResponse(row, message, response, code).then(onResponse, failed);
  }

  #decoded(row: ApiRow, response: MessageCodec, version: number, body: Uint8Array): object | null {
    try {
      return response.decode(new Reader(body), version);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#options.logger.warn({ api: row.name, version, error: error.message }, 'a response is malformed');
      return null;
    }
  }
}

/**
 * The error code that Apache Kafka sends to clients whose forwarded request failed. Null: no response, the connection
 * is closed.
 */
function rejectionCode(
  outcome: Exclude<ChannelOutcome, { kind: 'response' }> | { readonly kind: 'failed'; readonly errorCode: number },
): number | null {
  switch (outcome.kind) {
    case 'timed-out':
    case 'refused':
      return errorCode.REQUEST_TIMED_OUT;
    case 'unsupported':
      return errorCode.UNKNOWN_SERVER_ERROR;
    case 'malformed':
      return null;
    case 'failed':
      // The client chose a version that this broker advertised but the controller does not have: it must ask for the
      // versions again.
      return outcome.errorCode === errorCode.UNSUPPORTED_VERSION ? null : errorCode.UNKNOWN_SERVER_ERROR;
  }
}

async function encodeErrorResponse(
  row: ApiRow,
  { version, body }: ForwardMessage,
  response: MessageCodec,
  code: number,
): Promise<Uint8Array | null> {
  const [call, requests] = await Promise.all([loadCall(row.key), row.loadRequest()]);
  return nullIfMalformed(() => {
    const writer = new Writer();
    const request = requests.decode(new Reader(body), version) as never;
    const result = call === null ? { errorCode: code } : call.refuse(request, code, null, version);
    encodeResponse(response, writer, result, version);
    return writer.toBytes();
  });
}
