/** A proxy between clients and nodes that records the requests. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { apiRow } from '#engine/protocol/api-table.ts';
import { clusterId } from '../../support/nodes/cluster.ts';
import { settings } from '../../support/worlds/controller-fixture.ts';

const largestFrameBytes = 3000;
const framesEach = 4;
/** Requests with a different cluster ID would be rejected before any other processing. */
const clusterRecorded = Buffer.from(clusterId).toString('hex');
const clusterOfFuzzer = Buffer.from(settings.clusterId).toString('hex');

export class FrameRecorder {
  /** The frames without their correlation IDs, keyed by API and version. */
  readonly #frames = new Map<string, Set<string>>();

  /** One frame per line, in the format of the file. */
  get lines(): string[] {
    return [...this.#frames].flatMap(([name, frames]) => [...frames].map((frame) => `${name} ${frame}`)).sort();
  }

  get versionsSeen(): number {
    return this.#frames.size;
  }

  /** Forwards connections from `port` on 127.0.0.1 to the node at `nodePort`. */
  async relay(port: number, nodePort: number): Promise<void> {
    const server = createServer((socket) => this.#forward(socket, nodePort));
    server.listen(port, '127.0.0.1');
    await once(server, 'listening');
  }

  #forward(socket: Socket, nodePort: number): void {
    const upstream = connect(nodePort, '127.0.0.1');
    let pending = Buffer.alloc(0);
    socket.on('data', (chunk) => {
      pending = Buffer.concat([pending, chunk]);
      while (pending.length >= 4 && pending.length >= 4 + pending.readInt32BE(0)) {
        const end = 4 + pending.readInt32BE(0);
        this.#keep(pending.subarray(4, end));
        pending = pending.subarray(end);
      }
    });
    socket.pipe(upstream).pipe(socket);
    for (const end of [socket, upstream]) end.on('error', () => end.destroy());
    socket.once('close', () => upstream.destroy());
    upstream.once('close', () => socket.destroy());
  }

  #keep(frame: Buffer): void {
    if (frame.length > largestFrameBytes || frame.length < 8) return;
    const name = `${apiRow(frame.readInt16BE(0))?.name}-${frame.readInt16BE(2)}`;
    const kept = this.#frames.get(name) ?? new Set();
    this.#frames.set(name, kept);
    const plain = Buffer.from(frame);
    plain.writeInt32BE(0, 4);
    if (kept.size < framesEach) kept.add(plain.toString('hex').replaceAll(clusterRecorded, clusterOfFuzzer));
  }
}
