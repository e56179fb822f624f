import { apiKey, apiRow } from '../protocol/api-table.ts';

/** First bytes of HTTP requests; HTTP/2, and so gRPC, begins with `PRI `. */
const httpMethods: ReadonlySet<string> = new Set([
  'GET ',
  'HEAD',
  'POST',
  'PUT ',
  'DELE',
  'OPTI',
  'PATC',
  'CONN',
  'TRAC',
  'PRI ',
]);

/**
 * Guesses the kind of client from the size prefix that it sent to a plaintext listener. Undefined if there is no hint.
 */
export function likelySender(size: number): string | undefined {
  // The record header of TLS: a handshake (0x16) of version 3.x.
  if (size >>> 16 === 0x1603) return 'a client that is set up for TLS';
  const text = String.fromCharCode(size >>> 24, (size >>> 16) & 0xff, (size >>> 8) & 0xff, size & 0xff);
  if (httpMethods.has(text)) return 'an HTTP client, such as a browser or a health check';
  if (text === 'PROX' || text === '\r\n\r\n') return 'a proxy that is set up for the PROXY protocol';
  if (text === 'SSH-') return 'an SSH client';
  return undefined;
}

/** Guesses the kind of client from the header of an unsupported request. Undefined if there is no hint. */
export function likelyClient(key: number, version: number): string | undefined {
  if (key === apiKey.SaslHandshake || key === apiKey.SaslAuthenticate) return 'a client that is set up for SASL';
  const row = apiRow(key);
  if (row === undefined) return 'a much newer client, or not a Kafka client at all';
  if (version < row.schemaMinVersion) return 'a client that is too old for this broker';
  if (version > row.schemaMaxVersion) return 'a client that did not negotiate API versions';
  return undefined;
}
