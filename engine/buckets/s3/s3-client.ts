// Sends signed requests to one bucket, classifies their errors and retries them.

import { createHash } from 'node:crypto';
import type { Agent, IncomingHttpHeaders } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { isIP } from 'node:net';
import { Sha256 } from '@smithy/core/checksum';
import { buildQueryString, escapeUriPath } from '@smithy/core/protocols';
import { SignatureV4 } from '@smithy/signature-v4';
import { Backoff } from '../../base/backoff.ts';
import { readAll, type StopSignal, StoreError, type StoreFailure } from '../../base/object-store.ts';
import { sizeOf } from '../pieces.ts';
import { pause, untilStopped } from '../stopping.ts';
import type { CredentialSource } from './credentials.ts';
import { RetriableError, type StreamedResponse, send } from './http.ts';
import { LargeBufferAgent } from './large-buffer-agent.ts';
import { rootOf, textOf } from './xml.ts';

export interface S3Options {
  readonly bucket: string;
  readonly region: string;
  readonly endpoint: URL;
  /** Whether the bucket name is in the path instead of the host name. */
  readonly isPathStyle: boolean;
  readonly credentials: CredentialSource;
  readonly checksCertificate: boolean;
  readonly sendsMd5: boolean;
  readonly storageClass: string | null;
  /** Writes ask for SSE-KMS with this key. */
  readonly kmsKeyId: string | null;
  readonly partBytes: number;
  readonly silenceMs: number;
  /** The retry window, measured from a request's first attempt. */
  readonly retryForMs: number;
}

export interface S3Request {
  readonly what: string;
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  /** Empty for the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[];
  /** Statuses above 299 that the caller handles. */
  readonly expects?: readonly number[];
  /** The server may take a long time to respond. */
  readonly isSlow?: boolean;
}

export interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Throttled attempts do not count, because S3 keeps throttling until it has scaled. */
const tryCount = 6;
/** S3 refuses a signature whose time is 15 minutes off. */
const maxSkewMs = 5 * 60_000;
const firstWaitMs = 50;
const maxWaitMs = 5000;
/** Enough for a page of 1,000 fully escaped keys of the maximum length. */
const maxResponseBytes = 8 << 20;
const slowFactor = 10;
/** Below the 20 s after which S3 closes an idle connection. */
const idleMs = 10_000;

function reasonOf(status: number, code: string): { reason: StoreFailure; passes: boolean } {
  if (status === 507 || /Quota.*Exceeded|StorageFull|InsufficientStorage/.test(code)) {
    return { reason: 'full', passes: false };
  }
  if (status === 429 || status === 503 || /^SlowDown/.test(code)) return { reason: 'throttled', passes: true };
  if (code === 'NoSuchKey' || code === 'NoSuchUpload') return { reason: 'missing', passes: false };
  if (/Digest|SHA256Mismatch|IncompleteBody/.test(code)) return { reason: 'damaged', passes: true };
  if (code === 'ExpiredToken') return { reason: 'forbidden', passes: true };
  if (status === 412) return { reason: 'damaged', passes: false };
  if (status === 401 || status === 403 || /Token/.test(code)) return { reason: 'forbidden', passes: false };
  const passes = (status >= 500 && status !== 501) || status === 200 || status === 408;
  if (passes || code === 'RequestTimeout' || code === 'OperationAborted')
    return { reason: 'unreachable', passes: true };
  return { reason: 'refused', passes: false };
}

function digest(kind: 'sha256' | 'md5', pieces: readonly Uint8Array[], encoding: 'hex' | 'base64'): string {
  return pieces.reduce((hash, piece) => hash.update(piece), createHash(kind)).digest(encoding);
}

function parseErrorResponse(what: string, { status, headers, text }: S3Response): StoreError {
  const xml = rootOf(text, 'Error');
  const code = textOf(xml, 'Code');
  const region = headers['x-amz-bucket-region'] ?? textOf(xml, 'Region');
  const isElsewhere = (status === 301 || status === 307 || code === 'AuthorizationHeaderMalformed') && region !== '';
  const said = [`${status} ${code}`.trim(), textOf(xml, 'Message'), isElsewhere ? `its region is ${region}` : ''];
  const cause = said.filter((part) => part !== '').join(': ');
  const message = `${what} failed: ${cause.replace(/\p{Cc}+/gu, ' ').slice(0, 400)}`;
  const { reason, passes } = reasonOf(status, code);
  if (!passes) return new StoreError(reason, message);
  return new RetriableError(reason, message, Number(headers['retry-after']) * 1000 || 0);
}

/** Tracks the attempts of one request. */
export class Retries {
  private readonly retryForMs: number;
  private readonly backoff = new Backoff(firstWaitMs, maxWaitMs);
  private startMs = performance.now();

  constructor(retryForMs: number) {
    this.retryForMs = retryForMs;
  }

  /** Bytes have arrived, so the retry count starts again. */
  reset(): void {
    this.backoff.reset();
    this.startMs = performance.now();
  }

  /** Backs off before the next attempt, or rethrows the error. */
  async failed(error: unknown, what: string, signal: StopSignal | undefined): Promise<void> {
    if (!(error instanceof RetriableError)) throw error;
    const ownMs = this.backoff.nextMs() * (1 + Math.random());
    const waitMs = Math.min(Math.max(ownMs, error.waitMs), maxWaitMs);
    const isLast = this.backoff.count >= tryCount && error.reason !== 'throttled';
    if (isLast || performance.now() + waitMs > this.startMs + this.retryForMs) {
      throw new StoreError(error.reason, `${error.message} (try ${this.backoff.count})`);
    }
    await pause(waitMs, signal, what);
  }
}

export class S3Client {
  readonly options: S3Options;
  private readonly agent: Agent;
  private readonly origin: URL;
  private readonly rootPath: string;
  /** MD5 costs CPU time, so it is sent only once the bucket has asked for it. */
  private sendsMd5: boolean;
  /** How far the server's clock is ahead. */
  private skewMs = 0;
  private hasExpiredToken = false;

  /** `agent` replaces the pool of connections. */
  constructor(options: S3Options, agent?: Agent) {
    this.options = options;
    this.sendsMd5 = options.sendsMd5;
    const { endpoint, bucket } = options;
    const pool = { keepAlive: true, maxFreeSockets: 32, timeout: idleMs };
    const tls = options.checksCertificate ? pool : { ...pool, rejectUnauthorized: false };
    this.agent = agent ?? (endpoint.protocol === 'https:' ? new TlsAgent(tls) : new LargeBufferAgent(pool));
    const isInPath = options.isPathStyle || isIP(endpoint.hostname.replace(/[[\]]/g, '')) !== 0;
    this.origin = new URL(isInPath ? endpoint.origin : `${endpoint.protocol}//${bucket}.${endpoint.host}`);
    this.rootPath = endpoint.pathname.replace(/\/$/, '') + (isInPath ? `/${bucket}` : '');
  }

  /** Sends a request, with retries. */
  async call(request: S3Request, signal: StopSignal | undefined): Promise<S3Response> {
    for (const tries = new Retries(this.options.retryForMs); ; ) {
      try {
        const response = await this.read(request, await this.open(request, signal));
        // CopyObject and CompleteMultipartUpload send their status first, so a 200 response may contain an error.
        if (response.status === 200 && request.isSlow && /<Error[ >]/.test(response.text))
          throw parseErrorResponse(request.what, response);
        return response;
      } catch (error) {
        await tries.failed(error, request.what, signal);
      }
    }
  }

  /** One attempt, up to the headers of a successful response. */
  async open(request: S3Request, signal: StopSignal | undefined): Promise<StreamedResponse> {
    const { what, method, body = [] } = request;
    const { origin, agent, options } = this;
    const loading = options.credentials(this.hasExpiredToken);
    this.hasExpiredToken = false;
    const credentials = await untilStopped(loading, signal, what);
    const path = request.key === '' ? this.rootPath || '/' : `${this.rootPath}/${escapeUriPath(request.key)}`;
    const query = { ...request.query };
    const own: Record<string, string> = { ...request.headers, host: origin.host };
    if (this.sendsMd5 && request.body !== undefined) own['content-md5'] = digest('md5', body, 'base64');
    // The server rejects a body that does not match this hash.
    own['x-amz-content-sha256'] = digest('sha256', body, 'hex');
    const signedAt = new Date(Date.now() + this.skewMs);
    // Unlike other services, S3 signs the path as it is sent.
    const signer = new SignatureV4({
      service: 's3',
      region: options.region,
      credentials,
      sha256: Sha256,
      uriEscapePath: false,
    });
    const { protocol, hostname } = origin;
    const { headers } = await signer.sign(
      { method, protocol, hostname, path, query, headers: own },
      { signingDate: signedAt },
    );
    if (method === 'PUT' || method === 'POST') headers['content-length'] = String(sizeOf(body));
    const target = request.query === undefined ? path : `${path}?${buildQueryString(query)}`;
    const silenceMs = options.silenceMs * (request.isSlow ? slowFactor : 1);
    const response = await send({ what, origin, method, target, headers, body, agent, silenceMs }, signal);
    if (response.status < 300 || request.expects?.includes(response.status)) return response;
    const rejection = await this.read(request, response);
    const error = parseErrorResponse(what, rejection);
    // The response to HEAD has no body that would name the cause.
    const mayHaveExpired = method === 'HEAD' && rejection.status === 400 && credentials.sessionToken !== undefined;
    if (mayHaveExpired) {
      const { sessionToken } = await untilStopped(options.credentials(true), signal, what);
      if (sessionToken !== credentials.sessionToken) throw new RetriableError('forbidden', error.message);
    }
    const isAdapted = this.adaptTo(rejection, signedAt.getTime(), 'content-md5' in own || request.body === undefined);
    throw isAdapted ? new RetriableError(error.reason, error.message) : error;
  }

  /** Adjusts the client to the server's rejection. Returns true if the next attempt will differ. */
  private adaptTo({ status, headers, text }: S3Response, signedMs: number, hasMd5: boolean): boolean {
    if (textOf(rootOf(text, 'Error'), 'Code') === 'ExpiredToken') this.hasExpiredToken = true;
    // The response to HEAD has no body that would name the cause.
    const serverMs = Date.parse(headers.date ?? '');
    const isSkewed = status === 403 && Math.abs(serverMs - signedMs) > maxSkewMs;
    if (isSkewed) this.skewMs = serverMs - Date.now();
    const needsMd5 = status === 400 && !hasMd5 && /content-?md5/i.test(text);
    if (needsMd5) this.sendsMd5 = true;
    return isSkewed || needsMd5;
  }

  close(): void {
    for (const sockets of Object.values(this.agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy();
  }

  private async read(request: S3Request, { status, headers, body }: StreamedResponse): Promise<S3Response> {
    const bytes = await readAll(body, maxResponseBytes, `${request.what} failed: the response`);
    return { status, headers, text: new TextDecoder().decode(bytes) };
  }
}
