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

/** All of a thread's request headers share this writer's buffer. */
const heads = new Writer();

/** Encodes the size prefix and header that precede a request body. */
export function requestHead(
  { apiKey, version, correlationId, clientId }: RequestHead,
  bodyBytes: number,
  writer = heads.next(),
): Uint8Array {
  const row = apiRow(apiKey);
  assert(row !== undefined, `there is no api with key ${apiKey}`);
  writer.int32(0);
  const fields = { requestApiKey: apiKey, requestApiVersion: version, correlationId, clientId };
  encodeRequestHeader(writer, fields, row.requestHeaderVersion(version));
  writer.patchInt32(0, writer.sizeBytes - 4 + bodyBytes);
  return writer.toBytes();
}
