import type { Logger } from '../base/logger.ts';
import { apiKey } from '../protocol/api-table.ts';
import { encodeResponse, isTooLong } from '../protocol/encode-response.ts';
import { errorCode, errorMessage } from '../protocol/errors.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import { Writer } from '../protocol/writer.ts';
import type { AnyCheckResult } from '../security/checks/check.ts';
import type { Identity } from '../security/identity.ts';
import type { Admission } from './admission.ts';
import { type ApiCall, loadCall, loadedCall } from './api-calls.ts';
import type { ControllerObserver } from './controller-observer.ts';
import { controllerLimits } from './limits.ts';

/** The client or broker that sent a request. */
export interface RequestContext {
  readonly identity: Identity;
  readonly clientId: string | null;
  /** The request comes from the broker in this process, not through a listener. */
  readonly isOwnBroker?: boolean;
  /** Identifies the connection to the controller listener. Absent for in-process requests. */
  readonly connection?: object;
  /** The client software name from ApiVersions. */
  readonly softwareName?: string;
  /** False if the client connected directly to the controller, so that no broker has seen the request. */
  readonly isForwarded?: boolean;
}

/** Gets the response's body, without header. Null: the request could not be read; close the connection. */
export type RespondWithBody = (body: Uint8Array | null) => void;

/** A request to decide. `send` gets null if the connection is to be closed. */
export type AuthorizedRequest = [
  call: ApiCall,
  version: number,
  request: never,
  from: RequestContext,
  timeoutMs: number,
  send: (response: object | null) => void,
];

interface RequestOptions {
  readonly admission: Admission;
  readonly clientLog: Logger;
  readonly observer: ControllerObserver | undefined;
  isActive(): boolean;
  pendingRequests(): number;
  decide(...request: AuthorizedRequest): void;
}

/** Decodes and authorizes the requests to the controller, and encodes its responses. */
export class ControllerRequests {
  /** How many requests wait for their codec and decision to be loaded. */
  loadingCount = 0;
  private readonly options: RequestOptions;

  constructor(options: RequestOptions) {
    this.options = options;
  }

  handle(apiKey: number, version: number, body: Uint8Array, context: RequestContext, respond: RespondWithBody): void {
    const call = loadedCall(apiKey);
    const timed = this.options.observer?.requestQueued() ?? ((process) => process());
    if (call !== undefined) {
      timed(() => this.run(call, version, body, context, respond));
      return;
    }
    // The body may lie in memory that is reused before the codec is loaded.
    const kept = body.slice();
    this.loadingCount++;
    loadCall(apiKey).then(
      (found) => {
        this.loadingCount--;
        if (found === null) respond(null);
        else timed(() => this.run(found, version, kept, context, respond));
      },
      (error: unknown) => {
        this.loadingCount--;
        this.options.clientLog.error({ apiKey, error }, 'a controller API could not be loaded');
        respond(null);
      },
    );
  }

  private run(call: ApiCall, version: number, body: Uint8Array, from: RequestContext, respond: RespondWithBody): void {
    const { clientLog } = this.options;
    let request: never;
    try {
      request = call.request.decode(new Reader(body), version) as never;
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      clientLog.warn(
        { ...from, client: from.identity.host, version, error: error.message },
        'a request to the controller cannot be read',
      );
      respond(null);
      return;
    }
    const refuse = (code: number, message: string | null = null) =>
      respond(this.encode(call, call.refuse(request, code, message, version), version, from));
    if (!this.options.isActive()) {
      refuse(errorCode.NOT_CONTROLLER);
      return;
    }
    const timeoutMs = call.timeoutMs(request);
    // Heartbeats are always accepted, or brokers would be fenced; each broker sends one at a time.
    const isFull =
      this.options.pendingRequests() >= controllerLimits.waitingRequests && call.apiKey !== apiKey.BrokerHeartbeat;
    if (timeoutMs <= 0 || isFull) {
      refuse(errorCode.REQUEST_TIMED_OUT);
      return;
    }
    const checked: AnyCheckResult =
      from.isOwnBroker === true ? { request } : this.options.admission.run(call.check, version, request, from.identity);
    if ('errorCode' in checked) refuse(checked.errorCode, errorMessage(checked.errorCode));
    else if ('response' in checked) respond(this.encode(call, checked.response, version, from));
    else {
      const { complete = (response: never) => response } = checked;
      this.options.decide(call, version, checked.request as never, from, timeoutMs, (response) =>
        respond(response === null ? null : this.encode(call, complete(response as never), version, from)),
      );
    }
  }

  /** Null if no response can be written: text that is not valid UTF-8 grew when it was decoded. */
  private encode(call: ApiCall, response: object, version: number, from: RequestContext): Uint8Array | null {
    const { clientLog, observer } = this.options;
    if (from.isOwnBroker !== true) observer?.onResponse(call.apiKey, response);
    const writer = new Writer();
    try {
      encodeResponse(call.response, writer, response, version);
    } catch (error) {
      const message = 'a controller response could not be encoded';
      if (isTooLong(error))
        clientLog.warn({ ...from, client: from.identity.host, version, error: error.message }, message);
      else clientLog.error({ ...from, client: from.identity.host, version, error }, message);
      return null;
    }
    return writer.toBytes();
  }
}
