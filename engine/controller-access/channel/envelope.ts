import { addressBytes } from '../../base/host-address.ts';
import { apiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  decodeDefaultPrincipalData,
  encodeDefaultPrincipalData,
} from '../../protocol/generated/default-principal-data.js';
import { encodeEnvelopeRequest } from '../../protocol/generated/envelope-request.js';
import { decodeEnvelopeResponse } from '../../protocol/generated/envelope-response.js';
import { encodeRequestHeader } from '../../protocol/generated/request-header.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import { Reader } from '../../protocol/reader.ts';
import { isWritable } from '../../protocol/utf8.ts';
import { Writer } from '../../protocol/writer.ts';
import type { Identity } from '../../security/identity.ts';
import type { Principal } from '../../security/principal.ts';

export const envelopeVersion = 0;

/** A client's request that a broker forwards (KIP-590). */
export interface ForwardedRequest {
  readonly apiKey: number;
  readonly version: number;
  readonly clientId: string | null;
  readonly identity: Pick<Identity, 'principal' | 'host'>;
  readonly body: Uint8Array;
}

/** Each Envelope holds one request, and the connection keeps responses in order, so the number need not be unique. */
const correlationId = 0;
const principalVersion = 0;
const loopback = Uint8Array.of(127, 0, 0, 1);

/** The body of an Envelope around a request. */
export function wrapInEnvelope({ apiKey, version, clientId, identity, body }: ForwardedRequest): Uint8Array {
  const inner = new Writer();
  const told = clientId !== null && isWritable(clientId) ? clientId : null;
  const header = { requestApiKey: apiKey, requestApiVersion: version, correlationId, clientId: told };
  encodeRequestHeader(inner, header, apiRow(apiKey)!.requestHeaderVersion(version));
  inner.raw(body);
  const envelope = {
    requestData: inner.toBytes(),
    requestPrincipal: principalBytes(identity.principal),
    clientHostAddress: addressBytes(identity.host) ?? loopback,
  };
  const writer = new Writer();
  encodeEnvelopeRequest(writer, envelope, envelopeVersion);
  return writer.toBytes();
}

export interface UnwrappedEnvelope {
  readonly errorCode: number;
  /** The response's body without header, if the code is 0. */
  readonly body: Uint8Array | null;
}

/** Unwraps an Envelope response. A malformed response would be useless to the client too. */
export function unwrapEnvelopeResponse(bytes: Uint8Array, apiKey: number, version: number): UnwrappedEnvelope {
  try {
    const response = decodeEnvelopeResponse(new Reader(bytes), envelopeVersion);
    if (response.errorCode !== errorCode.NONE || response.responseData === null) {
      return { errorCode: response.errorCode || errorCode.UNKNOWN_SERVER_ERROR, body: null };
    }
    const reader = new Reader(response.responseData);
    const responseCorrelationId = reader.int32();
    if (apiRow(apiKey)!.responseHeaderVersion(version) === 1) reader.skipTags();
    if (responseCorrelationId !== correlationId) return { errorCode: errorCode.UNKNOWN_SERVER_ERROR, body: null };
    return { errorCode: errorCode.NONE, body: response.responseData.slice(reader.position) };
  } catch (error) {
    if (error instanceof ProtocolError) return { errorCode: errorCode.UNKNOWN_SERVER_ERROR, body: null };
    throw error;
  }
}

/** Encodes a principal as Kafka's default builder does: a version, then the message. */
function principalBytes({ type, name, fromToken }: Principal): Uint8Array {
  const writer = new Writer();
  writer.int16(principalVersion);
  encodeDefaultPrincipalData(writer, { type, name, tokenAuthenticated: fromToken }, principalVersion);
  return writer.toBytes();
}

/** Null: this node cannot read the principal. */
export function principalFrom(bytes: Uint8Array): Principal | null {
  return nullIfMalformed(() => {
    const reader = new Reader(bytes);
    if (reader.int16() !== principalVersion) return null;
    const { type, name, tokenAuthenticated } = decodeDefaultPrincipalData(reader, principalVersion);
    return { type, name, fromToken: tokenAuthenticated };
  });
}
