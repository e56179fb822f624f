/** Request frames in wire format: size, header and body. */
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { encodeFetchRequest, type FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { encodeProduceRequest, type ProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { encodeRequestHeader } from '#engine/protocol/generated/request-header.js';
import type { Init } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';

export function requestFrame(
  key: number,
  version: number,
  body: (writer: Writer) => void,
  { correlationId = 1, clientId = 'test' } = {},
): Uint8Array {
  const writer = new Writer();
  writer.int32(0);
  const header = { requestApiKey: key, requestApiVersion: version, correlationId, clientId };
  encodeRequestHeader(writer, header, apiRow(key)!.requestHeaderVersion(version));
  body(writer);
  writer.patchInt32(0, writer.sizeBytes - 4);
  return writer.toBytes().slice();
}

export function produceFrame(request: Init<ProduceRequest>, version: number, correlationId = 1): Uint8Array {
  const body = (writer: Writer): void => encodeProduceRequest(writer, request, version);
  return requestFrame(apiKey.Produce, version, body, { correlationId });
}

export function fetchFrame(request: Init<FetchRequest>, version: number, correlationId = 1): Uint8Array {
  const body = (writer: Writer): void => encodeFetchRequest(writer, request, version);
  return requestFrame(apiKey.Fetch, version, body, { correlationId });
}
