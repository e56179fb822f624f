import { Hono } from 'hono';
import Negotiator from 'negotiator';
import { normalizeAddress } from '#engine/base/host-address.ts';
import { HttpError } from '../../common/http-error.ts';
import { Caller } from './caller.ts';
import { bodyDecoder } from './charset.ts';
import { inAcceptedCoding } from './content-coding.ts';
import { HeldBodies } from './held-bodies.ts';
import { readJsonText, writeJson } from './json-text.ts';
import { type BodySource, type Call, Reply, type Route } from './route.ts';
import { isOptional, readValue } from './shapes.ts';

export interface RouteGroup {
  readonly routes: readonly Route[];
  /** The content type of JSON responses. */
  readonly contentType: string;
  /** Further names of that type, which a caller can choose with `Accept`. */
  readonly otherContentTypes?: readonly string[];
  /** Maps a library error to an HTTP error, or returns undefined for an internal error. */
  readonly errorOf?: (error: unknown) => HttpError | undefined;
}

/** Authenticates callers and authorizes their use of routes. */
export interface AccessControl {
  /** The caller's `Authorization` header or its equivalent; null without credentials. */
  authorizationOf(request: Request): Promise<string | null>;
  /** Rejects with an HttpError if the current caller may not use the route. */
  admit(route: Route): Promise<void>;
  /** Repeats the `admit` check while a response is streamed. */
  readmit(route: Route, request: Request): Promise<void>;
  /** The `WWW-Authenticate` challenge for callers without credentials. */
  challenge(request: Request): string;
  /** Called after each request, in the caller's context. */
  onResponse(facts: CompletedRequest): void;
}

export interface CompletedRequest {
  readonly route: Route;
  readonly request: Request;
  readonly status: number;
}

export interface ApplicationOptions {
  readonly groups: readonly RouteGroup[];
  readonly maxBodyBytes: number;
  readonly accessControl?: AccessControl;
  /** Receives internal errors. */
  readonly failed: (error: unknown) => void;
}

/** The parts of Node's request that are used here. */
type Incoming = AsyncIterable<Uint8Array> & { readonly socket?: { readonly remoteAddress?: string | undefined } };

export type HttpHandler = (request: Request, incoming?: Incoming) => Response | Promise<Response>;

/** Responds to requests with the handlers of the routes. */
export function makeApplication({
  groups,
  maxBodyBytes,
  accessControl = openAccess,
  failed,
}: ApplicationOptions): HttpHandler {
  const bodies = new HeldBodies(maxBodies * maxBodyBytes);
  // Some clients put a slash at the end of a path.
  const application = new Hono<{ Bindings: Environment }>({ strict: false });
  for (const { routes, contentType, otherContentTypes, errorOf } of groups) {
    for (const route of routes) {
      application.on(route.method, route.path, async ({ req, env }) => {
        const address = env.incoming?.socket?.remoteAddress;
        const caller = new Caller(
          await accessControl.authorizationOf(req.raw),
          address === undefined ? null : normalizeAddress(address),
        );
        const told = (response: Response): Response => {
          const { status } = response;
          caller.run(() => accessControl.onResponse({ route, request: req.raw, status }));
          if (otherContentTypes !== undefined) negotiateType(req.raw, response, [contentType, ...otherContentTypes]);
          return response;
        };
        const refused = (error: unknown): unknown => errorOf?.(error) ?? error;
        try {
          const call = callOf({
            request: req.raw,
            bytes: bodyOf(req.raw, env),
            part: (name) => req.param(name) ?? '',
            hold: bodies.of(caller),
            route,
            maxBodyBytes,
          });
          const response = await caller.run(async () => {
            await accessControl.admit(route);
            // Validate the body here, so that no handler can skip the check or run with an invalid body.
            if (route.body !== undefined && route.isStreamed !== true) await call.body();
            return route.handle(call);
          });
          if (response instanceof Reply && isStreamed(response.body)) {
            const ended = (error: unknown): void => {
              if (!(refused(error) instanceof HttpError)) failed(error);
            };
            const parts = whileAdmitted(response.body, () => accessControl.readmit(route, req.raw));
            return told(new Response(streamOf(parts, caller, ended), response));
          }
          caller.onResponse();
          return told(responseOf(response, contentType, req.raw.headers.get('accept-encoding')));
        } catch (error) {
          caller.onResponse();
          return told(
            rejectionOf(refused(error), { contentType, failed, challenge: accessControl.challenge(req.raw) }),
          );
        }
      });
    }
  }
  const unknown = new HttpError(404, 'HTTP 404 Not Found');
  application.notFound(() => rejectionOf(unknown, { contentType: 'application/json', failed, challenge: '' }));
  return (request, incoming) => application.fetch(request, { incoming });
}

/** Admits all callers. */
export const openAccess: AccessControl = {
  authorizationOf: async ({ headers }) => headers.get('authorization'),
  admit: async () => undefined,
  readmit: async () => undefined,
  challenge: () => 'Basic realm="Kafka"',
  onResponse: () => undefined,
};

/** The bytes charged per parsed value until the response is sent. */
const valueBytes = 48;

/** The number of maximum-size bodies that can be received concurrently. */
const maxBodies = 8;

function responseOf(response: unknown, contentType: string, acceptEncoding: string | null): Response {
  if (response instanceof Reply) {
    const { status, headers, body } = inAcceptedCoding(response, acceptEncoding);
    return new Response(body as ConstructorParameters<typeof Response>[0], { status, headers });
  }
  return new Response(writeJson(response), { headers: { 'Content-Type': contentType } });
}

/** Replaces the first of these content types with the one that the caller prefers. */
function negotiateType(request: Request, { headers }: Response, types: readonly string[]): void {
  if (headers.get('content-type') !== types[0]) return;
  // Without the charset, no type would match a caller that names it.
  const offered = types.map((type) => `${type};charset=utf-8`);
  const preferred = new Negotiator({ headers: { accept: request.headers.get('accept') ?? '' } }).mediaType(offered);
  // A caller that accepts none keeps the first, because all are JSON.
  if (preferred !== undefined) headers.set('Content-Type', types[offered.indexOf(preferred)]);
  headers.append('Vary', 'Accept');
}

function isStreamed(body: Reply['body']): body is AsyncGenerator<Uint8Array, void, void> {
  return body !== null && typeof body === 'object' && Symbol.asyncIterator in body;
}

/** A stream may have many small parts, so its caller is checked at most this often. */
const readmitMs = 250;

type Parts = Pick<AsyncGenerator<Uint8Array, void, void>, 'next' | 'return'>;

/** A stream can outlast its caller's password, token or session. It then ends before the next part is sent. */
function whileAdmitted(parts: Parts, readmit: () => Promise<void>): Parts {
  let admittedAtMs = performance.now();
  return {
    return: () => parts.return(),
    next: async () => {
      const part = await parts.next();
      if (part.done === true || performance.now() - admittedAtMs < readmitMs) return part;
      try {
        await readmit();
      } catch (error) {
        await parts.return();
        throw error;
      }
      admittedAtMs = performance.now();
      return part;
    },
  };
}

/**
 * Produces each part on demand, in the caller's context. An error ends the stream, because the status has already been
 * sent.
 */
function streamOf(parts: Parts, caller: Caller, failed: (error: unknown) => void): ReadableStream<Uint8Array> {
  const next = async (): Promise<IteratorResult<Uint8Array, void>> => {
    try {
      return await parts.next();
    } catch (error) {
      failed(error);
      return { done: true, value: undefined };
    }
  };
  return new ReadableStream<Uint8Array>({
    pull: async (controller) => {
      const { done, value } = await caller.run(next);
      if (done !== true) return controller.enqueue(value);
      caller.onResponse();
      controller.close();
    },
    // The caller has closed the connection.
    cancel: async () => {
      await caller.run(() => parts.return()).catch(failed);
      caller.onResponse();
    },
  });
}

interface RejectionOptions {
  readonly contentType: string;
  readonly challenge: string;
  readonly failed: (error: unknown) => void;
}

function rejectionOf(error: unknown, { contentType, challenge, failed }: RejectionOptions): Response {
  const known = error instanceof HttpError ? error : new HttpError(500, 'Internal Server Error');
  if (known !== error) failed(error);
  const body = JSON.stringify({ error_code: known.code, message: known.message });
  const headers = {
    'Content-Type': contentType,
    ...(known.status === 401 && { 'WWW-Authenticate': challenge }),
  };
  return new Response(body, { status: known.status, headers });
}

interface Environment {
  readonly incoming?: Incoming | undefined;
}

/**
 * Clients of the REST proxy send a body with some GET requests. A `Request` cannot have one, so Node's request is read.
 */
async function* bodyOf(request: Request, env: Environment): AsyncGenerator<Uint8Array> {
  const source = request.body ?? (request.method === 'GET' ? env.incoming : undefined);
  if (source !== undefined) yield* source;
}

type CallSource = Pick<Call, 'request' | 'bytes' | 'part' | 'hold'> & {
  readonly route: Route;
  readonly maxBodyBytes: number;
};

function callOf({ request, bytes, part, hold, route, maxBodyBytes }: CallSource): Call {
  const { searchParams } = new URL(request.url);
  const readBody = async (): Promise<unknown> => {
    const text = await readText({ request, bytes, hold }, route.maxBodyBytes ?? maxBodyBytes);
    const value =
      text.trim() === '' ? undefined : readJsonText(text, 'the body', { counted: (count) => hold(count * valueBytes) });
    if (route.body === undefined) return value;
    if (value === undefined && !isOptional(route.body)) throw new HttpError(422, 'Payload error. The body is empty.');
    return readValue(route.body, value, 'the body');
  };
  let body: Promise<unknown> | undefined;
  return {
    request,
    bytes,
    hold,
    part,
    text: (name) => searchParams.get(name) ?? undefined,
    texts: (name) => searchParams.getAll(name),
    flag: (name) => searchParams.get(name)?.toLowerCase() === 'true',
    count: (name) => {
      const text = searchParams.get(name);
      if (text === null || text === '') return undefined;
      if (!/^-?\d{1,15}$/.test(text)) throw new HttpError(400, `${name} is not a whole number: ${text}`);
      return Number(text);
    },
    body: () => {
      body ??= readBody();
      return body;
    },
  };
}

/** Refuses a body as soon as it is too long, whatever length its header claims. */
async function readText({ request, bytes: body, hold }: BodySource, maxBytes: number): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body) {
      bytes += chunk.byteLength;
      hold(chunk.byteLength);
      if (bytes > maxBytes) throw new HttpError(413, `the body is longer than ${maxBytes} bytes`);
      chunks.push(chunk);
    }
    return bodyDecoder(request)(Buffer.concat(chunks));
  } finally {
    hold(-bytes);
  }
}
