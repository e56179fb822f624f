/** The client's side of SASL authentication over Kafka's protocol (KIP-152). */
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { encodeSaslAuthenticateRequest } from '../../protocol/generated/sasl-authenticate-request.js';
import { decodeSaslAuthenticateResponse } from '../../protocol/generated/sasl-authenticate-response.js';
import { encodeSaslHandshakeRequest } from '../../protocol/generated/sasl-handshake-request.js';
import { decodeSaslHandshakeResponse } from '../../protocol/generated/sasl-handshake-response.js';
import { Reader } from '../../protocol/reader.ts';
import { Writer } from '../../protocol/writer.ts';
import { type SaslClient, SaslRejection } from './exchange.ts';

/** Sends a request on the connection and resolves to the body of its response. */
export type SendToBroker = (apiKey: number, version: number, body: Uint8Array) => Promise<Uint8Array>;

const handshakeVersion = 1;
/** The newest version that every broker since 2.2 supports. Older ones have version 0, whose sessions never expire. */
const defaultVersion = 1;

/** More messages than any mechanism needs. */
const maxMessages = 10;

/**
 * Authenticates a new connection, or re-authenticates an existing one. Resolves to the length of the session; Infinity:
 * it lasts as long as the connection. Throws SaslRejection, and what `ask` throws.
 */
export async function authenticate(
  ask: SendToBroker,
  client: SaslClient,
  maxVersion = defaultVersion,
): Promise<number> {
  const authenticateVersion = Math.min(maxVersion, defaultVersion);
  await handshake(ask, client.mechanism);
  let message: Uint8Array | null = client.first();
  for (let count = 0; message !== null; count++) {
    if (count === maxMessages) throw new SaslRejection('authentication takes too many messages');
    const writer = new Writer();
    encodeSaslAuthenticateRequest(writer, { authBytes: message }, authenticateVersion);
    const body = await ask(apiKey.SaslAuthenticate, authenticateVersion, writer.toBytes());
    const response = decodeSaslAuthenticateResponse(new Reader(body), authenticateVersion);
    if (response.errorCode !== errorCode.NONE) {
      throw new SaslRejection(response.errorMessage ?? errorMessage(response.errorCode), response.errorCode);
    }
    message = await client.next(response.authBytes);
    if (message === null && response.sessionLifetimeMs > 0n) return Number(response.sessionLifetimeMs);
  }
  return Number.POSITIVE_INFINITY;
}

async function handshake(ask: SendToBroker, mechanism: string): Promise<void> {
  const writer = new Writer();
  encodeSaslHandshakeRequest(writer, { mechanism }, handshakeVersion);
  const body = await ask(apiKey.SaslHandshake, handshakeVersion, writer.toBytes());
  const { errorCode: code, mechanisms } = decodeSaslHandshakeResponse(new Reader(body), handshakeVersion);
  if (code === errorCode.UNSUPPORTED_SASL_MECHANISM) {
    const text = `Client SASL mechanism '${mechanism}' not enabled in the server, enabled mechanisms are [${mechanisms.join(', ')}]`;
    throw new SaslRejection(text, code);
  }
  if (code !== errorCode.NONE) throw new SaslRejection(errorMessage(code), code);
}

/** When to renew a session of this length: late, at a partly random time, so that clients do not all renew together. */
export function renewalMs(sessionMs: number, chance: number): number {
  return sessionMs * (0.85 + chance * 0.1);
}
