/** Clients that authenticate over TLS, and clients that never finish their handshake. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientConnection, type ConnectionOptions } from '#client/connection.ts';
import type { TlsClient } from '#engine/io/net/tls-client.ts';
import type { SaslClients } from '#engine/security/sasl/sasl-clients.ts';

const lookEveryMs = 2;

/** Calls `begin` at the given rate, with at most `max` calls in flight. Returns the number of calls. */
async function atRate(perSecond: number, seconds: number, max: number, begin: () => Promise<void>): Promise<number> {
  const startedAt = performance.now();
  let [begun, running] = [0, 0];
  let failure: unknown;
  for (let at = 0; at < seconds; at = (performance.now() - startedAt) / 1000) {
    for (; begun < at * perSecond && running < max; begun += 1) {
      running += 1;
      begin()
        .catch((error) => {
          failure = error;
        })
        .finally(() => {
          running -= 1;
        });
    }
    await sleep(lookEveryMs);
  }
  while (running > 0) await sleep(lookEveryMs);
  if (failure !== undefined) throw failure;
  return begun;
}

/** Returns the achieved rate of authentications per second. */
export async function authenticateAtRate(
  port: number,
  tls: TlsClient,
  login: SaslClients,
  perSecond: number,
  seconds: number,
) {
  const options: ConnectionOptions = {
    clientId: 'bench',
    connectTimeoutMs: 30_000,
    requestTimeoutMs: 30_000,
    maxResponseBytes: 1024 * 1024,
    tls: async () => tls,
  };
  const begun = await atRate(perSecond, seconds, 100, async () => {
    await using connection = await ClientConnection.open({ host: 'localhost', port }, options);
    await connection.authenticate(login);
  });
  return begun / seconds;
}

/** No data, a partial ClientHello, an incomplete TLS record, a record of an unknown type, and HTTP. */
const beginnings = [
  Buffer.alloc(0),
  Buffer.from('160301020001000201fc0303', 'hex'),
  Buffer.from('1603014000ffffffff', 'hex'),
  Buffer.alloc(20_000, 0x16),
  Buffer.from('GET / HTTP/1.1\r\n\r\n'),
];
const timeoutMs = 700;

/** Returns the achieved rate of connections per second. */
export async function openStalledConnections(port: number, perSecond: number, seconds: number): Promise<number> {
  let next = 0;
  const begun = await atRate(perSecond, seconds, 4000, async () => {
    const beginning = beginnings[next++ % beginnings.length]!;
    const socket = connect({ host: '127.0.0.1', port });
    const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
    // The broker is expected to close the connection, and may do so at any time.
    socket.on('error', () => socket.destroy());
    socket.once('connect', () => socket.write(beginning));
    const timer = setTimeout(() => socket.destroy(), timeoutMs);
    await closed;
    clearTimeout(timer);
  });
  return begun / seconds;
}
