import type { Logger } from '../base/logger.ts';
import { apiRow, privateApiTable } from '../protocol/api-table.ts';
import { apiKey as keys } from '../protocol/generated/api-rows.js';
import { Reader } from '../protocol/reader.ts';
import type { Quotas } from '../security/quotas.ts';
import type { ApiHandler } from './api.ts';
import type { LostClients } from './lost-clients.ts';
import { type ExchangePort, isProtocolError, type Peer, Request, readClientId, readRequestHeader } from './request.ts';
import type { TrafficSample } from './traffic-sample.ts';

/** What the dispatcher needs from a connection. */
export interface DispatchedConnection {
  readonly peer: Peer;
  /** The latest in-flight request that precedes the exchange. */
  newestBefore(exchange: ExchangePort): Pick<ExchangePort, 'overlapsKey' | 'isFromReplica'> | undefined;
  proceed(): void;
}

export interface DispatchOptions {
  readonly rows: readonly ApiHandler[];
  readonly logger: Logger;
  /** Counts the time that requests take, if clients have quotas for it. */
  readonly quotas?: Quotas;
  /** Absent on listeners that have no topics. */
  readonly lostClients?: LostClients | undefined;
  readonly trafficSample?: TrafficSample;
}

/** The only requests that a client may send before it has authenticated. */
const authenticationRequests: ReadonlySet<number> = new Set([
  keys.ApiVersions,
  keys.SaslHandshake,
  keys.SaslAuthenticate,
]);

/** Reads a request's header, finds its API, and starts the request when the earlier ones allow it. */
export class Dispatcher {
  private readonly rows: (ApiHandler | undefined)[] = [];
  /** Apart from `rows`, which keys as high as these would turn into a hash table. */
  private readonly privateRows = new Map<number, ApiHandler>();
  private readonly options: DispatchOptions;
  private readonly reader = new Reader(new Uint8Array(0));

  constructor(options: DispatchOptions) {
    this.options = options;
    for (const row of options.rows) {
      if (privateApiTable.includes(row.api)) this.privateRows.set(row.api.key, row);
      else this.rows[row.api.key] = row;
    }
  }

  /** False: it cannot start now, and `connection.proceed()` is called when that may have changed. */
  start(exchange: ExchangePort, connection: DispatchedConnection): boolean {
    try {
      return this.startOrThrow(exchange, connection);
    } catch (error) {
      this.failRequest(exchange, connection.peer, error);
      return true;
    }
  }

  private startOrThrow(exchange: ExchangePort, connection: DispatchedConnection): boolean {
    const { authentication, saslSession, isAuthenticated } = connection.peer;
    if (authentication?.takesFrames === true) {
      if (connection.newestBefore(exchange) !== undefined) return false;
      authentication.takeFrame(exchange);
      return true;
    }
    const reader = this.reader.reset(exchange.bytes, exchange.start, exchange.end);
    const { apiKey, version, correlationId } = readRequestHeader(reader);
    if (!isAuthenticated && !authenticationRequests.has(apiKey)) {
      exchange.abort(`${apiRow(apiKey)?.name ?? `api key ${apiKey}`} arrived before the client had authenticated`);
      return true;
    }
    const hasExpired = saslSession !== undefined && exchange.receivedAtMs >= saslSession.endsAtMs;
    if ((hasExpired || authentication?.isRunning === false) && !authenticationRequests.has(apiKey)) {
      exchange.abort('the SASL session expired, and the client did not re-authenticate');
      return true;
    }
    const row = this.rows[apiKey] ?? this.privateRows.get(apiKey);
    if (row === undefined) {
      exchange.abort(`invalid api key ${apiKey} (${apiRow(apiKey)?.name ?? 'unknown'}) for this listener`);
      return true;
    }
    const before = connection.newestBefore(exchange);
    if (before !== undefined && before.overlapsKey !== apiKey) {
      if (before.isFromReplica) connection.peer.completeEarly?.();
      return false;
    }
    const { api } = row;
    const supported = version >= api.minVersion && version <= api.maxVersion;
    if (!supported && row.respondUnsupported === undefined) {
      exchange.abort(`invalid version ${version} of ${api.name} (${api.minVersion} to ${api.maxVersion})`);
      return true;
    }
    exchange.overlapsKey = row.overlaps ? apiKey : -1;
    if (!supported) {
      row.respondUnsupported?.(new Request(exchange, connection.peer, api, 0, correlationId, null, exchange.end));
      return true;
    }
    const clientId = readClientId(reader, api.requestHeaderVersion(version));
    const request = new Request(exchange, connection.peer, api, version, correlationId, clientId, reader.position);
    if (connection.peer.hasArrived === false) this.options.lostClients?.started(request);
    const { quotas, trafficSample } = this.options;
    connection.peer.coordinator?.requested();
    if (trafficSample?.isRecording === true) trafficSample.noteRequest(connection.peer, apiKey);
    const resume = (): void => connection.proceed();
    return quotas?.has('request_percentage') === true
      ? startTimed(row, request, resume, quotas)
      : row.start(request, resume);
  }

  /** One request failed: only its connection is closed. */
  failRequest(exchange: ExchangePort, peer: Peer, error: unknown): void {
    if (isProtocolError(error)) {
      exchange.abort(`malformed request: ${error.message}`);
      return;
    }
    this.options.logger.error(
      { err: error, client: peer.identity.host },
      'a request failed unexpectedly; its connection is closed',
    );
    exchange.abort('a request failed unexpectedly');
  }
}

/** Starts a request and charges its time to the request quota. Requests from replicas are exempt. */
function startTimed(row: ApiHandler, request: Request, resume: () => void, quotas: Quotas): boolean {
  const startMs = quotas.nowMs();
  const isStarted = row.start(request, resume);
  const percentSeconds = (quotas.nowMs() - startMs) / 10;
  if (!request.exchange.isFromReplica) quotas.use('request_percentage', request.quotaClient, percentSeconds);
  return isStarted;
}
