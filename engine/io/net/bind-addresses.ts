import { createServer, isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { javaNetwork } from '../java-options.ts';
import { BindError } from './bind-error.ts';
import { probeBind } from './bind-probe.ts';
import { addressOfHost } from './host-lookup.ts';

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Without a host, Node binds both families, or IPv4 alone where IPv6 is off. */
const bothFamilies = '';
const lockRetryMs = 20;
/** A node holds the lock for milliseconds, so after this long its holder is suspended or another program. */
const lockWaitMs = 5000;

/** One IPv4 and one IPv6 listener may have the same port (KIP-797). */
export function sharesPort(endpoint: Endpoint, all: readonly Endpoint[]): boolean {
  return endpoint.port !== 0 && all.some(({ host, port }) => port === endpoint.port && host !== endpoint.host);
}

/**
 * The address that a listener binds. As in Java, `0.0.0.0` takes both families and a name takes its IPv4 address. With
 * java.net.preferIPv4Stack, only an explicit IPv6 address is bound.
 */
export async function addressToBind(endpoint: Endpoint, all: readonly Endpoint[]): Promise<string> {
  const { host, port } = endpoint;
  if (javaNetwork().isIpv4Only && isOnAllInterfaces(host)) return '0.0.0.0';
  if (host === '0.0.0.0') return sharesPort(endpoint, all) ? host : bothFamilies;
  if (host === bothFamilies || isIP(host) !== 0) return host;
  try {
    return await addressOfHost(host);
  } catch (error) {
    throw new BindError(host, port, error as NodeJS.ErrnoException);
  }
}

/** Like `addressToBind`, but rejects with BindError unless the address is free now. */
export async function freeAddress(endpoint: Endpoint, all: readonly Endpoint[]): Promise<string> {
  const { host, port } = endpoint;
  const address = await addressToBind(endpoint, all);
  const error = await bindError(address, port);
  if (error === null) return address;
  // Another program may have this port for IPv6 only.
  if (host === '0.0.0.0' && (await bindError(host, port)) === null) return host;
  throw new BindError(host, port, error.cause as NodeJS.ErrnoException);
}

export function isOnAllInterfaces(host: string): boolean {
  return host === bothFamilies || host === '0.0.0.0';
}

/** The host for an HTTP server. It differs only for all interfaces, and the server reports a port that is in use. */
export async function widenedHost(endpoint: Endpoint, all: readonly Endpoint[] = []): Promise<string> {
  const { host, port } = endpoint;
  if (javaNetwork().isIpv4Only && isOnAllInterfaces(host)) return '0.0.0.0';
  const mayWiden = host === '0.0.0.0' && !sharesPort(endpoint, all);
  return mayWiden && (await bindError(bothFamilies, port)) === null ? bothFamilies : host;
}

async function bindError(host: string, port: number): Promise<BindError | null> {
  try {
    await probeBind(host, port);
    return null;
  } catch (error) {
    if (error instanceof BindError) return error;
    throw error;
  }
}

/**
 * Keeps other nodes from opening this port until the result is disposed. With SO_REUSEPORT, the kernel would let two
 * nodes that both found it free share it. The lock is an abstract socket, which has the same scope as the port.
 */
export async function lockPort(port: number): Promise<Disposable> {
  const server = createServer((socket) => socket.destroy()).unref();
  const untilMs = performance.now() + lockWaitMs;
  while (process.platform === 'linux' && port !== 0 && performance.now() < untilMs) {
    const error = await new Promise<NodeJS.ErrnoException | null>((resolve) => {
      server.removeAllListeners('listening').once('error', resolve);
      server.listen({ path: `\0millrace-port-${port}` }, () => resolve(null));
    });
    // Without the lock, the probe still finds every node that does not open the port at the same moment.
    if (error?.code !== 'EADDRINUSE') break;
    await sleep(lockRetryMs);
  }
  return { [Symbol.dispose]: () => void server.close() };
}
