/** The APIs that a listener advertises, with their codecs. */
import { type ApiRow, apiRow } from '#engine/protocol/api-table.ts';
import type { ApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { carrierOf } from '#engine/protocol/private-api-keys.ts';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageCodec, UnknownTaggedField } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { readSchema } from '#tools/generate/output.ts';
import type { Message } from '#tools/generate/schema.ts';
import { normal } from '../../golden/generated-codec.ts';
import { FuzzFailure, hex } from './target.ts';

export interface ServedApi {
  readonly row: ApiRow;
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly requestSchema: Message;
  readonly request: MessageCodec;
  readonly response: MessageCodec;
}

const { messages } = readSchema();

export async function servedApis({ apiKeys }: ApiVersionsResponse): Promise<Map<number, ServedApi>> {
  const served = new Map<number, ServedApi>();
  for (const { apiKey, minVersion, maxVersion } of apiKeys) {
    const row = apiRow(apiKey)!;
    const [request, response] = await Promise.all([row.loadRequest(), row.loadResponse()]);
    const requestSchema = messages.find(({ kind, key }) => kind === 'request' && key === carrierOf(apiKey))!;
    served.set(apiKey, { row, minVersion, maxVersion, requestSchema, request, response });
  }
  return served;
}

export function encodeBody(codec: MessageCodec, message: object, version: number): Uint8Array {
  const writer = new Writer();
  codec.encode(writer, message, version);
  return writer.toBytes();
}

/** Builds a frame without its size prefix. */
export function requestOf(row: ApiRow, version: number, correlationId: number, body: Uint8Array): Buffer {
  const clientId = Buffer.from('fuzz');
  const head = Buffer.alloc(10 + clientId.length + (row.requestHeaderVersion(version) >= 2 ? 1 : 0));
  head.writeInt16BE(row.key, 0);
  head.writeInt16BE(version, 2);
  head.writeInt32BE(correlationId, 4);
  head.writeInt16BE(clientId.length, 8);
  head.set(clientId, 10);
  return Buffer.concat([head, body]);
}

/** Adds the size prefix to a frame. */
export function withSize(frame: Uint8Array, size: number = frame.length): Buffer {
  const sized = Buffer.alloc(4 + frame.length);
  sized.writeInt32BE(size, 0);
  sized.set(frame, 4);
  return sized;
}

/** The source of bytes: Millrace's encoder (`made`), a node that may echo its input (`response`), or anything else. */
export type Origin = 'made' | 'response' | 'foreign';

export interface DecodedMessage {
  readonly message: object;
  /**
   * Whether the message can be re-encoded. Invalid UTF-8 may outgrow its field, tags may be out of order, and a
   * malformed lenient extension is decoded as null.
   */
  readonly canBeWritten: boolean;
}

/**
 * Decodes `bytes` and checks that they round-trip. Non-canonical input (overlong varints, tagged defaults, invalid
 * UTF-8) only has to re-encode to an equivalent message. Returns undefined if decoding fails, which is only allowed for
 * foreign bytes.
 */
export function readAndCompare(
  codec: MessageCodec,
  bytes: Uint8Array,
  version: number,
  origin: Origin,
): DecodedMessage | undefined {
  const reader = new Reader(bytes);
  let message: object;
  try {
    message = codec.decode(reader, version);
  } catch (error) {
    if (error instanceof ProtocolError && origin === 'foreign') return undefined;
    throw new FuzzFailure(`decoding ${hex(bytes)} in version ${version}`, { cause: error });
  }
  let again: Uint8Array;
  try {
    again = encodeBody(codec, message, version);
  } catch (error) {
    if (isUnwritable(error, origin)) return { message, canBeWritten: false };
    throw new FuzzFailure(`encoding what ${hex(bytes)} means in version ${version}`, { cause: error });
  }
  if (Buffer.compare(again, bytes.subarray(0, reader.position)) === 0) return { message, canBeWritten: true };
  if (origin === 'made') throw new FuzzFailure(`other bytes: ${hex(bytes)} became ${hex(again)} in version ${version}`);
  const meant = JSON.stringify(normal(message), asText);
  if (JSON.stringify(normal(codec.decode(new Reader(again), version)), asText) !== meant) {
    throw new FuzzFailure(`another meaning: ${hex(bytes)} became ${hex(again)} in version ${version}`);
  }
  return { message, canBeWritten: true };
}

function isUnwritable(error: unknown, origin: Origin): boolean {
  if (!(error instanceof ProtocolError) || origin === 'made') return false;
  if (error.reason === 'bad-tag' || error.reason === 'bad-length') return true;
  // A node must never write a malformed extension itself.
  return origin === 'foreign' && /^the extension \w+ is null$/.test(error.message);
}

function asText(name: string, value: unknown): unknown {
  // The encoder sorts the tagged fields of a struct that has extensions.
  if (name === 'unknownTaggedFields') return (value as UnknownTaggedField[]).toSorted((a, b) => a.tag - b.tag);
  return typeof value === 'bigint' ? `${value}n` : value;
}
