import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerFailures } from '../../base/failure-log.ts';
import { limits, rpcLimits } from '../../base/limits.ts';
import type { Transport, TransportEvents } from '../../base/transport.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { AllocateFrame } from '../../protocol/frame-assembler.ts';
import { apiKey as keys } from '../../protocol/generated/api-rows.js';
import { emptyBytes } from '../../protocol/types.ts';
import type { LeaderConnection } from '../../replica/following/fetcher-options.ts';
import type { RpcAuthentication } from '../../rpc/rpc-authentication.ts';
import { RpcClient } from '../../rpc/rpc-client.ts';

/** Makes a connection. If that fails, `events.closed` is called and `connected` never is. */
export type Connect = (host: string, port: number, events: TransportEvents, connected: () => void) => Transport;

export interface BrokerConnectionOptions {
  readonly nodeId: NodeId;
  readonly softwareVersion: string;
  readonly clock: Clock;
  readonly connect: Connect;
  readonly authentication?: RpcAuthentication | undefined;
  readonly failures?: PeerFailures | undefined;
  /** The inter-broker listener. */
  readonly listener: string;
  cluster(): ClusterView;
}

export interface ConnectionUse {
  /** The next request is sent only when the last response is no longer needed, so all responses share one buffer. */
  readonly sharesBuffer: boolean;
  readonly allocateResponse?: AllocateFrame | undefined;
  canInterruptFetch?(): boolean;
}

/** Allowance for the non-record parts of a response. */
const responseOverheadBytes = 1024 * 1024;
/** A response from another broker may hold the largest batch that a leader accepts. */
export const maxBrokerResponseBytes = limits.oversizeBytes + responseOverheadBytes;

/** A broker that is not registered has no address either, but that is no failure of this node's requests. */
export function reportMissingListener(
  { failures, listener }: Pick<BrokerConnectionOptions, 'failures' | 'listener'>,
  broker: ClusterView['brokers'][number] | undefined,
): void {
  const other = broker?.endpoints[0];
  if (broker === undefined || other === undefined) return;
  failures?.ofNode(broker.id, other.host, other.port).failed(`the broker does not advertise the listener ${listener}`);
}

/** The connection to one broker, at its address in the latest metadata image. */
export class BrokerConnection implements LeaderConnection {
  private readonly options: BrokerConnectionOptions;
  private readonly leader: NodeId;
  private readonly use: ConnectionUse;
  private client: RpcClient | undefined;
  private host = '';
  private port = -1;
  /** The timeout of the last request. */
  private timeoutMs = 0;
  /** Set once a request has been sent to end the waiting fetch. Its response will reuse the same buffer on the heap. */
  private isInterrupting = false;

  constructor(options: BrokerConnectionOptions, leader: NodeId, use: ConnectionUse) {
    this.options = options;
    this.leader = leader;
    this.use = use;
  }

  send(
    apiKey: number,
    version: number,
    body: Uint8Array,
    timeoutMs: number,
    onResponse: (response: Uint8Array | null) => void,
  ): void {
    const { cluster, listener, clock, connect, nodeId, authentication, softwareVersion } = this.options;
    const broker = cluster().brokers.find(({ id }) => id === this.leader);
    const endpoint = broker?.endpoints.find((each) => each.listener === listener);
    if (endpoint === undefined) {
      reportMissingListener(this.options, broker);
      clock.schedule(0, () => onResponse(null));
      return;
    }
    const { host, port } = endpoint;
    if (host !== this.host || port !== this.port) this.interrupt();
    this.host = host;
    this.port = port;
    this.timeoutMs = timeoutMs;
    this.isInterrupting = false;
    this.client ??= new RpcClient({
      connect: (events, connected) => connect(host, port, events, connected),
      clock,
      clientId: `broker-${nodeId}-fetcher`,
      maxResponseBytes: maxBrokerResponseBytes,
      keptResponseBytes: this.use.sharesBuffer ? rpcLimits.keptResponseBytes : 0,
      allocateResponse: this.use.allocateResponse,
      authentication,
      host,
      expectedPeer: { clusterId: cluster().clusterId, nodeId: this.leader, softwareVersion },
      failures: this.options.failures?.ofNode(this.leader, host, port),
    });
    this.client.send(apiKey, version, body, timeoutMs, (response) => {
      const isOverwritten = this.isInterrupting && response?.buffer instanceof ArrayBuffer;
      onResponse(isOverwritten ? new Uint8Array(response) : response);
    });
  }

  /** Any subsequent request ends a follower's waiting fetch, so this sends the cheapest one. */
  completeEarly(): boolean {
    if (this.client === undefined || this.use.canInterruptFetch?.() !== true) return false;
    if (!this.isInterrupting) this.client.send(keys.ApiVersions, 0, emptyBytes, this.timeoutMs, () => {});
    this.isInterrupting = true;
    return true;
  }

  keepResponse(): (() => void) | undefined {
    return this.client?.keepResponse();
  }

  takeResponse(): (() => void) | undefined {
    return this.client?.takeResponse();
  }

  interrupt(): void {
    const { client } = this;
    this.client = undefined;
    client?.close();
  }
}
