import { assert } from '../base/assert.ts';
import { apiRow } from './api-table.ts';
import { encodeRequestHeader } from './generated/request-header.js';
import { Writer } from './writer.ts';

export interface RequestHead {
  readonly apiKey: number;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

/** What precedes the body of a request on the wire: the size of both, and the header. */
export function requestHead({ apiKey, version, correlationId, clientId }: RequestHead, bodyBytes: number): Uint8Array {
  const row = apiRow(apiKey);
  assert(row !== undefined, `there is no api with key ${apiKey}`);
  const writer = new Writer();
  writer.int32(0);
  const fields = { requestApiKey: apiKey, requestApiVersion: version, correlationId, clientId };
  encodeRequestHeader(writer, fields, row.requestHeaderVersion(version));
  const bytes = writer.toBytes();
  new DataView(bytes.buffer, bytes.byteOffset).setInt32(0, bytes.length - 4 + bodyBytes);
  return bytes;
}
