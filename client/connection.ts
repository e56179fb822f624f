import { connect, type Socket } from 'node:net';
import { Fifo } from '#engine/base/fifo.ts';
import { outboundOptions } from '#engine/io/net/host-lookup.ts';
import type { TlsClient } from '#engine/io/net/tls-client.ts';
import { apiRow } from '#engine/protocol/api-table.ts';
import { FrameAssembler } from '#engine/protocol/frame-assembler.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { requestHead } from '#engine/protocol/request-head.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { authenticate, renewalMs, type SendToBroker } from '#engine/security/sasl/authenticate.ts';
import { SaslRejection } from '#engine/security/sasl/exchange.ts';
import type { SaslClients } from '#engine/security/sasl/sasl-clients.ts';
import { type Address, addressText } from './addresses.ts';
import { type ApiCodecs, type ApiKey, apiName, codecsOf, type RequestOf, type ResponseOf } from './api.ts';
import { KafkaError, NoResponse } from './errors.ts';
import { clearTimeout, setTimeout } from './timers.ts';

export interface ConnectionOptions {
  readonly clientId: string;
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** A larger response closes the connection. */
  readonly maxResponseBytes: number;
  /** Absent: the connection is not encrypted. */
  readonly tls?: (() => Promise<TlsClient>) | undefined;
  /** Absent if the listener does not use SASL. */
  readonly authenticate?: SaslClients | undefined;
  /** See `ConnectSettings`. */
  readonly forwardedAddress?: Uint8Array;
  /** Responses share one buffer, so each is only valid until the next request. This saves a copy and an allocation. */
  readonly reusesMemory?: boolean;
  /** Closes the connection, even while it is being established. */
  readonly signal?: AbortSignal;
}

/** An encoded request body. Parts are written without copying, so they must not change until they are sent. */
export type RequestBody = Uint8Array | readonly Uint8Array[];

/** With `reusesMemory`, all connections of a thread read into this buffer, except in the middle of a long response. */
const sharedReadBuffer = new Uint8Array(64 * 1024);

/**
 * Brokers close idle connections after ten minutes. The client closes them earlier, so that no request races with that.
 */
const idleMs = 540_000;
/** Longer sessions outlast their connections, so they need no renewal. */
const longestTimerMs = 2 ** 31 - 1;

interface InFlightRequest {
  readonly correlationId: number;
  readonly apiKey: number;
  readonly version: number;
  readonly timer: NodeJS.Timeout;
  resolve(body: Uint8Array): void;
  reject(error: NoResponse): void;
}

/**
 * A connection to a broker. Requests can be pipelined, and responses arrive in request order. A request timeout closes
 * the connection and fails all later requests.
 */
export class ClientConnection implements AsyncDisposable {
  /** `host:port` of the broker. */
  readonly peer: string;
  /** Resolves when the connection closes for any reason. */
  readonly closed: Promise<void>;
  private readonly host: string;
  private readonly socket: Socket;
  private readonly options: ConnectionOptions;
  private readonly inFlight = new Fifo<InFlightRequest>();
  private readonly frames: FrameAssembler;
  private correlationId = 0;
  private closeError: NoResponse | null = null;
  /** Set during re-authentication, which other requests wait for. */
  private reauthentication: Promise<void> | null = null;
  private reauthenticationTimer: NodeJS.Timeout | undefined;
  private drain: Promise<void> | null = null;

  /** Wraps a socket that is already connected to `address`. */
  constructor(socket: Socket, address: Address, options: ConnectionOptions) {
    this.host = address.host;
    this.socket = socket;
    this.options = options;
    this.peer = addressText(address);
    const keptBytes = options.reusesMemory === true ? options.maxResponseBytes : 0;
    // Copy the frame if more responses are pending, because the next could overwrite it before the caller reads it.
    const own = (frame: Uint8Array) => (keptBytes > 0 && this.inFlight.length > 1 ? frame.slice() : frame);
    this.frames = new FrameAssembler(options.maxResponseBytes, (frame) => this.onFrame(own(frame)), { keptBytes });
    socket.on('data', (bytes) => this.onData(bytes));
    socket.setTimeout(idleMs, () => {
      if (this.inFlight.length === 0) this.fail('disconnected', 'the connection was closed after being idle');
    });
    socket.on('error', (error) => this.fail('disconnected', `the connection failed: ${error.message}`, error));
    this.closed = new Promise((resolve) => {
      socket.once('close', () => {
        this.fail('disconnected', 'closed the connection');
        resolve();
      });
    });
  }

  /** Throws NoResponse (`unreachable`, `insecure`), or an error about this client's own certificates. */
  static async open(address: Address, options: ConnectionOptions): Promise<ClientConnection> {
    const tls = await options.tls?.();
    return new Promise((resolve, reject) => {
      let connection: ClientConnection | undefined;
      const onread = {
        buffer: () => connection?.frames.receiveBuffer(sharedReadBuffer.length) ?? sharedReadBuffer,
        callback: (length: number, buffer: Uint8Array): boolean => {
          if (buffer === sharedReadBuffer) connection!.onData(buffer.subarray(0, length));
          else connection!.frames.landed(length);
          return true;
        },
      };
      const plain = { ...address, noDelay: true, keepAlive: true, ...(options.reusesMemory === true && { onread }) };
      const socket = tls?.connect(address.host, address.port) ?? connect({ ...outboundOptions, ...plain });
      const fail = (error: NoResponse): void => {
        clearTimeout(timer);
        socket.destroy();
        reject(error);
      };
      const refused = (error: NodeJS.ErrnoException): void => fail(connectError(address, error));
      const late = (): void => {
        const why = `${addressText(address)} cannot be reached: no response in ${options.connectTimeoutMs} ms`;
        fail(new NoResponse('unreachable', why));
      };
      const timer = setTimeout(late, options.connectTimeoutMs);
      socket.once('error', refused);
      const abort = (): void => {
        if (connection === undefined) fail(new NoResponse('closed', 'the client was closed'));
        else void connection.close();
      };
      if (options.signal?.aborted) abort();
      options.signal?.addEventListener('abort', abort);
      socket.once(tls === undefined ? 'connect' : 'secureConnect', () => {
        clearTimeout(timer);
        socket.off('error', refused);
        connection = new ClientConnection(socket, address, options);
        resolve(connection);
      });
    });
  }

  get isClosed(): boolean {
    return this.closeError !== null;
  }

  /**
   * Authenticates with SASL, and re-authenticates before the session expires. `maxVersion` is the broker's highest
   * SaslAuthenticate version. Throws KafkaError or NoResponse.
   */
  async authenticate(clients: SaslClients, maxVersion?: number): Promise<void> {
    const { requestTimeoutMs } = this.options;
    const ask: SendToBroker = (apiKey, version, body) => this.exchangeNow(apiKey, version, body, requestTimeoutMs);
    try {
      const sessionMs = await authenticate(ask, await clients(this.host), maxVersion);
      const renewAfterMs = renewalMs(sessionMs, Math.random());
      if (renewAfterMs > longestTimerMs || this.closeError !== null) return;
      this.reauthenticationTimer = setTimeout(() => this.reauthenticate(clients), renewAfterMs).unref();
    } catch (error) {
      if (error instanceof SaslRejection) throw new KafkaError(error.errorCode, `${this.peer}, SASL`, error.message);
      throw error;
    }
  }

  private reauthenticate(clients: SaslClients): void {
    this.reauthentication = this.authenticate(clients).then(
      () => {
        this.reauthentication = null;
      },
      (error: Error) => this.fail('disconnected', `the session could not be renewed: ${error.message}`, error),
    );
  }

  /** Sends a request and decodes its response. The caller must check the error codes. Throws NoResponse. */
  async call<Key extends ApiKey>(
    apiKey: Key,
    version: number,
    request: RequestOf<Key>,
    timeoutMs?: number,
  ): Promise<ResponseOf<Key>> {
    const known = codecsOf(apiKey);
    const codecs = known instanceof Promise ? await known : known;
    const body = await this.exchange(apiKey, version, encodeRequest(codecs, request, version).segments(), timeoutMs);
    try {
      return codecs.response.decode(new Reader(body), version) as ResponseOf<Key>;
    } catch (cause) {
      const what = `${this.peer}: the response to ${apiName(apiKey)}, version ${version}, cannot be read`;
      throw new NoResponse('malformed', `${what}: ${(cause as Error).message}`, { cause });
    }
  }

  /** Sends an encoded body and returns the body of the response. Throws NoResponse. */
  exchange(
    apiKey: number,
    version: number,
    body: RequestBody,
    timeoutMs = this.options.requestTimeoutMs,
  ): Promise<Uint8Array> {
    if (this.reauthentication === null) return this.exchangeNow(apiKey, version, body, timeoutMs);
    return this.reauthentication.then(() => this.exchangeNow(apiKey, version, body, timeoutMs));
  }

  private exchangeNow(apiKey: number, version: number, body: RequestBody, timeoutMs: number): Promise<Uint8Array> {
    if (this.closeError !== null) return Promise.reject(this.closeError);
    return new Promise((resolve, reject) => {
      const correlationId = this.write(apiKey, version, body);
      const late = (): void => this.fail('timeout', `did not respond to ${apiName(apiKey)} in ${timeoutMs} ms`);
      this.inFlight.push({ correlationId, apiKey, version, timer: setTimeout(late, timeoutMs), resolve, reject });
    });
  }

  /** Sends a request that brokers do not respond to: Produce with acks=0. Throws NoResponse. */
  async post<Key extends ApiKey>(apiKey: Key, version: number, request: RequestOf<Key>): Promise<void> {
    const known = codecsOf(apiKey);
    const codecs = known instanceof Promise ? await known : known;
    await this.postEncoded(apiKey, version, encodeRequest(codecs, request, version).toBytes());
  }

  /** Like `post`, for an encoded body. */
  async postEncoded(apiKey: number, version: number, body: RequestBody): Promise<void> {
    if (this.reauthentication !== null) await this.reauthentication;
    if (this.closeError !== null) throw this.closeError;
    this.write(apiKey, version, body);
  }

  /** Resolves when the socket has room for further requests, or is closed. */
  async drained(): Promise<void> {
    const { socket } = this;
    if (!socket.writableNeedDrain) return;
    this.drain ??= new Promise((resolve) => {
      const done = (): void => {
        socket.off('drain', done).off('close', done);
        this.drain = null;
        resolve();
      };
      socket.on('drain', done).on('close', done);
    });
    await this.drain;
  }

  /** A caller that still has this connection learns that its request was not sent, so it may retry any request. */
  closeIfIdle(): void {
    const isIdle = this.inFlight.length === 0 && this.socket.writableLength === 0;
    if (isIdle) this.fail('unreachable', 'the connection was replaced');
  }

  /** Like `close`, but in-flight requests fail with a retriable error. */
  disconnect(why: string): void {
    this.fail('disconnected', why);
  }

  /** Rejects all in-flight requests. */
  async close(): Promise<void> {
    this.fail('closed', 'the connection was closed by this client');
    await this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private write(apiKey: number, version: number, body: RequestBody): number {
    const correlationId = this.correlationId;
    this.correlationId = (correlationId + 1) & 0x7fff_ffff;
    const { clientId } = this.options;
    const parts = ArrayBuffer.isView(body) ? [body] : body;
    const bodyBytes = parts.reduce((sum, { length }) => sum + length, 0);
    this.socket.cork();
    this.socket.write(requestHead({ apiKey, version, correlationId, clientId }, bodyBytes));
    for (const part of parts) this.socket.write(part);
    this.socket.uncork();
    return correlationId;
  }

  private onData(bytes: Uint8Array): void {
    if (this.closeError !== null || this.frames.take(bytes)) return;
    const { maxResponseBytes } = this.options;
    this.fail(
      'malformed',
      `sent a response of more than ${maxResponseBytes} bytes, or data that is not a Kafka response`,
    );
  }

  private onFrame(frame: Uint8Array): void {
    const first = this.inFlight.first;
    const reader = new Reader(frame);
    const correlationId = reader.int32();
    if (first?.correlationId !== correlationId) {
      const expected = first === undefined ? 'no request was pending' : `${first.correlationId} was expected`;
      this.fail('malformed', `sent a response to request ${correlationId}, but ${expected}`);
      return;
    }
    this.inFlight.shift();
    clearTimeout(first.timer);
    try {
      if (apiRow(first.apiKey)?.responseHeaderVersion(first.version) === 1) reader.skipTags();
      first.resolve(frame.subarray(reader.position));
    } catch (cause) {
      const what = `${this.peer}: the response to ${apiName(first.apiKey)} has a malformed header`;
      first.reject(new NoResponse('malformed', what, { cause }));
    }
  }

  /** Fails all pending calls. Only the first failure takes effect. */
  private fail(reason: NoResponse['reason'], what: string, cause?: Error): void {
    if (this.closeError !== null) return;
    clearTimeout(this.reauthenticationTimer);
    this.closeError = new NoResponse(reason, `${this.peer}: ${what}`, { cause });
    this.socket.destroy();
    for (let next = this.inFlight.shift(); next !== undefined; next = this.inFlight.shift()) {
      clearTimeout(next.timer);
      next.reject(this.closeError);
    }
  }
}

function encodeRequest({ request: codec }: ApiCodecs, request: object, version: number): Writer {
  const writer = new Writer();
  codec.encode(writer, request, version);
  return writer;
}

/** Distinguishes network errors, which are retriable, from untrusted certificates, which are not. */
function connectError(address: Address, cause: NodeJS.ErrnoException): NoResponse {
  const where = addressText(address);
  if (cause.syscall !== undefined || cause.code === 'ECONNRESET') {
    return new NoResponse('unreachable', `${where} cannot be reached: ${cause.code ?? cause.message}`, { cause });
  }
  return new NoResponse('insecure', `the TLS handshake with ${where} failed: ${cause.message}`, { cause });
}
