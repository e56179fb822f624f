import { assert } from '../base/assert.ts';
import { type ApiRow, privateApiTable } from '../protocol/api-table.ts';
import { privateMetricKey } from '../protocol/private-api-keys.ts';
import { ProtocolError } from '../protocol/protocol-error.ts';
import { Reader } from '../protocol/reader.ts';
import { type Authorization, unchecked } from '../security/checks/authorization.ts';
import { ApiResponse, type Respond, type ResponseCodec, type ResponseServices } from './api-response.ts';
import { Guard, type GuardServices } from './guard.ts';
import type { Request } from './request.ts';

/**
 * One API served by a listener. Broker and controller listeners each have a table of these, from which ApiVersions, the
 * dispatcher and docs/reference/apis.md are derived.
 */
export interface Api<Services> {
  readonly key: number;
  /** `atController`: the broker forwards the request, and the controller checks it. */
  readonly authorize: Authorization | 'atController';
  /** Called once for each listener thread. */
  readonly handler: HandlerFactory<Services>;
}

/** A Millrace-specific API whose messages are extensions of a Kafka API's messages (private-apis/table.ts). */
export interface PrivateApi<Services, Req = never, Res = never> {
  readonly name: keyof typeof privateMetricKey;
  /** A one-sentence description for the API reference. */
  readonly about: string;
  /** The key of the API that carries it, whose handler must be `decoded(…)`. */
  readonly carrierKey: number;
  matches(request: Req, version: number): boolean;
  /** Replaces the carrier's authorization. */
  readonly authorize: Authorization;
  readonly handle: Handle<Req, Res, Services>;
  /** The views in the request stay valid until the handler responds. */
  readonly holdsRequest?: true;
}

/** A private API on one listener. */
interface CarriedApi {
  readonly name: string;
  readonly metricKey: number;
  readonly guard: Guard;
  readonly holdsRequest: boolean;
  matches(request: unknown, version: number): boolean;
  handle(request: unknown, context: Request, respond: Respond<never>): void;
}

export interface HandlerFactory<Services> {
  (api: ApiRow, listener: ListenerContext<Services>): ApiHandler;
  /** The handler gets only requests that have passed the check in the API's row. */
  readonly isGuarded?: boolean;
}

/** Describes what is missing if requests of an API would skip the authorization check in its row; otherwise null. */
export function missingAuthorization({
  authorize,
  handler,
}: Partial<Pick<Api<never>, 'authorize'>> & Pick<Api<never>, 'handler'>): string | null {
  if (authorize === undefined) return "has no authorization check: write one as `authorize` in the API's row";
  const hasCheck = authorize !== 'atController' && authorize.check !== unchecked;
  const isGuarded = handler.isGuarded === true;
  if (hasCheck && !isGuarded) {
    return 'has a check that its handler does not run: use `decoded(…)`, or check in the handler and write `inHandler(…)`';
  }
  if (authorize === 'atController' && isGuarded) {
    return 'is not forwarded, so the controller does not check it: write the check as `authorize`';
  }
  return null;
}

/** How one API is served. */
export interface ApiHandler {
  readonly api: ApiRow;
  /**
   * True if several requests of this API may be in flight on one connection. Any other request is a barrier: it starts
   * when all earlier ones have completed, and nothing else starts until it has completed.
   */
  readonly overlaps: boolean;
  /** Starts a request. False: it cannot start now; `resume` will be called when that may have changed. */
  start(request: Request, resume: () => void): boolean;
  /** Responds to a request whose version is unsupported. Without this method the connection is closed. */
  respondUnsupported?(request: Request): void;
}

/** The context that a listener passes to each API handler. */
export interface ListenerContext<Services> {
  readonly services: Services;
  readonly responses: ResponseServices;
  /** Runs the check in the API's row. */
  readonly guard: Guard;
  /** The private APIs that this API carries. */
  readonly carried: readonly CarriedApi[];
  /** All of Kafka's APIs that the listener serves, in ascending order of their keys. */
  readonly apis: readonly ApiRow[];
  /** The private APIs that the listener serves under their own keys. */
  readonly keyedPrivateApis: readonly ApiRow[];
  handlerOf(key: number): ApiHandler | undefined;
}

/** Creates the handlers for a table. `rowOf` returns the versions of an API that the listener supports. */
export function handlersOf<Services>(
  table: readonly Api<Services>[],
  rowOf: (key: number) => ApiRow,
  services: Services,
  responses: ResponseServices,
  guarded: GuardServices,
  privateApis: readonly PrivateApi<Services>[] = [],
): ApiHandler[] {
  const handlers = new Map<number, ApiHandler>();
  const apis = table.map(({ key }) => rowOf(key)).sort((a, b) => a.key - b.key);
  const handlerOf = (key: number): ApiHandler | undefined => handlers.get(key);
  const keyedPrivateApis = privateApiTable.filter((row) => privateApis.some(({ name }) => name === row.name));
  const listener = { services, responses, apis, keyedPrivateApis, handlerOf };
  for (const api of table) {
    const lack = missingAuthorization(api);
    assert(lack === null, `API ${api.key} ${lack}`);
    const guard = new Guard(api.authorize === 'atController' ? unchecked : api.authorize.check, guarded);
    const ofCarrier = privateApis
      .filter(({ carrierKey }) => carrierKey === api.key)
      .map(
        ({ name, authorize, matches, handle, holdsRequest = false }): CarriedApi => ({
          name,
          metricKey: privateMetricKey[name],
          guard: new Guard(authorize.check, guarded),
          holdsRequest,
          matches,
          handle: (request, context, respond) => handle(request as never, context, services, respond),
        }),
      );
    assert(ofCarrier.length === 0 || api.handler.isGuarded === true, `API ${api.key} cannot carry a private API`);
    // A private API that changes data is served only under its own key, so that a proxy can forbid it by that key.
    const ownRowOf = ({ name }: CarriedApi) => keyedPrivateApis.find((row) => row.name === name);
    const carried = ofCarrier.filter((each) => ownRowOf(each) === undefined);
    handlers.set(api.key, api.handler(rowOf(api.key), { ...listener, guard, carried }));
    for (const only of ofCarrier) {
      const row = ownRowOf(only);
      if (row === undefined) continue;
      const context = { ...listener, guard: new Guard(unchecked, guarded), carried: [only] };
      handlers.set(row.key, decoded<unknown, unknown, Services>(rejectOtherRequest)(row, context));
    }
  }
  return [...handlers.values()];
}

function rejectOtherRequest(_request: unknown, { api }: Request): never {
  throw new ProtocolError('unexpected-null', `the request has the key of ${api.name}, but not its content`);
}

/**
 * Handles a decoded request and calls `respond` exactly once, now or later. Byte fields are views, so the handler must
 * copy any that it retains before it returns. A request with a long response may be handled again from the start.
 */
export type Handle<Req, Res, Services> = (
  request: Req,
  context: Request,
  services: Services,
  respond: Respond<Res>,
) => void;

/**
 * Wraps a handler that uses the generic codecs. The first request loads them lazily, and blocks later requests on its
 * connection meanwhile.
 */
export function decoded<Req, Res, Services>(
  handle: Handle<Req, Res, Services>,
  { overlaps = false } = {},
): HandlerFactory<Services> {
  const make: HandlerFactory<Services> = (api, { services, responses, guard, carried }) => {
    let codecs: { request: ResponseCodec<Req>; response: ResponseCodec<Res> } | undefined;
    let loading: Promise<void> | undefined;
    const load = async (): Promise<void> => {
      const [request, response] = await Promise.all([api.loadRequest(), api.loadResponse()]);
      codecs = {
        request: request as unknown as ResponseCodec<Req>,
        response: response as unknown as ResponseCodec<Res>,
      };
    };
    return {
      api,
      overlaps,
      start(context, resume) {
        if (codecs === undefined) {
          loading ??= load();
          loading.then(resume, (error: unknown) => responses.fail(context, error));
          return false;
        }
        const { request, response } = codecs;
        const reader = new Reader(context.exchange.bytes, context.bodyStart, context.exchange.end);
        reader.limitTo(guard.maxElements(context));
        // Bytes after the body are ignored, as in Apache Kafka.
        const message = request.decode(reader, context.version);
        const result = new ApiResponse(context, response, responses, resume);
        const respond: Respond<Res> = (made) => result.respond(made);
        const privateApi = carried.find(({ matches }) => matches(message, context.version));
        if (privateApi === undefined) {
          guard.pass(message, context, respond, (allowed, told) => handle(allowed, context, services, told));
        } else {
          context.exchange.privateMetricKey = privateApi.metricKey;
          privateApi.guard.pass(message, context, respond, (allowed, told) =>
            privateApi.handle(allowed, context, told),
          );
        }
        return result.start(privateApi?.holdsRequest);
      },
    };
  };
  return Object.assign(make, { isGuarded: true });
}

/** For a handler that needs only a part of the services, or needs them in another form. */
export function withServices<Req, Res, Part, Services>(
  partOf: (services: Services) => Part,
  handle: Handle<Req, Res, Part>,
): Handle<Req, Res, Services> {
  return (request, context, services, respond) => handle(request, context, partOf(services), respond);
}

/** Gets the body of the response in the request's version. Null: there is no response, and the connection is closed. */
export type ResponseCallback = (body: Uint8Array | null) => void;

/** For an API whose requests are forwarded as raw bytes and handled elsewhere. */
export function forwarded<Services>(
  forward: (request: Request, onResponse: ResponseCallback, listener: ListenerContext<Services>) => void,
): HandlerFactory<Services> {
  return (api, listener) => ({
    api,
    overlaps: false,
    start(request) {
      const onResponse: ResponseCallback = (body) => {
        if (body === null) request.exchange.abort('malformed request');
        else request.respondWithBody([body]);
      };
      forward(request, onResponse, listener);
      return true;
    },
  });
}
