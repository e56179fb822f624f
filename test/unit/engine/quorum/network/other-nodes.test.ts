/** An address may come to lead to another node, which only the responses show. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { rpcLimits } from '#engine/base/limits.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { encodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { metadataTopicId } from '#engine/protocol/uuid.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { AddressBook } from '#engine/quorum/network/address-book.ts';
import { RaftNetwork } from '#engine/quorum/network/raft-network.ts';
import { readOnlyFetch } from '#engine/raft/leader-comparison.ts';
import { checksum } from '#native/checksum.ts';
import { FakeTransport } from '../../../../support/worlds/fake-transport.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';
import { voterOf } from '../../raft/raft-cluster.ts';

function responseTo(frame: Buffer, code: number, leaderId: number): Uint8Array {
  const [key, version] = [frame.readInt16BE(0), frame.readInt16BE(2)];
  const writer = new Writer();
  writer.int32(0);
  writer.int32(frame.readInt32BE(4));
  if (key === apiKey.ApiVersions) {
    const apiKeys = [{ apiKey: apiKey.Fetch, minVersion: 4, maxVersion: 17 }];
    encodeApiVersionsResponse(writer, { errorCode: 0, apiKeys }, version);
  } else {
    writer.int8(0);
    const partitions = [{ partitionIndex: 0, errorCode: code, currentLeader: { leaderId, leaderEpoch: 1 } }];
    encodeFetchResponse(writer, { responses: [{ topicId: metadataTopicId, partitions }] }, version);
  }
  const bytes = Buffer.from(writer.toBytes());
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

/** Fetches twice from node 2, and returns whether the second fetch used a new connection. */
async function reconnectsAfter(code: number, leaderId: number): Promise<boolean> {
  const clock = new SteppedClock();
  const transports: FakeTransport[] = [];
  let responseCount = 0;
  const voters = () => [voterOf(2)];
  const network = new RaftNetwork({
    book: new AddressBook({ localId: 1, ownEndpoints: [], listenerName: 'CONTROLLER', bootstrapServers: [], voters }),
    connect: (_, events, connected) => {
      queueMicrotask(connected);
      transports.push(new FakeTransport(events, connected));
      return transports.at(-1)!;
    },
    clock,
    logger: new MemoryLogger(),
    clientId: 'raft-client-1',
    softwareVersion: '0',
    wire: { clusterId: 'c', checksum, fetchMaxBytes: 1000, fetchSnapshotMaxBytes: 1000, endpoints: [] },
    requestTimeoutMs: 2000,
    requester: { onResponse: () => responseCount++, onNoResponse: () => assert.fail('the fetch failed') },
  });
  for (const correlation of [1, 2]) {
    network.send(correlation, 2, readOnlyFetch(1, { offset: 0, epoch: 0 }));
    for (let turns = 0; turns < 5; turns++) {
      await turn();
      for (const each of transports)
        for (const frame of each.takeFrames()) each.receive(responseTo(frame, code, leaderId));
    }
    assert.equal(responseCount, correlation);
    clock.advance(rpcLimits.suspectedMaxAgeMs);
  }
  return transports.length > 1;
}

test('a connection is replaced only if a response contradicts the ID of its peer', async () => {
  const notLeader = errorCode.NOT_LEADER_OR_FOLLOWER;
  for (const [code, leaderId, isReplaced] of [
    [0, 2, false],
    [0, -1, false],
    [0, 0, true],
    [notLeader, 3, false],
    [notLeader, 2, true],
  ] as const)
    assert.equal(await reconnectsAfter(code, leaderId), isReplaced, `error ${code}, leader ${leaderId}`);
});
