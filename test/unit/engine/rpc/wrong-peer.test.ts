/** A host name leads to the wrong node first, and to the right one later. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { PeerFailures } from '#engine/base/failure-log.ts';
import { rpcLimits } from '#engine/base/limits.ts';
import type { TransportEvents } from '#engine/base/transport.ts';
import { connect } from '#engine/io/net/connect.ts';
import type { ClusterView } from '#engine/metadata/delta.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ApiVersionsRequest } from '#engine/protocol/generated/api-versions-request.js';
import { AddressBook } from '#engine/quorum/network/address-book.ts';
import { RaftNetwork } from '#engine/quorum/network/raft-network.ts';
import { BrokerCalls } from '#engine/shard/broker-calls.ts';
import { BrokerConnection } from '#engine/shard/partitions/broker-connection.ts';
import { checksum } from '#native/checksum.ts';
import { type Script, ScriptedBroker } from '../../../support/clients/scripted-broker.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const endpoint = { name: 'NODES', listener: 'NODES', host: 'pod-2', port: 9092 };
const voter = {
  id: 2,
  directoryId: 'AAAAAAAAAAAAAAAAAAAAAA',
  endpoints: [endpoint],
  minKraftVersion: 0,
  maxKraftVersion: 1,
};

const voteResponse = (partition: object) => ({
  topics: [{ topicName: '__cluster_metadata', partitions: [partition] }],
});

function checkingNode(ownCluster: string, ownId: number): Script {
  return ({ key, message }) => {
    if (key !== apiKey.ApiVersions) return voteResponse({});
    const { clusterId, nodeId } = message as ApiVersionsRequest;
    const isMeant = nodeId === -1 || (clusterId === ownCluster && nodeId === ownId);
    return isMeant ? null : { errorCode: errorCode.REBOOTSTRAP_REQUIRED };
  };
}

async function staleName(t: TestContext, ofWrong: Script) {
  const [wrong, right] = await Promise.all([ofWrong, checkingNode('ours', 2)].map(ScriptedBroker.listen));
  for (const node of [wrong, right]) t.after(() => node[Symbol.asyncDispose]());
  const dns = { port: wrong.port, lookupCount: 0 };
  const [clock, logger] = [new SteppedClock(), new MemoryLogger()];
  const route = {
    nodeId: 1,
    softwareVersion: '1',
    clock,
    logger,
    failures: new PeerFailures({ clock, logger }),
    listener: 'NODES',
    cluster: () => ({ clusterId: 'ours', brokers: [voter] }) as unknown as ClusterView,
    connect(_host: string, _port: number, events: TransportEvents, connected: () => void) {
      dns.lookupCount++;
      return connect({ host: '127.0.0.1', port: dns.port, events, connected });
    },
  };
  return { wrong, right, dns, clock, logger, route };
}

type Route = Awaited<ReturnType<typeof staleName>>['route'];
/** Sends a request, and resolves to whether it got a response. */
type Send = () => Promise<boolean>;

function raft(route: Route): Send {
  let done: (hasResponse: boolean) => void;
  const network = new RaftNetwork({
    ...route,
    book: new AddressBook({
      localId: 1,
      ownEndpoints: [],
      listenerName: 'NODES',
      bootstrapServers: [],
      voters: () => [voter],
    }),
    connect: ({ host, port }, events, connected) => route.connect(host, port, events, connected),
    clientId: 'raft',
    wire: { clusterId: 'ours', checksum, fetchMaxBytes: 1, fetchSnapshotMaxBytes: 1, endpoints: [endpoint] },
    requestTimeoutMs: 2000,
    requester: { onResponse: () => done(true), onNoResponse: () => done(false) },
  });
  return () =>
    new Promise((resolve) => {
      done = resolve;
      network.send(0, 2, {
        kind: 'vote',
        candidate: voter,
        voter,
        epoch: 1,
        lastOffset: 0,
        lastEpoch: 0,
        preVote: true,
      });
    });
}

function fetcher(route: Route): Send {
  const connection = new BrokerConnection(route, 2, { sharesBuffer: true });
  return () =>
    new Promise((done) =>
      connection.send(apiKey.ListGroups, 0, new Uint8Array(0), 2000, (body) => done(body !== null)),
    );
}

function brokerCalls(route: Route): Send {
  const calls = new BrokerCalls({ ...route, purpose: 'txn' });
  const codecs = { apiKey: apiKey.ListGroups, lowestVersion: 0, highestVersion: 0, encode() {}, decode: () => ({}) };
  return () => new Promise((done) => calls.call(2, codecs, {}, (response) => done(response !== null)));
}

const servedCount = ({ requests }: ScriptedBroker) => requests.filter(({ key }) => key !== apiKey.ApiVersions).length;

for (const sender of [raft, fetcher, brokerCalls]) {
  for (const [clusterId, nodeId] of [
    ['ours', 3],
    ['theirs', 2],
  ] as const) {
    test(`${sender.name}: node ${nodeId} of cluster ${clusterId} gets no request for our node 2`, async (t) => {
      const { wrong, right, dns, clock, logger, route } = await staleName(t, checkingNode(clusterId, nodeId));
      const send = sender(route);
      assert.equal(await send(), false);
      assert.match(JSON.stringify(logger.lines), /the peer is not node 2 of cluster ours/);
      dns.port = right.port;
      for (let round = 0; round < 2; round++) {
        clock.advance(rpcLimits.uncheckedMaxAgeMs);
        assert.ok(await send());
      }
      assert.deepEqual([servedCount(wrong), servedCount(right), dns.lookupCount], [0, 2, 2]);
    });
  }
}

const olderNode: Script = ({ key, version }) => {
  if (key !== apiKey.ApiVersions) return voteResponse({});
  return version < 5 ? null : { errorCode: errorCode.UNSUPPORTED_VERSION };
};
const apacheController =
  (response: object): Script =>
  ({ key }) =>
    key === apiKey.Vote ? response : null;
const { uncheckedMaxAgeMs, suspectedMaxAgeMs } = rpcLimits;

for (const [name, sender, script, maxAgeMs] of [
  ['an older broker', fetcher, olderNode, uncheckedMaxAgeMs],
  ['an older broker', brokerCalls, olderNode, uncheckedMaxAgeMs],
  ['an older controller', raft, olderNode, uncheckedMaxAgeMs],
  [
    'another voter',
    raft,
    apacheController(voteResponse({ errorCode: errorCode.INVALID_VOTER_KEY })),
    suspectedMaxAgeMs,
  ],
  [
    'a follower of the expected node',
    raft,
    apacheController(voteResponse({ errorCode: errorCode.NOT_LEADER_OR_FOLLOWER, leaderId: 2 })),
    suspectedMaxAgeMs,
  ],
  ['another cluster', raft, apacheController({ errorCode: errorCode.INCONSISTENT_CLUSTER_ID }), suspectedMaxAgeMs],
] as const) {
  test(`${sender.name}: an unchecked connection to ${name} is used, and replaced at its maximum age`, async (t) => {
    const { wrong, right, dns, clock, route } = await staleName(t, script);
    const send = sender(route);
    await send();
    dns.port = right.port;
    clock.advance(maxAgeMs - 1);
    const inFlight = send();
    clock.advance(1);
    await inFlight;
    assert.ok(await send());
    assert.deepEqual([servedCount(wrong), servedCount(right)], [2, 1]);
  });
}
