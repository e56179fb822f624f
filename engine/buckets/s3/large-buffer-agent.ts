import { Agent, type ClientRequestArgs } from 'node:http';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';

const slabBytes = 1 << 20;
const minReadBytes = 256 << 10;

/**
 * An HTTP agent whose connections read up to 1 MiB at a time. With Node's default of 64 KiB, a download takes about 40
 * % more CPU time. TLS would gain nothing, because it delivers one record at a time.
 */
export class LargeBufferAgent extends Agent {
  override createConnection(options: ClientRequestArgs): Socket {
    // No byte of a slab is written twice, so a reader may keep what it was given.
    let rest = Buffer.alloc(0);
    const buffer = () => (rest.length < minReadBytes ? (rest = Buffer.allocUnsafeSlow(slabBytes)) : rest);
    const callback = (sizeBytes: number) => {
      const piece = rest.subarray(0, sizeBytes);
      rest = rest.subarray(sizeBytes);
      socket.emit('data', piece);
      return true;
    };
    const socket = connect({ ...(options as TcpNetConnectOpts), onread: { buffer, callback } });
    return socket;
  }
}
