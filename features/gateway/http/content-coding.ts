import { gunzipSync } from 'node:zlib';
import Negotiator from 'negotiator';
import { Reply } from './route.ts';

/** Files are stored gzipped, and are decompressed for callers that do not accept gzip, such as `curl` by default. */
export function inAcceptedCoding(reply: Reply, acceptEncoding: string | null): Reply {
  const { 'Content-Encoding': coding, ...headers } = reply.headers;
  if (coding !== 'gzip' || !(reply.body instanceof Uint8Array)) return reply;
  const varied = {
    ...headers,
    Vary: headers.Vary === undefined ? 'Accept-Encoding' : `${headers.Vary}, Accept-Encoding`,
  };
  const negotiator = new Negotiator({ headers: { 'accept-encoding': acceptEncoding ?? '' } });
  return negotiator.encoding(['gzip']) !== undefined
    ? new Reply(reply.status, reply.body, { ...varied, 'Content-Encoding': coding })
    : new Reply(reply.status, gunzipSync(reply.body), varied);
}
