import { once } from 'node:events';
import { createConnection, type Socket } from 'node:net';
import { until } from '../nodes/until.ts';

/** A client that predates SaslAuthenticate. */
export class OldClient {
  private readonly socket: Socket;
  private received = Buffer.alloc(0);

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (bytes) => {
      this.received = Buffer.concat([this.received, bytes]);
    });
  }

  static async connect(port: number): Promise<OldClient> {
    const socket = createConnection(port, '127.0.0.1');
    await once(socket, 'connect');
    return new OldClient(socket);
  }

  /** Sends a frame, and resolves to the frame that comes back. */
  async ask(frame: Uint8Array): Promise<Buffer> {
    this.socket.write(frame);
    await until(() => {
      if (this.socket.closed) throw new Error('closed');
      return this.received.length >= 4 && this.received.length >= 4 + this.received.readInt32BE(0);
    });
    const end = 4 + this.received.readInt32BE(0);
    const response = this.received.subarray(4, end);
    this.received = this.received.subarray(end);
    return response;
  }

  close(): void {
    this.socket.destroy();
  }
}

export function framed(bytes: Uint8Array): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(bytes.length);
  return Buffer.concat([size, bytes]);
}

export function encodedString(text: string): Buffer {
  return Buffer.concat([Buffer.of(0, text.length), Buffer.from(text)]);
}
