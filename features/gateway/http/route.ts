import type { Hold } from './held-bodies.ts';
import type { Shape } from './shapes.ts';

interface RouteParts<Body> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** `:name` marks a path parameter. */
  readonly path: string;
  readonly summary: string;
  /** The query parameters. */
  readonly query?: Readonly<Record<string, 'boolean' | 'integer' | 'string'>>;
  /** The body's content types, if more specific than JSON. */
  readonly bodyTypes?: readonly string[];
  /** Replaces the application's limit. */
  readonly maxBodyBytes?: number;
  /** Callers need no authentication. */
  readonly isPublic?: true;
  /** Marks a non-GET route as read-only. */
  readonly onlyReads?: true;
  /** The handler streams the body itself, so the shape is only documentation. */
  readonly isStreamed?: true;
  /** Returns the value to send as JSON, or a `Reply`. Throws HttpError. */
  handle(call: Call<Body>): unknown;
}

/**
 * A route definition, from which the application and its OpenAPI page are built. Use `withBody` for routes with a body.
 */
export interface Route extends RouteParts<unknown> {
  readonly body?: Shape<unknown>;
}

/** A route whose handler gets a body of this shape from `call.body()`. Other bodies are refused before it runs. */
export function withBody<Body>(body: Shape<Body>, route: RouteParts<Body>): Route {
  return { ...route, body };
}

export function isMutating({ method, onlyReads }: Route): boolean {
  return method !== 'GET' && onlyReads !== true;
}

export interface BodySource {
  readonly request: Request;
  /** The body in chunks, as they arrive. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Accounts for the part of `bytes` that a handler retains. */
  readonly hold: Hold;
}

/** A request for a route's handler. Invalid values throw an HttpError. */
export interface Call<Body = unknown> extends BodySource {
  /** A path parameter. */
  part(name: string): string;
  text(name: string): string | undefined;
  texts(name: string): readonly string[];
  flag(name: string): boolean;
  count(name: string): number | undefined;
  /** The JSON body, validated against the route's shape. Without a shape, it is any JSON value or undefined. */
  body(): Promise<Body>;
}

/** A response other than JSON with status 200. */
export class Reply {
  readonly status: number;
  readonly body: string | Uint8Array | AsyncGenerator<Uint8Array, void, void> | null;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, body: Reply['body'], headers: Reply['headers'] = {}) {
    this.status = status;
    this.body = body;
    this.headers = headers;
  }
}
