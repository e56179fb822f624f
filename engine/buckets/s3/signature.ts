// AWS Signature Version 4.
import { createHash, createHmac } from 'node:crypto';

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
}

export interface UnsignedRequest {
  readonly method: string;
  /** Encoded by `encodePath` and `encodeQuery`. */
  readonly path: string;
  readonly query: string;
  /** Names in lower case, with `host`. All are signed. */
  readonly headers: Readonly<Record<string, string>>;
  /** SHA-256 in hex. The server rejects a body that does not match. */
  readonly bodyHash: string;
}

function encode(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
}

export function encodePath(path: string): string {
  return path.split('/').map(encode).join('/');
}

export function encodeQuery(query: Readonly<Record<string, string>>): string {
  const names = Object.keys(query).sort();
  return names.map((name) => `${encode(name)}=${encode(query[name])}`).join('&');
}

export function digest(kind: 'sha256' | 'md5', pieces: readonly (Uint8Array | string)[]): Buffer {
  const hash = createHash(kind);
  for (const piece of pieces) hash.update(piece);
  return hash.digest();
}

/** Returns the request's headers with the signature headers added. */
export function sign(
  request: UnsignedRequest,
  credentials: AwsCredentials,
  region: string,
  now: Date,
): Record<string, string> {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  const headers: Record<string, string> = {
    ...request.headers,
    'x-amz-content-sha256': request.bodyHash,
    'x-amz-date': time,
  };
  if (credentials.sessionToken !== undefined) headers['x-amz-security-token'] = credentials.sessionToken;
  const names = Object.keys(headers).sort();
  const lines = names.map((name) => `${name}:${headers[name].trim().replace(/ +/g, ' ')}`);
  const canonical = [request.method, request.path, request.query, ...lines, '', names.join(';'), request.bodyHash];
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request'];
  const text = ['AWS4-HMAC-SHA256', time, scope.join('/'), digest('sha256', [canonical.join('\n')]).toString('hex')];
  let key = Buffer.from(`AWS4${credentials.secretAccessKey}`);
  for (const step of [...scope, text.join('\n')]) key = createHmac('sha256', key).update(step).digest();
  const credential = `Credential=${credentials.accessKeyId}/${scope.join('/')}`;
  headers.authorization = `AWS4-HMAC-SHA256 ${credential},SignedHeaders=${names.join(';')},Signature=${key.toString('hex')}`;
  return headers;
}
