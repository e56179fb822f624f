/** Requests and responses on their way through both ends of a connection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiRow } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { onlyNamedPartition } from '#engine/quorum/network/metadata-partition.ts';
import * as server from '#engine/quorum/network/raft-server.ts';
import { decodeRaftResponse, encodeRaftRequest, rpcOf } from '#engine/quorum/network/raft-wire.ts';
import type { RaftRequest, RaftResponse } from '#engine/raft/types.ts';
import { checksum } from '#native/checksum.ts';

const [sender, voter] = [1, 2].map((id) => ({ id, directoryId: `DirectoryIdOfVoter00${id}A` }));
const endpoints = [{ name: 'CONTROLLER', host: 'one', port: 9093 }];
const quorum = { error: 'none', leaderId: 0, epoch: 7 } as const;
const settingsOf = (clusterId: string) => ({
  clusterId,
  checksum,
  fetchMaxBytes: 9,
  fetchSnapshotMaxBytes: 8,
  endpoints,
});

async function sent(request: RaftRequest, clusterId = 'c') {
  const { apiKey, highestVersion: version } = rpcOf(request);
  const body = encodeRaftRequest(request, version, settingsOf(clusterId));
  return (await apiRow(apiKey)!.loadRequest()).decode(new Reader(body), version);
}

type Serve = (
  services: server.RaftServices,
  request: never,
  by: server.RequestOrigin,
  respond: (response: object) => void,
) => void;

async function exchange(serve: Serve, request: RaftRequest, response: RaftResponse, clusterId = 'c') {
  const { apiKey, highestVersion: version } = rpcOf(request);
  const received: RaftRequest[] = [];
  const learned: number[] = [];
  const receive = (each: RaftRequest, respond: (response: RaftResponse) => void): void => {
    received.push(each);
    respond(response);
  };
  const raft = { local: voter, leaderId: () => -1, epoch: () => 7, receive };
  const services = { clusterId: 'c', raft, endpointsOf: () => endpoints, learn: (id: number) => void learned.push(id) };
  const [writer, codec] = [new Writer(), await apiRow(apiKey)!.loadResponse()];
  const by = { version, listenerName: 'CONTROLLER' };
  serve(services, (await sent(request, clusterId)) as never, by, (reply) => codec.encode(writer, reply, version));
  return { received, learned, decoded: decodeRaftResponse(request, writer.toBytes(), version, checksum) };
}

const vote = {
  kind: 'vote',
  candidate: sender,
  epoch: 7,
  voter,
  lastOffset: 40,
  lastEpoch: 6,
  preVote: true,
  voterIds: [1, 2],
} as const;
const beginEpoch = { kind: 'begin-epoch', leaderId: 1, epoch: 7, voter, endpoints } as const;
const described = { ...sender, endpoints, minKraftVersion: 0, maxKraftVersion: 1 };
const exchanges: [Serve, RaftRequest, RaftResponse][] = [
  [server.serveVote, vote, { kind: 'vote', ...quorum, granted: true }],
  [server.serveVote, { ...vote, preVote: false }, { kind: 'vote', ...quorum, error: 'fenced-epoch', granted: false }],
  [server.serveBeginEpoch, beginEpoch, { kind: 'begin-epoch', ...quorum }],
  [
    server.serveEndEpoch,
    { kind: 'end-epoch', leaderId: 1, epoch: 7, preferred: [voter] },
    { kind: 'end-epoch', ...quorum },
  ],
  [server.serveUpdateVoter, { kind: 'update-voter', epoch: 7, voter: described }, { kind: 'change-voters', ...quorum }],
];

test("a request and its response arrive unchanged, with the leader's address", async () => {
  for (const [serve, request, response] of exchanges) {
    const { received, decoded } = await exchange(serve, request, response);
    assert.deepEqual([received, decoded], [[request], { response, leaderEndpoint: { host: 'one', port: 9093 } }]);
  }
});

test('a request from another cluster does not reach the replica, and its response does not count', async () => {
  for (const [serve, request, response] of exchanges) {
    const { received, decoded } = await exchange(serve, request, response, 'other');
    const refused = {
      response: { kind: 'change-voters', error: 'invalid-request', leaderId: -1, epoch: 7 },
      leaderEndpoint: null,
    };
    assert.deepEqual([received, decoded], [[], request.kind === 'update-voter' ? refused : null]);
  }
});

test("only an accepted leader's endpoints are learned", async () => {
  for (const [error, leaders] of [
    ['none', [1]],
    ['fenced-epoch', []],
  ] as const) {
    const { learned } = await exchange(server.serveBeginEpoch, beginEpoch, { kind: 'begin-epoch', ...quorum, error });
    assert.deepEqual(learned, leaders);
  }
});

test('a pre-vote is never sent in a version that would make it a vote', () => {
  assert.deepEqual([rpcOf(vote).lowestVersion, rpcOf({ ...vote, preVote: false }).lowestVersion], [2, 1]);
});

test('requests for a snapshot and for changes of the voters have their fields', async () => {
  const ofSender = { clusterId: 'c', voterId: 1, voterDirectoryId: sender.directoryId };
  const snapshot = {
    kind: 'fetch-snapshot',
    replica: sender,
    epoch: 7,
    snapshot: { offset: 50, epoch: 2 },
    positionBytes: 4,
  } as const;
  const partitions = [{ currentLeaderEpoch: 7, snapshotId: { endOffset: 50n, epoch: 2 }, position: 4n }];
  assert.partialDeepStrictEqual(await sent(snapshot), { replicaId: 1, maxBytes: 8, topics: [{ partitions }] });
  const add = { kind: 'add-voter', voter: described, ackWhenCommitted: false, timeoutMs: 5 } as const;
  assert.partialDeepStrictEqual(await sent(add), { ...ofSender, timeoutMs: 5, listeners: endpoints });
  assert.partialDeepStrictEqual(await sent({ kind: 'remove-voter', voter: sender, timeoutMs: 5 }), ofSender);
});

test('a message counts only if it is about the metadata partition and no other', () => {
  const topic = (topicName: string, ...indexes: number[]) => ({
    topicName,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
  });
  const name = '__cluster_metadata';
  assert.deepEqual(onlyNamedPartition([topic(name, 0)]), { partitionIndex: 0 });
  for (const topics of [
    [],
    [topic('orders', 0)],
    [topic(name)],
    [topic(name, 1)],
    [topic(name, 0, 0)],
    [topic(name, 0), topic(name, 0)],
  ])
    assert.equal(onlyNamedPartition(topics), undefined);
});
