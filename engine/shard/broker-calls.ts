import type { NodeId } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { PeerFailures } from '../base/failure-log.ts';
import type { CallCodecs } from '../broker/services.ts';
import type { ClusterView } from '../metadata/delta.ts';
import { nullIfMalformed } from '../protocol/null-if-malformed.ts';
import { Reader } from '../protocol/reader.ts';
import type { Init } from '../protocol/types.ts';
import { Writer } from '../protocol/writer.ts';
import type { RpcAuthentication } from '../rpc/rpc-authentication.ts';
import { RpcClient } from '../rpc/rpc-client.ts';
import { ServedVersions } from '../rpc/served-versions.ts';
import type { Connect } from './partitions/broker-connection.ts';
import { maxBrokerResponseBytes, reportMissingListener } from './partitions/broker-connection.ts';
import type { ShardEnvironment } from './shard-start.ts';

interface BrokerCallsOptions {
  readonly nodeId: NodeId;
  /** The suffix of the client id. */
  readonly purpose: 'txn' | 'lag' | 'repair' | 'recovery';
  readonly softwareVersion: string;
  readonly clock: Clock;
  readonly connect: Connect;
  readonly authentication?: RpcAuthentication | undefined;
  readonly failures?: PeerFailures | undefined;
  /** The inter-broker listener. */
  readonly listener: string;
  cluster(): ClusterView;
}

interface Peer {
  readonly address: string;
  readonly client: RpcClient;
  readonly versions: ServedVersions;
}

export const requestTimeoutMs = 30_000;

/**
 * Creates a `BrokerCalls` with connections of its own, so that one part's requests never wait behind another's. Its
 * caller closes it. Returns undefined if the shard has no network.
 */
export type OpenBrokerCalls = (purpose: BrokerCallsOptions['purpose']) => BrokerCalls | undefined;

export function brokerCallsFactory(
  { clock, connect, softwareVersion = 'unknown' }: ShardEnvironment,
  route: Pick<BrokerCallsOptions, 'nodeId' | 'authentication' | 'failures' | 'listener' | 'cluster'>,
): OpenBrokerCalls {
  return (purpose) => connect && new BrokerCalls({ ...route, purpose, softwareVersion, clock, connect });
}

/** Sends this shard's requests to other brokers, over one connection per broker. */
export class BrokerCalls {
  private readonly options: BrokerCallsOptions;
  private readonly peers = new Map<NodeId, Peer>();

  constructor(options: BrokerCallsOptions) {
    this.options = options;
  }

  /**
   * `onResponse` gets null if the broker cannot be reached or does not respond; it may have carried out the request.
   */
  call<Req, Res>(
    node: NodeId,
    codecs: CallCodecs<Req, Res>,
    request: Init<Req>,
    onResponse: (response: Res | null) => void,
  ): void {
    const peer = this.peerOf(node);
    if (peer === null) {
      this.options.clock.schedule(0, () => onResponse(null));
      return;
    }
    peer.versions.choose(codecs, (version) => {
      if (version === null || version < 0) {
        peer.versions.forget();
        onResponse(null);
        return;
      }
      const writer = new Writer();
      codecs.encode(writer, request, version);
      peer.client.send(codecs.apiKey, version, writer.toBytes(), requestTimeoutMs, (response) => {
        if (response === null) peer.versions.forget();
        onResponse(response === null ? null : nullIfMalformed(() => codecs.decode(new Reader(response), version)));
      });
    });
  }

  close(): void {
    for (const { client } of this.peers.values()) client.close();
    this.peers.clear();
  }

  private peerOf(node: NodeId): Peer | null {
    const { cluster, listener, clock, connect, nodeId, softwareVersion, authentication } = this.options;
    const broker = cluster().brokers.find(({ id }) => id === node);
    const endpoint = broker?.endpoints.find((each) => each.listener === listener);
    const known = this.peers.get(node);
    const address = endpoint === undefined ? '' : `${endpoint.host}:${endpoint.port}`;
    if (known?.address === address) return known;
    known?.client.close();
    this.peers.delete(node);
    if (endpoint === undefined) {
      reportMissingListener(this.options, broker);
      return null;
    }
    const { host, port } = endpoint;
    const client = new RpcClient({
      connect: (events, connected) => connect(host, port, events, connected),
      clock,
      clientId: `broker-${nodeId}-${this.options.purpose}`,
      maxResponseBytes: maxBrokerResponseBytes,
      authentication,
      host,
      expectedPeer: { clusterId: cluster().clusterId, nodeId: node, softwareVersion },
      failures: this.options.failures?.ofNode(node, host, port),
    });
    const peer = { address, client, versions: new ServedVersions(client, softwareVersion, requestTimeoutMs) };
    this.peers.set(node, peer);
    return peer;
  }
}
