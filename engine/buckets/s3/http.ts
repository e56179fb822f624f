// Sends one HTTP request with an idle timeout. Redirects are not followed.
import { type Agent, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { type ByteStream, type StopSignal, StoreError, type StoreFailure } from '../../base/object-store.ts';
import { abortedError, checkSignal } from '../stopping.ts';

export interface HttpRequest {
  /** For messages: "Reading s3://…". */
  readonly what: string;
  readonly origin: URL;
  readonly method: string;
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Uint8Array[];
  readonly agent: Agent | undefined;
  /**
   * The request fails if no byte is transferred for this long. Time in which the caller does not read is not counted.
   */
  readonly silenceMs: number;
}

export interface StreamedResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The caller must either start reading the body or call `discard`. */
  readonly body: ByteStream;
  discard(): void;
}

/** A transient failure. */
export class RetriableError extends StoreError {
  /** The delay from the server's Retry-After header. */
  readonly waitMs: number;

  constructor(reason: StoreFailure, message: string, waitMs = 0) {
    super(reason, message);
    this.waitMs = waitMs;
  }
}

function failure(request: HttpRequest, error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  const { code = '', message } = error as NodeJS.ErrnoException;
  const cause = message === 'aborted' ? 'the connection was reset' : message.trim() || code;
  const text = `${request.what} failed at ${request.origin.host}: ${cause}`;
  const isLasting = /CERT|UNABLE_TO_VERIFY|ERR_INVALID_CHAR/.test(code);
  return isLasting ? new StoreError('refused', text) : new RetriableError('unreachable', text);
}

function timeoutError(request: HttpRequest): Error {
  return new Error(`no response for ${request.silenceMs} ms`);
}

export async function send(request: HttpRequest, signal: StopSignal | undefined): Promise<StreamedResponse> {
  checkSignal(signal, request.what);
  const { origin, method, headers, agent } = request;
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  try {
    const options = { method, path: request.target, headers, agent, timeout: request.silenceMs };
    const sent = (origin.protocol === 'https:' ? httpsRequest : httpRequest)(origin, options, resolve);
    const stop = () => sent.destroy(abortedError(request.what));
    signal?.addEventListener('abort', stop);
    sent.on('close', () => signal?.removeEventListener('abort', stop));
    sent.on('error', reject);
    sent.on('timeout', () => sent.destroy(timeoutError(request)));
    for (const piece of request.body) sent.write(piece);
    sent.end();
    const response = await promise;
    sent.setTimeout(0);
    const { statusCode = 0 } = response;
    const body = piecesOf(request, response, signal);
    return { status: statusCode, headers: response.headers, body, discard: () => response.destroy() };
  } catch (error) {
    throw failure(request, error);
  }
}

async function* piecesOf(request: HttpRequest, response: IncomingMessage, signal: StopSignal | undefined): ByteStream {
  let isWaiting = true;
  const timer = setTimeout(() => isWaiting && response.destroy(timeoutError(request)), request.silenceMs).unref();
  try {
    for await (const piece of response) {
      isWaiting = false;
      yield piece;
      checkSignal(signal, request.what);
      isWaiting = true;
      timer.refresh();
    }
  } catch (error) {
    checkSignal(signal, request.what);
    throw failure(request, error);
  } finally {
    clearTimeout(timer);
  }
}
