/** Low-level access for tests: messages of any version, raw bytes, and the socket itself. */
import { connect, type Socket } from 'node:net';
import type { ApiKey } from '#client/api.ts';
import { ClientConnection } from '#client/connection.ts';
import { NoResponse } from '#client/errors.ts';
import { defaultSettings } from '#client/settings.ts';
import { requestHead } from '#engine/protocol/request-head.ts';
import { waitTimeoutMs } from '../nodes/until.ts';

const clientId = 'test-wire';
const options = { ...defaultSettings, clientId, requestTimeoutMs: waitTimeoutMs, maxResponseBytes: 0x7fff_ffff };

/** A client connection that skips ApiVersions, so that tests control exactly which requests a broker receives. */
export class TestConnection {
  readonly socket: Socket;
  readonly #connection: ClientConnection;

  private constructor(socket: Socket, port: number) {
    this.socket = socket;
    this.#connection = new ClientConnection(socket, { host: '127.0.0.1', port }, options);
  }

  /** Throws the socket's own error. */
  static connect(port: number): Promise<TestConnection> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true });
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.off('error', reject);
        resolve(new TestConnection(socket, port));
      });
    });
  }

  get isClosed(): boolean {
    return this.#connection.isClosed;
  }

  /** Resolves when either side closes the connection. */
  get closed(): Promise<void> {
    return this.#connection.closed;
  }

  close(): void {
    void this.#connection.close();
  }

  /** Sends any message that the codec can encode, valid or not. Rejects with NoResponse. */
  call<Res = object>(key: number, version: number, message: object): Promise<Res> {
    return this.#connection.call(key as ApiKey, version, message) as Promise<Res>;
  }

  /** Sends a body as it is, and returns the response's body. */
  async exchange(key: number, version: number, body: Uint8Array): Promise<Buffer> {
    const response = await this.#connection.exchange(key, version, body);
    return Buffer.from(response.buffer, response.byteOffset, response.byteLength);
  }
}

/** Whether a request has no response because its connection was closed, by either side. */
export function wasClosed(error: unknown): error is NoResponse {
  return error instanceof NoResponse && (error.reason === 'disconnected' || error.reason === 'closed');
}

/** Whether a connection was closed, or could not be opened. */
export function isLostConnection(error: unknown): error is Error {
  return wasClosed(error) || (error as NodeJS.ErrnoException).syscall !== undefined;
}

/** Sends one request over a new connection. */
export async function callOnce<Response>(
  port: number,
  key: number,
  version: number,
  message: object,
): Promise<Response> {
  const client = await TestConnection.connect(port);
  try {
    return await client.call<Response>(key, version, message);
  } finally {
    client.close();
  }
}

/** Builds a request frame with its size prefix. */
export function requestFrame(apiKey: number, version: number, correlationId: number, body: Uint8Array): Buffer {
  return Buffer.concat([requestHead({ apiKey, version, correlationId, clientId }, body.length), body]);
}
