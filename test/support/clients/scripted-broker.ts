/** A fake broker on 127.0.0.1 with scripted responses, for testing how clients handle misbehaving brokers. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { apiKey, apiRow } from '#engine/protocol/api-table.ts';
import { FrameAssembler } from '#engine/protocol/frame-assembler.ts';
import { decodeRequestHeader } from '#engine/protocol/generated/request-header.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';

export interface ScriptedRequest {
  readonly key: number;
  readonly version: number;
  readonly correlationId: number;
  readonly message: object;
  readonly socket: Socket;
}

/** Returns the response, or null if there is none or the script has handled the request itself. */
export type Script = (request: ScriptedRequest) => object | null | Promise<object | null>;

export class ScriptedBroker implements AsyncDisposable {
  readonly port: number;
  readonly requests: ScriptedRequest[] = [];
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server) {
    this.#server = server;
    this.port = (server.address() as AddressInfo).port;
  }

  /** ApiVersions advertises every API, unless the script provides its own response. */
  static async listen(script: Script): Promise<ScriptedBroker> {
    const server = createServer();
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const broker = new ScriptedBroker(server);
    server.on('connection', (socket) => broker.#serve(socket, script));
    return broker;
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, 'close');
  }

  #serve(socket: Socket, script: Script): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    let turn: Promise<void> = Promise.resolve();
    const frames = new FrameAssembler(64 * 1024 * 1024, (frame) => {
      turn = turn.then(() => this.#respond(socket, frame, script));
    });
    socket.on('data', (bytes) => frames.take(bytes));
  }

  async #respond(socket: Socket, frame: Uint8Array, script: Script): Promise<void> {
    const key = (frame[0]! << 8) + frame[1]!;
    const version = (frame[2]! << 8) + frame[3]!;
    const row = apiRow(key)!;
    const reader = new Reader(frame);
    const { correlationId } = decodeRequestHeader(reader, row.requestHeaderVersion(version));
    const message = (await row.loadRequest()).decode(reader, version);
    const request = { key, version, correlationId, message, socket };
    this.requests.push(request);
    const response = (await script(request)) ?? (key === apiKey.ApiVersions ? allVersions() : null);
    if (response !== null) socket.write(await respondToFrame(key, version, correlationId, response));
  }
}

function allVersions(): object {
  const keys = Object.values(apiKey).map((key) => apiRow(key)!);
  return { apiKeys: keys.map(({ key, minVersion, maxVersion }) => ({ apiKey: key, minVersion, maxVersion })) };
}

export async function respondToFrame(
  key: number,
  version: number,
  correlationId: number,
  response: object,
): Promise<Buffer> {
  const row = apiRow(key)!;
  const writer = new Writer();
  writer.int32(correlationId);
  if (row.responseHeaderVersion(version) === 1) writer.uvarint(0);
  (await row.loadResponse()).encode(writer, response, version);
  const body = writer.toBytes();
  const frame = Buffer.alloc(4 + body.length);
  frame.writeInt32BE(body.length);
  frame.set(body, 4);
  return frame;
}
