import { gunzipSync } from 'node:zlib';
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
  const weightOf = (coding: string): number | undefined => {
    for (const each of header.toLowerCase().split(',')) {
      const [name, ...parameters] = each.split(';').map((part) => part.trim());
      const weight = parameters.find((part) => part.startsWith('q='));
      if (name === coding) return weight === undefined ? 1 : Number(weight.slice(2));
    }
    return undefined;
  };
  return (weightOf('gzip') ?? weightOf('*') ?? 0) > 0;
}
