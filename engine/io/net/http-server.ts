import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { isLoopback } from '../../base/host-address.ts';
import { httpLimits } from '../../base/limits.ts';
import { widenedHost } from './bind-addresses.ts';
import { BindError } from './bind-error.ts';
import { isAllowedHost } from './loopback.ts';

// An `import` would evaluate every export, and thus load an HTTP client, which takes 200 ms.
const { createServer } = process.getBuiltinModule('node:http');

export interface HttpResponse {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export interface HttpServerOptions {
  readonly host: string;
  /** 0 means a free port. */
  readonly port: number;
  /** Additional host names to accept on a loopback address, besides this machine's own. */
  readonly allowedHosts?: readonly string[];
  /** The file with the bearer token that a path needs; empty if it needs none. */
  readonly tokenFileOf?: (path: string) => string;
  /** Handles GET for a path; undefined if there is no such page. */
  readonly respond: (
    path: string,
    accept: string | undefined,
    query: URLSearchParams,
  ) => HttpResponse | Promise<HttpResponse> | undefined;
  /** Called if rendering a page or accepting a connection fails. */
  readonly failed: (error: unknown) => void;
}

export interface HttpServer {
  readonly port: number;
  close(): void;
}

const plain = 'text/plain; charset=utf-8';

/**
 * Serves read-only pages to a few clients at a time, and closes slow, oversized or long-lived connections. Rejects with
 * BindError.
 */
export function serveHttp(options: HttpServerOptions): Promise<HttpServer> {
  const { headerBytes, headersMs, requestMs, idleMs, connections, requestsPerConnection } = httpLimits;
  const server = createServer(
    {
      maxHeaderSize: headerBytes,
      headersTimeout: headersMs,
      requestTimeout: requestMs,
      keepAliveTimeout: idleMs,
      connectionsCheckingInterval: headersMs / 4,
    },
    (request, response) => void respond(options, request, response),
  );
  server.maxConnections = connections;
  server.maxRequestsPerSocket = requestsPerConnection;
  // Answer malformed requests and oversized headers as Node would, then close the connection.
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    if (!socket.writable || error.code === 'ECONNRESET') socket.destroy();
    else {
      const rejection = `HTTP/1.1 ${statusOf(error.code)}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`;
      socket.end(rejection, () => socket.destroy());
    }
  });
  return bind(server, options);
}

function statusOf(code: string | undefined): string {
  if (code === 'HPE_HEADER_OVERFLOW') return '431 Request Header Fields Too Large';
  return code === 'ERR_HTTP_REQUEST_TIMEOUT' ? '408 Request Timeout' : '400 Bad Request';
}

async function bind(server: Server, { host, port, failed }: HttpServerOptions): Promise<HttpServer> {
  const bound = await widenedHost({ host, port });
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(new BindError(host, port, error)));
    server.listen({ host: bound, port }, () => {
      server.removeAllListeners('error');
      server.on('error', failed);
      const address = server.address();
      resolve({
        port: address !== null && typeof address === 'object' ? address.port : port,
        close: () => {
          server.close();
          server.closeAllConnections();
        },
      });
    });
  });
}

async function respond(options: HttpServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, headers } = request;
  // A client that does not read its response, or reads very slowly, would keep it in memory.
  const limit = setTimeout(() => response.destroy(), httpLimits.requestMs);
  response.once('close', () => clearTimeout(limit));
  // Request bodies are not read, so on a reused connection they would be parsed as the next request.
  const hasBody = headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) !== 0;
  if (hasBody) response.shouldKeepAlive = false;
  if (method !== 'GET' && method !== 'HEAD') {
    response.setHeader('Allow', 'GET, HEAD');
    send(response, { status: 405, contentType: plain, body: 'GET and HEAD only\n' });
    return;
  }
  if (isLoopback(options.host) && !isAllowedHost(headers.host, options.allowedHosts)) {
    send(response, { status: 421, contentType: plain, body: 'this host name is not allowed\n' });
    return;
  }
  const [path = '', query] = (request.url ?? '').split(/\?(.*)/s, 2);
  try {
    const tokenFile = options.tokenFileOf?.(path);
    if (tokenFile && !(await (await import('./bearer-token.ts')).hasToken(headers.authorization, tokenFile))) {
      response.setHeader('WWW-Authenticate', 'Bearer');
      send(response, { status: 401, contentType: plain, body: 'this page needs its bearer token\n' });
      return;
    }
    const page = await options.respond(path, headers.accept, new URLSearchParams(query));
    send(response, page ?? { status: 404, contentType: plain, body: 'no such page\n' });
  } catch (error) {
    options.failed(error);
    send(response, { status: 500, contentType: plain, body: 'the page could not be generated\n' });
  }
}

function send(response: ServerResponse, { status, contentType, body }: HttpResponse): void {
  response.writeHead(status, {
    'Content-Type': contentType,
    'Content-Length': Buffer.byteLength(body),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(body);
}
