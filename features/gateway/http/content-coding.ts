import { gunzipSync } from 'node:zlib';
import { weightsOf } from './accept-header.ts';
import { Reply } from './route.ts';

/** Files are stored gzipped, and are decompressed for callers that do not accept gzip, such as `curl` by default. */
export function inAcceptedCoding(reply: Reply, acceptEncoding: string | null): Reply {
  const { 'Content-Encoding': coding, ...headers } = reply.headers;
  if (coding !== 'gzip' || !(reply.body instanceof Uint8Array)) return reply;
  const varied = {
    ...headers,
    Vary: headers.Vary === undefined ? 'Accept-Encoding' : `${headers.Vary}, Accept-Encoding`,
  };
  return acceptsGzip(acceptEncoding ?? '')
    ? new Reply(reply.status, reply.body, { ...varied, 'Content-Encoding': coding })
    : new Reply(reply.status, gunzipSync(reply.body), varied);
}

function acceptsGzip(header: string): boolean {
  const weights = weightsOf(header);
  return (weights.get('gzip') ?? weights.get('*') ?? 0) > 0;
}
