import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { directoryAssignmentLimits as limits } from '#engine/base/limits.ts';
import { DirectoryAssignments } from '#engine/controller-access/channel/directory-assignments.ts';
import { endDoubt, unknownSize } from '#engine/metadata/columns/partition-runtime.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import {
  type AssignReplicasToDirsRequest,
  decodeAssignReplicasToDirsRequest,
} from '#engine/protocol/generated/assign-replicas-to-dirs-request.js';
import { encodeAssignReplicasToDirsResponse } from '#engine/protocol/generated/assign-replicas-to-dirs-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { lostDirectory } from '#engine/replica/common/log-directory.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const first = 'moKf96qFXlheT5A2kpuclQ';
const second = '7QcLxkTZSFyaXNMz7lZTKg';
const unassigned = 'AAAAAAAAAAAAAAAAAAAAAQ';
const lost = 'AAAAAAAAAAAAAAAAAAAAAg';
const placed = { leader: 1, replicas: [2, 1], isr: [1], directories: [unassigned, unassigned] };

class Fixture {
  readonly broker = new FakeBroker();
  readonly clock = new SteppedClock();
  readonly asked: { request: AssignReplicasToDirsRequest; respond: (body: Uint8Array | null) => void }[] = [];
  readonly failures: unknown[] = [];
  areAssigned = true;
  readonly assignments = new DirectoryAssignments({
    nodeId: 1,
    metadata: this.broker.metadata,
    clock: this.clock,
    logger: new MemoryLogger(),
    directoryIds: [first, undefined, second],
    brokerEpoch: () => 40,
    areAssigned: () => this.areAssigned,
    send: (key, version, body, respond) => {
      assert.deepEqual([key, version], [apiKey.AssignReplicasToDirs, 0]);
      this.asked.push({ request: decodeAssignReplicasToDirsRequest(new Reader(body), 0), respond });
    },
  });

  async pass(): Promise<void> {
    this.clock.advance(limits.intervalMs);
    for (let turns = 0; turns < 20; turns++) await turn();
    assert.deepEqual(this.failures, []);
  }

  lies(topic: string, partition: number, directory: number): void {
    this.broker.metadata.runtime.setLogDirectory(this.broker.rowOf(topic, partition), directory);
  }

  told(): object[] {
    return this.asked.map(({ request }) => ({
      broker: [request.brokerId, request.brokerEpoch],
      directories: request.directories.map(({ id, topics }) => [
        id,
        topics.map(({ topicId, partitions }) => [topicId, partitions.map(({ partitionIndex }) => partitionIndex)]),
      ]),
    }));
  }
}

function respond(errorCode: number): Uint8Array {
  const writer = new Writer();
  encodeAssignReplicasToDirsResponse(writer, { errorCode, directories: [] }, 0);
  return writer.toBytes();
}

test('only replicas whose directory differs from the image are reported', async () => {
  const fixture = new Fixture();
  const a = fixture.broker.addTopic('a', { partitions: 4, state: placed });
  const b = fixture.broker.addTopic('b', { state: placed });
  fixture.broker.addTopic('known', { state: { ...placed, directories: [unassigned, second] } });
  fixture.broker.addTopic('others', { state: { ...placed, replicas: [2, 3] } });
  fixture.assignments.start();
  await fixture.pass();
  assert.deepEqual(fixture.asked, [], 'there are no logs yet');
  for (const partition of [0, 2]) fixture.lies('a', partition, 0);
  fixture.lies('a', 1, 2);
  fixture.lies('a', 3, 1);
  fixture.lies('b', 0, 2);
  fixture.lies('known', 0, 2);
  fixture.lies('others', 0, 0);
  await fixture.pass();
  assert.deepEqual(fixture.told(), [
    {
      broker: [1, 40n],
      directories: [
        [first, [[a, [0, 2]]]],
        [
          second,
          [
            [a, [1]],
            [b, [0]],
          ],
        ],
      ],
    },
  ]);
});

test('one request is sent at a time, and repeated until the image has the assignment', async () => {
  const fixture = new Fixture();
  fixture.broker.addTopic('a', { state: placed });
  fixture.lies('a', 0, 0);
  fixture.assignments.start();
  await fixture.pass();
  await fixture.pass();
  assert.equal(fixture.asked.length, 1);
  for (const reply of [respond(77), null, Uint8Array.of(1), respond(0)]) {
    fixture.asked.splice(0)[0]!.respond(reply);
    assert.equal(fixture.asked.length, 0);
    await fixture.pass();
    assert.equal(fixture.asked.length, 1);
  }
  fixture.assignments.close();
  fixture.asked.splice(0)[0]!.respond(null);
  await fixture.pass();
  assert.equal(fixture.asked.length, 0);
});

test('many assignments are split over several requests', async () => {
  const fixture = new Fixture();
  const count = limits.partitionsPerRequest + 10;
  fixture.broker.addTopic('a', { partitions: count, state: placed });
  for (let partition = 0; partition < count; partition++) fixture.lies('a', partition, 0);
  fixture.assignments.start();
  const told: number[] = [];
  for (let looks = 0; looks < 2; looks++) {
    await fixture.pass();
    const [{ request, respond: reply }] = fixture.asked.splice(0) as [(typeof fixture.asked)[number]];
    told.push(...request.directories[0]!.topics[0]!.partitions.map(({ partitionIndex }) => partitionIndex));
    reply(respond(0));
  }
  assert.deepEqual(told, [...Array(count).keys()]);
});

test("a lost log's replacement is reported once it has records or a leader exists (KAFKA-14139)", async () => {
  const fixture = new Fixture();
  const gone = 'W2oXNn0yT1uFbJmYtq3Zsw';
  const replaced = { ...placed, leader: -1, replicas: [1, 2], directories: [gone, unassigned] };
  const kept = fixture.broker.addTopic('kept', { partitions: 3, state: replaced });
  const led = fixture.broker.addTopic('led', { state: { ...replaced, leader: 2 } });
  const alone = { ...replaced, replicas: [1], directories: [gone] };
  const only = fixture.broker.addTopic('only', { state: alone });
  fixture.broker.addTopic('broken', { state: alone });
  for (const partition of [0, 1]) fixture.lies('kept', partition, 2);
  fixture.broker.metadata.runtime.setEnd(fixture.broker.rowOf('kept', 1), 5, 5, 100);
  fixture.lies('led', 0, 2);
  fixture.lies('broken', 0, lostDirectory);
  fixture.assignments.start();
  await fixture.pass();
  const inSecond = [
    [kept, [1]],
    [led, [0]],
  ];
  assert.deepEqual(fixture.told(), [
    {
      broker: [1, 40n],
      directories: [
        [second, inSecond],
        [first, [[only, [0]]]],
      ],
    },
  ]);
});

test('a replica whose log cannot be opened is reported as lost first, and restored once it opens', async () => {
  const fixture = new Fixture();
  const { runtime } = fixture.broker.metadata;
  const rows = limits.rowsPerLook + 1;
  const a = fixture.broker.addTopic('a', { partitions: rows, state: { ...placed, directories: [unassigned, first] } });
  const last = fixture.broker.rowOf('a', rows - 1);
  fixture.lies('a', rows - 1, 0);
  runtime.setUnusable(last, true);
  fixture.assignments.start();
  fixture.assignments.scanSoon(last);
  await fixture.pass();
  const toldOf = (directory: string) => [{ broker: [1, 40n], directories: [[directory, [[a, [rows - 1]]]]] }];
  assert.deepEqual(fixture.told(), toldOf(lost));
  fixture.asked.splice(0)[0]!.respond(respond(0));

  fixture.broker.write('a', rows - 1, { ...placed, leader: -1, replicas: [1], directories: [lost] });
  const found = { logDirectory: 0, logStartOffset: 0, logEndOffset: 0, highWatermark: 0, recoveryPoint: 0 };
  // After a restart, the log has been found but not opened yet.
  runtime.open(last, { ...found, sizeBytes: unknownSize });
  for (let looks = 0; looks < 3; looks++) await fixture.pass();
  assert.deepEqual(fixture.told(), []);
  runtime.open(last, { ...found, sizeBytes: 0 });
  for (let looks = 0; looks < 3; looks++) await fixture.pass();
  assert.deepEqual(fixture.told(), toldOf(first));
});

test('a lost replica with an empty log is reported again only if it knows that it lacks flushed records', async () => {
  const fixture = new Fixture();
  const state = { ...placed, leader: -1, replicas: [1, 2], directories: [lost, unassigned] };
  const a = fixture.broker.addTopic('a', { partitions: 3, state });
  const empty = { logDirectory: 0, logStartOffset: 0, logEndOffset: 0, highWatermark: 0, recoveryPoint: 0 };
  const { runtime } = fixture.broker.metadata;
  for (const [index, doubt] of [endDoubt.none, endDoubt.mayLackRecords, endDoubt.lacksFlushedRecords].entries()) {
    runtime.open(fixture.broker.rowOf('a', index), { ...empty, sizeBytes: 0 });
    runtime.setEndDoubt(fixture.broker.rowOf('a', index), doubt);
  }
  fixture.assignments.start();
  await fixture.pass();
  assert.deepEqual(fixture.told(), [{ broker: [1, 40n], directories: [[first, [[a, [2]]]]] }]);
});

test('nothing is reported to a controller that does not track directories yet', async () => {
  const fixture = new Fixture();
  fixture.areAssigned = false;
  fixture.broker.addTopic('a', { state: placed });
  fixture.lies('a', 0, 0);
  fixture.assignments.start();
  await fixture.pass();
  assert.deepEqual(fixture.told(), []);
  fixture.areAssigned = true;
  await fixture.pass();
  assert.equal(fixture.told().length, 1);
});
