import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

export interface ReadRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The status, and whichever of these fields the route has. A list in the body is in `records`. */
export interface ProxyResponse {
  readonly status: number;
  readonly error_code?: number;
  readonly message?: string;
  readonly topics?: string[];
  readonly partitions?: Omit<ReadRecord, 'offset'>[];
  readonly offsets?: ReadRecord[];
  readonly records?: ReadRecord[];
}

/** This does not use `fetch`, which cannot send the body of `GET …/offsets`. */
export async function callProxy(method: string, url: string, body?: object): Promise<ProxyResponse> {
  const sent = body === undefined ? '' : JSON.stringify(body);
  const call = request(url, { method, headers: { 'Content-Length': Buffer.byteLength(sent) } });
  const [response] = await once(call.end(sent), 'response');
  const value = JSON.parse((await text(response)) || '{}');
  return { status: response.statusCode, ...(Array.isArray(value) ? { records: value } : value) };
}
