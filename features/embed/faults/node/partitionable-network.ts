import type { Transport, TransportEvents } from '#engine/base/transport.ts';
import type { SocketOptions } from '#engine/io/net/connect.ts';
import { type NodeNetwork, systemNetwork } from '#engine/io/net/node-network.ts';

/** A node's connections to other nodes, some of which may be cut. All nodes of a test are on one host. */
export class PartitionableNetwork implements NodeNetwork {
  private readonly isCut: (port: number) => boolean;
  private readonly open = new Map<Transport, number>();

  constructor(isCut: (port: number) => boolean) {
    this.isCut = isCut;
  }

  readonly connect = (options: SocketOptions): Transport => {
    const { events, port } = options;
    const observed: TransportEvents = {
      receiveBuffer: () => events.receiveBuffer(),
      received: (length) => events.received(length),
      secured: (subject) => events.secured?.(subject),
      idle: () => events.idle?.(),
      drained: () => events.drained?.(),
      ended: () => events.ended(),
      closed: (error) => {
        this.open.delete(transport);
        events.closed(error);
      },
    };
    // Nothing can listen on port 0, so the caller sees a refused connection, with all its usual events.
    const transport = systemNetwork.connect({ ...options, events: observed, port: this.isCut(port) ? 0 : port });
    this.open.set(transport, port);
    return transport;
  };

  readonly isListening: NodeNetwork['isListening'] = (host, port, onResponse) => {
    if (this.isCut(port)) setImmediate(() => onResponse(false));
    else systemNetwork.isListening(host, port, onResponse);
  };

  /** Closes the connections that are cut now. */
  closeCutConnections(): void {
    for (const [transport, port] of [...this.open]) if (this.isCut(port)) transport.destroy(true);
  }
}
