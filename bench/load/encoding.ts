import { apiTable } from '#engine/protocol/api-table.ts';
import { encodeRequestHeader } from '#engine/protocol/generated/request-header.js';
import { Writer } from '#engine/protocol/writer.ts';

/** Encodes a request with its size prefix. */
export async function encodeFrame(apiKey: number, version: number, clientId: string, body: object): Promise<Buffer> {
  const row = apiRow(apiKey);
  const codec = await row.loadRequest();
  const writer = new Writer();
  const header = { requestApiKey: apiKey, requestApiVersion: version, correlationId: 1, clientId };
  encodeRequestHeader(writer, header, row.requestHeaderVersion(version));
  codec.encode(writer, body, version);
  return withSizePrefix(writer.toBytes());
}

/** Encodes a response with its size prefix. */
export async function encodeResponse(apiKey: number, version: number, body: object): Promise<Buffer> {
  const row = apiRow(apiKey);
  const codec = await row.loadResponse();
  const writer = new Writer();
  writer.int32(1);
  if (row.responseHeaderVersion(version) > 0) writer.uvarint(0);
  codec.encode(writer, body, version);
  return withSizePrefix(writer.toBytes());
}

function apiRow(apiKey: number) {
  const row = apiTable.find((one) => one.key === apiKey);
  if (row === undefined) throw new Error(`no api ${apiKey}`);
  return row;
}

function withSizePrefix(bytes: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(bytes.length + 4);
  frame.writeUInt32BE(bytes.length, 0);
  frame.set(bytes, 4);
  return frame;
}
