/** Voters older than 4.0 do not support pre-votes (KIP-996), and accept Vote only up to version 1. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import { encodeApiVersionsResponse } from '#engine/protocol/generated/api-versions-response.js';
import { decodeVoteRequest } from '#engine/protocol/generated/vote-request.js';
import { encodeVoteResponse } from '#engine/protocol/generated/vote-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { AddressBook } from '#engine/quorum/network/address-book.ts';
import { RaftNetwork, type RaftRequester } from '#engine/quorum/network/raft-network.ts';
import type { Voter } from '#engine/raft/types.ts';
import { checksum } from '#native/checksum.ts';
import { FakeTransport } from '../../../../support/worlds/fake-transport.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { openNode, testVoter, until } from '../../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const staticVoters: readonly Voter[] = [1, 2, 3].map((id) => ({ ...testVoter(), id }));

/** The other voters' ends of their connections. They grant every vote. */
class OlderVoters {
  readonly transports: FakeTransport[] = [];
  readonly asked: string[] = [];
  /** False simulates a broker's port. */
  servesVote = true;
  /** When false, the next request finds the voters unreachable. */
  isThere = true;

  readonly connect = (_: unknown, events: FakeTransport['events'], connected: () => void): FakeTransport => {
    const transport = new FakeTransport(events, connected);
    this.transports.push(transport);
    queueMicrotask(() => (this.isThere ? connected() : events.closed(undefined)));
    return transport;
  };

  serve(): void {
    for (const transport of this.transports) {
      for (const frame of transport.takeFrames()) {
        if (this.isThere) transport.receive(this.#respond(frame));
        else transport.events.closed(undefined);
      }
    }
  }

  #respond(frame: Buffer): Uint8Array {
    const [key, version, correlationId] = [frame.readInt16BE(0), frame.readInt16BE(2), frame.readInt32BE(4)];
    const writer = new Writer();
    writer.int32(0);
    writer.int32(correlationId);
    if (key === apiKey.ApiVersions) {
      const apiKeys = this.servesVote ? [{ apiKey: apiKey.Vote, minVersion: 0, maxVersion: 1 }] : [];
      encodeApiVersionsResponse(writer, { errorCode: 0, apiKeys }, version);
    } else {
      // The body starts after the client ID and the header's tagged fields.
      const { topics } = decodeVoteRequest(new Reader(frame, 8 + 2 + frame.readInt16BE(8) + 1), version);
      const [{ topicName, partitions }] = topics as [(typeof topics)[0]];
      const epoch = partitions[0]!.replicaEpoch;
      this.asked.push(`${version} in epoch ${epoch}`);
      const granted = { partitionIndex: 0, errorCode: 0, leaderId: -1, leaderEpoch: epoch, voteGranted: true };
      writer.int8(0);
      encodeVoteResponse(writer, { topics: [{ topicName, partitions: [granted] }] }, version);
    }
    const bytes = writer.toBytes().slice();
    new DataView(bytes.buffer).setInt32(0, bytes.length - 4);
    return bytes;
  }
}

function networkTo(others: OlderVoters, clock: SteppedClock, asker: RaftRequester): RaftNetwork {
  const book = new AddressBook({
    localId: 1,
    ownEndpoints: [],
    listenerName: 'CONTROLLER',
    bootstrapServers: [],
    voters: () => staticVoters,
  });
  return new RaftNetwork({
    book,
    connect: others.connect,
    clock,
    logger: new MemoryLogger(),
    clientId: 'raft-client-1',
    softwareVersion: '0',
    wire: { clusterId: 'c', checksum, fetchMaxBytes: 1000, fetchSnapshotMaxBytes: 1000, endpoints: [] },
    requestTimeoutMs: 2000,
    requester: asker,
  });
}

test('a voter is elected by voters without pre-vote support', async () => {
  const others = new OlderVoters();
  const clock = new SteppedClock();
  const node = await openNode(new SimulatedDisk(), {
    staticVoters,
    clock,
    send: (correlation, to, request) => network.send(correlation, to, request),
  });
  const { driver } = node;
  const network = networkTo(others, clock, driver);
  await driver.start();
  const isElected = (): boolean => {
    others.serve();
    return driver.role === 'leader';
  };
  await until(node, isElected, 20_000);
  assert.deepEqual(new Set(others.asked), new Set(['1 in epoch 1']));
});

test('a voter without pre-vote support is not counted if it is unreachable or lacks the Vote API', async () => {
  const others = new OlderVoters();
  const outcomes: string[] = [];
  const network = networkTo(others, new SteppedClock(), {
    onResponse: (correlation, response) =>
      outcomes.push(`${correlation} ${response.kind === 'vote' && response.granted}`),
    onNoResponse: (correlation) => outcomes.push(`${correlation} no-response`),
  });
  const [candidate, voter] = staticVoters as [Voter, Voter];
  const request = { kind: 'vote', candidate, voter, epoch: 1, lastOffset: 0, lastEpoch: 0, preVote: true } as const;
  const ask = async (correlation: number): Promise<void> => {
    network.send(correlation, voter.id, request);
    while (outcomes.length < correlation) {
      await turn();
      others.serve();
    }
  };
  await ask(1);
  others.servesVote = false;
  await ask(2);
  others.isThere = false;
  await ask(3);
  assert.deepEqual(outcomes, ['1 true', '2 no-response', '3 no-response']);
});
