import type { Server } from 'node:http';
import { createServer, type Server as EncryptedServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { createAdaptorServer } from '@hono/node-server';
import { isLoopback } from '#engine/base/host-address.ts';
import type { TlsMaterial } from '#engine/base/tls.ts';
import { widenedHost } from '#engine/io/net/bind-addresses.ts';
import { refusalOf, unencryptedSocket } from '#engine/io/net/handshake-refusal.ts';
import { isAllowedHost } from '#engine/io/net/loopback.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import type { HttpHandler } from './application.ts';
import { type CertificateSource, followCertificates, httpsOptions } from './certificates.ts';

export interface HttpListener {
  readonly host: string;
  /** 0 means a free port. */
  readonly port: number;
  readonly isEncrypted?: true;
}

export interface HttpSettings {
  readonly hosts?: HostRules;
  /** All listeners of the gateway, of which two may share a port. */
  readonly listeners?: readonly HttpListener[];
  /** For HTTPS listeners. */
  readonly certificates?: CertificateSource | undefined;
  /** Receives certificate reload errors. The old certificates stay in use. */
  readonly failed?: (error: unknown) => void;
  /** Receives the address of each client whose connection or TLS handshake is refused. */
  readonly refused?: (client: string, reason: string) => void;
}

/** The host names that the server accepts, as protection against DNS rebinding. */
export interface HostRules {
  /** Names accepted in addition to this machine's, such as a reverse proxy's. */
  readonly allowed: readonly string[];
  /** Whether callers are unauthenticated. If so, host names are checked on every address, not only on loopback. */
  readonly isOpen: boolean;
}

export interface HttpService extends AsyncDisposable {
  readonly port: number;
}

/** Limits of one listener. */
export const gatewayLimits = {
  headerBytes: 32 * 1024,
  headersMs: 10_000,
  /** The limit for a whole request. It is long because some clients stream records. */
  requestMs: 300_000,
  idleMs: 60_000,
  connections: 1000,
  bodyBytes: 16 * 1024 * 1024,
} as const;

/** Rejects with the system's error if it cannot listen, and with a KeyStoreError if it has no certificate. */
export async function listen(
  { host, port, isEncrypted }: HttpListener,
  respond: HttpHandler,
  settings: HttpSettings = {},
): Promise<HttpService> {
  const { hosts = { allowed: [], isOpen: false }, certificates, listeners, failed = () => undefined } = settings;
  const { allowed, isOpen } = hosts;
  const isLocal = isLoopback(host) || isOpen;
  const material = isEncrypted === true ? await materialOf(certificates) : undefined;
  const bound = await widenedHost({ host, port }, listeners);
  const server = createAdaptorServer({
    fetch: (request, env) => rejectCrossSite(request, isLocal, allowed) ?? respond(request, env.incoming),
    // Node's own `Response` wraps every string in a stream, which takes longer than most handlers.
    overrideGlobalObjects: true,
    ...(material !== undefined && { createServer }),
    serverOptions: {
      ...(material && httpsOptions(material)),
      maxHeaderSize: gatewayLimits.headerBytes,
      headersTimeout: gatewayLimits.headersMs,
      requestTimeout: gatewayLimits.requestMs,
      keepAliveTimeout: gatewayLimits.idleMs,
    },
  }) as Server;
  server.maxConnections = gatewayLimits.connections;
  if (settings.refused !== undefined) reportRefusedClients(server, settings.refused);
  const renewals =
    material && certificates && followCertificates(server as Server as EncryptedServer, certificates, material, failed);
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: bound, port }, () => {
      server.off('error', reject);
      resolve({
        port: (server.address() as AddressInfo).port,
        [Symbol.asyncDispose]: () =>
          new Promise<void>((closed) => {
            renewals?.[Symbol.dispose]();
            server.close(() => closed());
            server.closeAllConnections();
          }),
      });
    });
  });
}

function reportRefusedClients(server: Server, refused: NonNullable<HttpSettings['refused']>): void {
  const addresses = new WeakMap<Socket, string | undefined>();
  server.prependListener('connection', (socket) => addresses.set(socket, socket.remoteAddress));
  server.on('drop', (client) =>
    refused(client?.remoteAddress ?? '', `the listener has ${server.maxConnections} connections already`),
  );
  (server as EncryptedServer).on('tlsClientError', (error, socket) => {
    const reason = refusalOf(error, socket);
    if (reason !== null) refused(addresses.get(unencryptedSocket(socket)) ?? '', `the TLS handshake failed: ${reason}`);
  });
}

async function materialOf(certificates: CertificateSource | undefined): Promise<TlsMaterial> {
  const material = await certificates?.load();
  if (material === undefined || material.key === null)
    throw new KeyStoreError(
      'https needs a certificate: set ssl.keystore.location or listener.name.http.ssl.keystore.location',
    );
  return material;
}

/**
 * Protects loopback listeners from other sites' pages, whether they use DNS rebinding or submit forms. Cross-site
 * changes are rejected on other addresses too, because they could use the browser's stored credentials.
 */
function rejectCrossSite(
  { headers, method }: Request,
  isLocal: boolean,
  allowed: readonly string[],
): Response | undefined {
  if (isLocal && !isAllowedHost(headers.get('host') ?? undefined, allowed)) {
    return errorResponse(
      421,
      "this host name is not allowed: add it to millrace.http.allowed.hosts in the node's properties",
    );
  }
  const isSafe = method === 'GET' || method === 'HEAD' || method === 'OPTIONS';
  if (isLocal ? isFromOtherOrigin(headers, allowed) : !isSafe && isFromOtherSite(headers))
    return errorResponse(403, 'cross-site requests are refused');
  return undefined;
}

/** Prefers `Sec-Fetch-Site`, because a reverse proxy may rewrite the host. */
function isFromOtherSite(headers: Headers): boolean {
  const site = headers.get('sec-fetch-site');
  return site === null ? isFromOtherOrigin(headers) : site !== 'same-origin' && site !== 'none';
}

function isFromOtherOrigin(headers: Headers, allowed: readonly string[] = []): boolean {
  const origin = headers.get('origin');
  if (origin === null) return false;
  const page = URL.parse(origin);
  // A reverse proxy may rewrite the host.
  return page === null || (page.host !== headers.get('host') && !allowed.includes(page.hostname));
}

function errorResponse(status: number, message: string): Response {
  return Response.json({ error_code: status, message }, { status });
}
