import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zeroUuid } from '#engine/base/brands.ts';
import {
  decodeEndQuorumEpochRequest,
  encodeEndQuorumEpochRequest,
} from '#engine/protocol/generated/end-quorum-epoch-request.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { type RaftServices, serveEndEpoch } from '#engine/quorum/network/raft-server.ts';

const directoryId = 'DirectoryIdOfVoter002A';

/** Serves EndQuorumEpoch on a replica that responds with `leaderId`. */
function endEpoch(version: number, leaderId: number) {
  const received: unknown[] = [];
  const services: RaftServices = {
    clusterId: 'c',
    raft: {
      local: { id: 2, directoryId },
      leaderId: () => leaderId,
      epoch: () => 1,
      receive: (request, respond) => {
        received.push(request.kind === 'end-epoch' && request.preferred);
        respond({ kind: 'end-epoch', error: 'none', leaderId, epoch: 1 });
      },
    },
    endpointsOf: () => ['OTHER', 'CONTROLLER'].map((name) => ({ name, host: name.toLowerCase(), port: 9093 })),
    learn: () => {},
  };
  const successors =
    version === 0
      ? { preferredSuccessors: [2] }
      : { preferredCandidates: [{ candidateId: 2, candidateDirectoryId: directoryId }] };
  const partitions = [{ partitionIndex: 0, leaderId: 0, leaderEpoch: 1, ...successors }];
  const writer = new Writer();
  const topics = [{ topicName: '__cluster_metadata', partitions }];
  encodeEndQuorumEpochRequest(writer, { clusterId: 'c', topics }, version);
  const request = decodeEndQuorumEpochRequest(new Reader(writer.toBytes()), version);
  let leaders: unknown;
  serveEndEpoch(services, request, { version, listenerName: 'CONTROLLER' }, ({ nodeEndpoints = [] }) => {
    leaders = nodeEndpoints;
  });
  return { received, leaders };
}

test("a resigning leader's preferred successors reach the replica in both versions", () => {
  assert.deepEqual(endEpoch(0, -1).received, [[{ id: 2, directoryId: zeroUuid }]]);
  assert.deepEqual(endEpoch(1, -1).received, [[{ id: 2, directoryId }]]);
});

test("a response has the leader's address on the request's listener, also if the leader is node 0", () => {
  assert.deepEqual(endEpoch(1, 0).leaders, [{ nodeId: 0, host: 'controller', port: 9093 }]);
  assert.deepEqual(endEpoch(1, -1).leaders, []);
  assert.deepEqual(endEpoch(0, 0).leaders, []);
});
