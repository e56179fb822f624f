import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { ownIdentity } from '../../security/identity.ts';
import type { LocalController } from './channel-requests.ts';
import { ControllerChannel, type ControllerNode } from './controller-channel.ts';
import { ControllerClient } from './controller-client.ts';
import type { RpcConnection } from './controller-connection.ts';

export interface ControllerChannelsOptions {
  readonly nodeId: NodeId;
  readonly softwareVersion: string;
  /** broker.session.timeout.ms */
  readonly sessionTimeoutMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly own: LocalController;
  /** The leader of the quorum as far as this node knows, -1 for none. */
  leaderId(): NodeId;
  /** The address of a controller; undefined if it is not known (yet). */
  nodeOf(id: NodeId): ControllerNode | undefined;
  connect(node: ControllerNode, clientId: string): RpcConnection;
  failed(error: unknown): void;
}

/** Creates a broker's channels to the active controller. Each has its own connection, which is opened on first use. */
export function createControllerChannels(options: ControllerChannelsOptions): ControllerClient {
  const { nodeId, sessionTimeoutMs, clock, logger, own } = options;
  const channel = (purpose: string): ControllerChannel =>
    new ControllerChannel({
      ...options,
      leaderId: () => options.leaderId(),
      nodeOf: (id) => options.nodeOf(id),
      isOwnActive: () => own.isActive(),
      connect: (node) => options.connect(node, `broker-${nodeId}-${purpose}`),
    });
  return new ControllerClient({
    heartbeats: channel('heartbeat'),
    forwarding: channel('forwarding'),
    replication: channel('alter-partition'),
    own,
    context: { identity: ownIdentity, clientId: `broker-${nodeId}`, isOwnBroker: true },
    // As in Apache Kafka, a heartbeat this old is abandoned in favour of the next one.
    heartbeatMs: sessionTimeoutMs / 2,
    clock,
    logger,
    failed: (error) => options.failed(error),
  });
}
