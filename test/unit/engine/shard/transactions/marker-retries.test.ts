import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transactionLimits } from '#engine/base/coordinator-limits.ts';
import { SharedMetadata } from '#engine/metadata/columns/shared-metadata.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Append } from '#engine/replica/appending/append.ts';
import { MarkerAppender, type MarkerAppenderOptions } from '#engine/shard/transactions/marker-appender.ts';
import { MarkerWriter, type MarkerWriterOptions } from '#engine/shard/transactions/marker-writer.ts';
import { checksum } from '#native/checksum.ts';
import { partitionState } from '../../../../support/worlds/partition-state.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const orders = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 2, replicas: [1, 2, 3] };

/** Node 1 commits a transaction with both partitions of `orders`, and one of a deleted topic. */
function committing(leader: number, hasOtherBrokers = true) {
  const { metadata } = new ShardGroup(1, [{ ...orders, leader }]);
  const clock = new SteppedClock();
  const sent: { to: number; partitions: number[]; respond(...codes: number[]): void }[] = [];
  const rowOf = (index: number) => metadata.topics.partitionRow(metadata.topics.findByNameString(orders.name), index);
  type Request = { markers: { topics: { partitionIndexes: number[] }[] }[] };
  const call = (to: number, _codecs: object, request: Request, onResponse: (response: object) => void): void => {
    const { partitionIndexes } = request.markers[0].topics[0];
    const respond = (...codes: number[]): void => {
      const partitions = codes.map((code, at) => ({ partitionIndex: partitionIndexes[at], errorCode: code }));
      onResponse({ markers: [{ producerId: 1n, topics: [{ name: orders.name, partitions }] }] });
    };
    sent.push({ to, partitions: partitionIndexes, respond });
  };
  const writer = new MarkerWriter({
    nodeId: 1,
    clock,
    metadata: new SharedMetadata(metadata.describe()),
    defer: (run) => clock.schedule(0, run),
    calls: hasOtherBrokers ? ({ call } as unknown as MarkerWriterOptions['calls']) : undefined,
    writeHere: (_owner, items, onResponse) => {
      const partitions = items.map(({ row }) => [0, 1].find((index) => rowOf(index) === row)!);
      sent.push({ to: 1, partitions, respond: (...codes) => onResponse(codes) });
    },
  });
  const coordinator = { isOver: false, completions: 0 };
  const topics = [
    { topic: 'deleted', partitions: [0] },
    { topic: orders.name, partitions: [0, 1] },
  ];
  writer.write(
    { transactionalId: 'id', producerId: 1n, epoch: 3, isCommit: true, transactionVersion: 2, topics },
    { leaderEpoch: 1, isOver: () => coordinator.isOver, call: () => coordinator.completions++ },
  );
  const elect = (index: number, id: number): void => {
    metadata.updatePartition(rowOf(index), partitionState({ leader: id, leaderEpoch: 1, replicas: [1, 2, 3] }), 2);
    writer.leadersChanged();
  };
  /** The requests so far, once the backoff has passed. */
  const requests = (): string[] => {
    clock.advance(transactionLimits.lookAgainMs);
    clock.advance(0);
    return sent.map(({ to, partitions }) => `${partitions} to ${to}`);
  };
  return { sent, coordinator, elect, requests };
}

for (const leader of [1, 2]) {
  const where = leader === 1 ? 'this broker' : 'another broker';

  test(`only the marker that ${where} has refused is sent again, and then the transaction completes`, () => {
    const { sent, coordinator, requests } = committing(leader);
    assert.deepEqual(requests(), [`0,1 to ${leader}`]);
    sent.pop()!.respond(0, errorCode.NOT_ENOUGH_REPLICAS);
    assert.deepEqual([requests(), coordinator.completions], [[`1 to ${leader}`], 0]);
    sent.pop()!.respond(errorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT);
    assert.deepEqual([requests(), coordinator.completions], [[], 1]);
  });

  test(`a coordinator that ${where} has fenced neither retries nor completes the transaction`, () => {
    const { sent, coordinator, requests } = committing(leader);
    requests();
    sent.pop()!.respond(errorCode.INVALID_PRODUCER_EPOCH, errorCode.TRANSACTION_COORDINATOR_FENCED);
    assert.deepEqual([requests(), coordinator.completions], [[], 0]);
  });
}

test('markers that a response omits are sent again, unless their coordinator has resigned', () => {
  const { sent, coordinator, requests } = committing(2);
  requests();
  sent.pop()!.respond();
  assert.deepEqual(requests(), ['0,1 to 2']);
  sent.pop()!.respond();
  coordinator.isOver = true;
  assert.deepEqual([requests(), coordinator.completions], [[], 0]);
});

test('a marker waits until its partition has a leader that can be reached', () => {
  const leaderless = committing(-1);
  assert.deepEqual(leaderless.requests(), []);
  leaderless.elect(0, 0);
  assert.deepEqual(leaderless.requests(), ['0 to 0']);
  const alone = committing(2, false);
  assert.deepEqual(alone.requests(), []);
  alone.elect(1, 1);
  assert.deepEqual(alone.requests(), ['1 to 1']);
});

test('a marker in flight is sent again only to a new leader, and only that response counts', () => {
  const { sent, coordinator, elect, requests } = committing(2);
  requests();
  elect(0, -1);
  elect(0, 2);
  assert.deepEqual(requests(), ['0,1 to 2']);
  elect(1, 0);
  assert.deepEqual(requests(), ['0,1 to 2', '1 to 0']);
  sent.shift()!.respond(0, 0);
  elect(0, 3);
  assert.deepEqual([requests(), coordinator.completions], [['1 to 0'], 0]);
  sent.shift()!.respond(0);
  assert.equal(coordinator.completions, 1);
});

test("a transaction's offsets take effect only in the partitions whose marker is committed", () => {
  const appends: Append[] = [];
  const events: unknown[] = [];
  const replicas = { append: (_row: number, _generation: number, append: Append) => appends.push(append) };
  const appender = new MarkerAppender({
    replicas: replicas as unknown as MarkerAppenderOptions['replicas'],
    clock: new SteppedClock(),
    checksum,
    sharedMs: () => 5,
    ended: (...ended) => events.push(ended),
  });
  const marker = { topicGeneration: 0, producerId: 7n, producerEpoch: 1, isCommit: true, coordinatorEpoch: 0 };
  appender.write(
    [3, 4].map((row) => ({ ...marker, row, transactionVersion: 2 })),
    (codes) => events.push(codes),
  );
  assert.partialDeepStrictEqual(appends[0], {
    acks: -1,
    origin: 'coordinator',
    transactionVersion: 2,
    verifiedAtMs: 5,
  });
  for (const append of appends) append.beginWait();
  appends[0].fail(errorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(events.length, 0);
  appends[1].succeed();
  assert.deepEqual(events, [
    [4, 7n, true],
    [errorCode.NOT_LEADER_OR_FOLLOWER, 0],
  ]);
});
