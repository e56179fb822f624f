/** A loopback proxy in front of a test's S3 server. It can delay requests, cut connections or fake responses. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

export type HttpFault =
  /** Responds without forwarding. Status 200 with no body simulates an acknowledged but lost write. */
  | { readonly status: number; readonly body?: string; readonly headers?: Record<string, string> }
  /** Forwards the request when the promise resolves. */
  | { readonly until: Promise<unknown> }
  /** Cuts the connection before the server sees the `request`, or before its `response` is delivered. */
  | { readonly cut: 'request' | 'response' }
  /** Forwards this many bytes of the response body, and then cuts the connection or stalls. */
  | { readonly afterBytes: number; readonly next: 'cut' | 'silence' }
  | null;

export interface FaultyProxy {
  readonly url: string;
  /** Called for each request, with a line such as `PUT /bucket/key?partNumber=1`. */
  fault: (line: string) => HttpFault;
  /** The lines of all requests. */
  readonly seen: string[];
  stop(): Promise<void>;
}

export function s3Error(status: number, code: string): HttpFault {
  return { status, body: `<Error><Code>${code}</Code><Message>Said by the proxy</Message></Error>` };
}

async function forward(target: string, asked: IncomingMessage, reply: ServerResponse, fault: HttpFault): Promise<void> {
  if (fault !== null && 'status' in fault) {
    asked.resume().on('end', () => reply.writeHead(fault.status, fault.headers).end(fault.body));
    return;
  }
  if (fault !== null && 'until' in fault) await fault.until;
  if (reply.destroyed || (fault !== null && 'cut' in fault && fault.cut === 'request')) return void reply.destroy();
  const passed = request(target, { method: asked.method, path: asked.url, headers: asked.headers }, (response) => {
    response.on('error', () => reply.destroy());
    if (fault !== null && 'cut' in fault) return void response.resume().on('end', () => reply.destroy());
    reply.writeHead(response.statusCode ?? 502, response.headers);
    if (fault === null || !('afterBytes' in fault)) return void response.pipe(reply);
    const pieces: Buffer[] = [];
    response.on('data', (piece) => pieces.push(piece));
    response.on('end', () => {
      reply.write(
        Buffer.concat(pieces).subarray(0, fault.afterBytes),
        () => fault.next === 'cut' && reply.socket?.end(),
      );
    });
  });
  passed.on('error', () => reply.destroy());
  reply.on('close', () => reply.writableFinished || passed.destroy());
  asked.pipe(passed);
}

export async function startFaultyProxy(target: string): Promise<FaultyProxy> {
  const server = createServer((asked, reply) => {
    const line = `${asked.method} ${asked.url}`;
    proxy.seen.push(line);
    void forward(target, asked, reply, proxy.fault(line));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy: FaultyProxy = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    fault: () => null,
    seen: [],
    async stop() {
      server.close().closeAllConnections();
      await once(server, 'close');
    },
  };
  return proxy;
}
