import { apiKey } from '../../protocol/generated/api-rows.js';
import { encodeFetchRequest } from '../../protocol/generated/fetch-request.js';
import { decodeFetchResponse } from '../../protocol/generated/fetch-response.js';
import { encodeListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import type { PeerCalls } from '../../replica/comparing/peer-logs.ts';
import type { BrokerCalls } from '../broker-calls.ts';

/** This version of Fetch identifies topics by ID. */
const fetchCodecs = {
  apiKey: apiKey.Fetch,
  lowestVersion: 13,
  highestVersion: 13,
  encode: encodeFetchRequest,
  decode: decodeFetchResponse,
};

const listOffsetsCodecs = {
  apiKey: apiKey.ListOffsets,
  lowestVersion: 4,
  highestVersion: 8,
  encode: encodeListOffsetsRequest,
  decode: decodeListOffsetsResponse,
};

/** The requests with which a replica reads the logs of the others. */
export function peerCalls(calls: BrokerCalls): PeerCalls {
  return {
    fetch: (node, request, done) => calls.call(node, fetchCodecs, request, done),
    listOffsets: (node, request, done) => calls.call(node, listOffsetsCodecs, request, done),
  };
}
