import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerFailures } from '../../base/failure-log.ts';
import type { Logger } from '../../base/logger.ts';
import type { Transport, TransportEvents } from '../../base/transport.ts';
import { ProtocolError } from '../../protocol/protocol-error.ts';
import type { RaftRequest, RaftResponse, VoteRequest } from '../../raft/types.ts';
import { requestApiVersions, type VersionRange } from '../../rpc/api-versions.ts';
import type { RpcAuthentication } from '../../rpc/rpc-authentication.ts';
import { RpcClient } from '../../rpc/rpc-client.ts';
import { ServedVersions } from '../../rpc/served-versions.ts';
import { MetadataCorruptError } from '../raft-records.ts';
import type { AddressBook, ControllerAddress } from './address-book.ts';
import { decodeRaftResponse, encodeRaftRequest, type RaftWireSettings, rpcOf } from './raft-wire.ts';

/** Connects to a node, for an RpcClient. */
export type ConnectTo = (address: ControllerAddress, events: TransportEvents, connected: () => void) => Transport;

/** Receives the results of requests. The Raft driver implements it. */
export interface RaftRequester {
  onResponse(correlation: number, response: RaftResponse): void;
  onNoResponse(correlation: number): void;
}

export interface RaftNetworkOptions {
  readonly book: AddressBook;
  readonly connect: ConnectTo;
  readonly authentication?: RpcAuthentication | undefined;
  readonly failures?: PeerFailures | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly clientId: string;
  /** The software version sent in ApiVersions requests. */
  readonly softwareVersion: string;
  readonly wire: RaftWireSettings;
  /** controller.quorum.request.timeout.ms */
  readonly requestTimeoutMs: number;
  readonly requester: RaftRequester;
}

/** An upper bound for the size of a response without its records or snapshot bytes. */
const responseOverheadBytes = 64 * 1024;
/** A leader always sends at least one whole batch, whatever limit the request has. */
const largestBatchBytes = 16 * 1024 * 1024;

interface Peer {
  readonly address: ControllerAddress;
  readonly client: RpcClient;
  readonly served: ServedVersions;
  /** The last problem that was logged for this node, so that retries do not log it again. */
  lastWarning: string;
}

/** Sends the Raft machine's requests to other nodes, over one connection each, and returns the responses. */
export class RaftNetwork {
  readonly #options: RaftNetworkOptions;
  readonly #peers = new Map<NodeId, Peer>();

  constructor(options: RaftNetworkOptions) {
    this.#options = options;
  }

  send(correlation: number, to: NodeId, request: RaftRequest): void {
    const { requester, clock } = this.#options;
    const peer = this.#peer(to);
    if (peer === null) {
      clock.schedule(0, () => requester.onNoResponse(correlation));
      return;
    }
    peer.served.choose(rpcOf(request), (version) => {
      if (version === null) requester.onNoResponse(correlation);
      else if (version >= 0) this.#sendRequest(correlation, to, peer, request, version);
      else if (request.kind === 'vote' && request.preVote) this.#preVoteWithOlderPeer(correlation, to, peer, request);
      else this.#onUnsupported(correlation, to, peer, request);
    });
  }

  /**
   * Voters before 4.0 do not support pre-vote (KIP-996), so only a real vote shows how they would vote. A reachable one
   * is treated as granting the pre-vote; Apache Kafka's replicas become candidates at once.
   */
  #preVoteWithOlderPeer(correlation: number, to: NodeId, peer: Peer, preVote: VoteRequest): void {
    const { requester } = this.#options;
    // The node may have stopped or been upgraded since it reported its versions.
    peer.served.forget();
    peer.served.choose(rpcOf({ ...preVote, preVote: false }), (version) => {
      if (version === null) requester.onNoResponse(correlation);
      else if (version < 0) this.#onUnsupported(correlation, to, peer, preVote);
      else if (version >= rpcOf(preVote).lowestVersion) this.#sendRequest(correlation, to, peer, preVote, version);
      else {
        const grant = { kind: 'vote', error: 'none', leaderId: -1, granted: true, isAssumed: true } as const;
        requester.onResponse(correlation, { ...grant, epoch: preVote.epoch });
      }
    });
  }

  #onUnsupported(correlation: number, to: NodeId, peer: Peer, request: RaftRequest): void {
    this.#warnOnce(to, peer, `it supports no compatible version of api ${rpcOf(request).apiKey}`);
    peer.client.suspectPeer();
    peer.served.forget();
    this.#options.requester.onNoResponse(correlation);
  }

  /** The kraft.version range that a prospective voter supports; null if it does not respond. */
  kraftVersionsAt(address: ControllerAddress): Promise<VersionRange | null> {
    const { softwareVersion, requestTimeoutMs } = this.#options;
    return requestKraftVersions(this.#client(address), softwareVersion, requestTimeoutMs);
  }

  close(): void {
    for (const { client } of this.#peers.values()) client.close();
    this.#peers.clear();
  }

  /** A node whose address changed counts as a new peer. */
  #peer(id: NodeId): Peer | null {
    const { book, softwareVersion, requestTimeoutMs } = this.#options;
    const address = book.addressOf(id);
    const known = this.#peers.get(id);
    if (known !== undefined && known.address.host === address?.host && known.address.port === address.port) {
      return known;
    }
    if (known !== undefined) {
      this.#peers.delete(id);
      known.client.close();
    }
    if (address === null) return null;
    const client = this.#client(address, id);
    const served = new ServedVersions(client, softwareVersion, requestTimeoutMs);
    const peer = { address, client, served, lastWarning: '' };
    this.#peers.set(id, peer);
    return peer;
  }

  #client(address: ControllerAddress, id: NodeId = -1): RpcClient {
    const { connect, clock, clientId, wire, softwareVersion } = this.#options;
    // A broker only fetches, and any controller may refer it to the leader, whatever ID its configuration gives it.
    const isChecked = id >= 0 && wire.endpoints.length > 0;
    const askedBytes = Math.max(wire.fetchMaxBytes, wire.fetchSnapshotMaxBytes, largestBatchBytes);
    return new RpcClient({
      connect: (events, connected) => connect(address, events, connected),
      clock,
      clientId,
      maxResponseBytes: askedBytes + responseOverheadBytes,
      authentication: this.#options.authentication,
      host: address.host,
      expectedPeer: isChecked ? { clusterId: wire.clusterId, nodeId: id, softwareVersion } : undefined,
      failures: this.#options.failures?.ofNode(id, address.host, address.port),
    });
  }

  #sendRequest(correlation: number, to: NodeId, peer: Peer, request: RaftRequest, version: number): void {
    const { requester, book, wire, requestTimeoutMs } = this.#options;
    const body = encodeRaftRequest(request, version, wire);
    peer.client.send(rpcOf(request).apiKey, version, body, requestTimeoutMs, (response) => {
      if (response === null) {
        // The node may be running a different release after reconnecting.
        peer.served.forget();
        requester.onNoResponse(correlation);
        return;
      }
      const decoded = this.#decode(to, peer, request, response, version);
      if (decoded === null || suggestsOtherNode(to, decoded.response)) peer.client.suspectPeer();
      if (decoded === null) {
        requester.onNoResponse(correlation);
        return;
      }
      peer.lastWarning = '';
      if (decoded.leaderEndpoint !== null) book.learnAddress(decoded.response.leaderId, decoded.leaderEndpoint);
      requester.onResponse(correlation, decoded.response);
    });
  }

  #decode(to: NodeId, peer: Peer, request: RaftRequest, response: Uint8Array, version: number) {
    try {
      const decoded = decodeRaftResponse(request, response, version, this.#options.wire.checksum);
      if (decoded === null) this.#warnOnce(to, peer, `it rejected the ${request.kind} request`);
      return decoded;
    } catch (error) {
      if (!(error instanceof ProtocolError || error instanceof MetadataCorruptError)) throw error;
      this.#warnOnce(to, peer, error.message);
      return null;
    }
  }

  #warnOnce(to: NodeId, peer: Peer, lastWarning: string): void {
    if (peer.lastWarning === lastWarning) return;
    peer.lastWarning = lastWarning;
    const { host, port } = peer.address;
    this.#options.logger.warn({ node: to, host, port, complaint: lastWarning }, 'a request to a controller failed');
  }
}

/**
 * Apache Kafka's controllers do not check their identity, so only their responses show that an address leads elsewhere.
 * They are no proof: a voter may have a new disk, and a leader may have resigned.
 */
function suggestsOtherNode(to: NodeId, { kind, error, leaderId }: RaftResponse): boolean {
  if (error === 'not-leader') return leaderId === to;
  if (error === 'none') return kind === 'fetch' && to >= 0 && leaderId >= 0 && leaderId !== to;
  return error === 'invalid-voter-key';
}

/** The first ApiVersions version that lists features with a minimum level of 0 (KIP-1022). */
const apiVersionsVersion = 4;
const unsupported: VersionRange = { min: 0, max: 0 };

/** Fetches a node's supported kraft.version range; null if it does not respond. Closes the client. */
function requestKraftVersions(
  client: RpcClient,
  softwareVersion: string,
  timeoutMs: number,
): Promise<VersionRange | null> {
  return new Promise((resolve) => {
    requestApiVersions(client, apiVersionsVersion, softwareVersion, timeoutMs, (response) => {
      const feature = response?.supportedFeatures.find(({ name }) => name === 'kraft.version');
      const range = feature === undefined ? unsupported : { min: feature.minVersion, max: feature.maxVersion };
      resolve(response === null ? null : range);
      client.close();
    });
  });
}
