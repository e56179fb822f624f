/** Probes an address by running each step of a Kafka client's connection separately. */
import { lookup } from 'node:dns/promises';
import { connect as connectPlain } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import { type Address, addressText } from '#client/addresses.ts';
import { KnownBroker } from '#client/broker.ts';
import type { ConnectionOptions } from '#client/connection.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';
import { probeTls } from '#features/common/probe-tls.ts';

/** The timeout per check, which detects firewalls that drop packets. */
export const probeTimeoutMs = 5000;

const options: ConnectionOptions = {
  clientId: 'millrace-doctor',
  connectTimeoutMs: probeTimeoutMs,
  requestTimeoutMs: probeTimeoutMs,
  maxResponseBytes: 64 * 1024 * 1024,
};

export type ProbeResult =
  | { readonly kind: 'kafka'; readonly broker: KnownBroker }
  | { readonly kind: 'unknown-name'; readonly why: string }
  | { readonly kind: 'refused' | 'silent' | 'unreachable'; readonly why: string }
  /** The server speaks the Kafka protocol, but TLS or authentication failed. */
  | { readonly kind: 'insecure'; readonly why: string }
  /** The server accepts connections, but speaks another protocol. */
  | { readonly kind: 'tls'; readonly certificate: PeerCertificate }
  | { readonly kind: 'http' | 'mute'; readonly why: string };

/** The addresses of a host name; null if it has none. */
export async function resolveName(host: string): Promise<readonly string[] | null> {
  try {
    return (await lookup(host, { all: true })).map(({ address }) => address);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall !== 'getaddrinfo') throw error;
    return null;
  }
}

/** The client's settings for TLS and authentication. */
export type SecuritySettings = Pick<ConnectSettings, 'tls' | 'authenticate'>;

/** Connects as a client would. The caller must close the connection. */
export async function probe(address: Address, { tls, authenticate }: SecuritySettings): Promise<ProbeResult> {
  if ((await resolveName(address.host)) === null) {
    return { kind: 'unknown-name', why: `this machine cannot resolve the name ${address.host}` };
  }
  try {
    const secured = tls && (async () => new TlsClient(await tls()));
    return { kind: 'kafka', broker: await KnownBroker.connect(address, { ...options, tls: secured, authenticate }) };
  } catch (error) {
    if (!(error instanceof NoResponse) && !(error instanceof KafkaError)) throw error;
    if (error instanceof NoResponse && error.reason === 'unreachable') return unreachable(address, error);
    const isRefused = error instanceof KafkaError && authenticate !== undefined;
    if (isRefused || (error instanceof NoResponse && error.reason === 'insecure')) {
      return { kind: 'insecure', why: error.message };
    }
    const certificate = await probeTls(address, probeTimeoutMs);
    if (certificate !== null) return { kind: 'tls', certificate };
    return (await probeHttp(address)) ?? { kind: 'mute', why: error.message };
  }
}

function unreachable(address: Address, error: NoResponse): ProbeResult {
  const { code } = (error.cause ?? {}) as NodeJS.ErrnoException;
  const where = addressText(address);
  if (code === 'ECONNREFUSED') return { kind: 'refused', why: `nothing listens on ${where}` };
  if (code === undefined) return { kind: 'silent', why: `${where} did not respond in ${probeTimeoutMs / 1000} s` };
  return { kind: 'unreachable', why: error.message };
}

function probeHttp(address: Address): Promise<ProbeResult | null> {
  return new Promise((resolve) => {
    const socket = connectPlain({ ...address, timeout: probeTimeoutMs });
    const end = (result: ProbeResult | null): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => socket.write('HEAD / HTTP/1.0\r\n\r\n'));
    socket.once('data', (bytes) => {
      const isHttp = bytes.toString('latin1', 0, 5) === 'HTTP/';
      end(isHttp ? { kind: 'http', why: `${addressText(address)} is a web server` } : null);
    });
    socket.once('error', () => end(null));
    socket.once('timeout', () => end(null));
    socket.once('close', () => end(null));
  });
}
