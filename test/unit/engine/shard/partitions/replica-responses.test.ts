import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransportEvents } from '#engine/base/transport.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { Arena } from '#engine/ring/arena.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import { replicaResponses } from '#engine/shard/partitions/replica-responses.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const slabBytes = 64 * 1024;

function smallArena() {
  const limits = { slabs: 16, smallestBytes: 1024, largestBytes: slabBytes, reservedSlabs: [] };
  const arena = new Arena({ ...limits, holders: 1, self: 0, poison: true });
  const state = { freedCount: 0 };
  return { arena, state, allocate: replicaResponses(arena, 0, () => state.freedCount++) };
}

/** A client whose peer is the test. */
function connected() {
  const { arena, allocate } = smallArena();
  let events: TransportEvents;
  let open = (): void => {};
  const transport = { cork() {}, uncork() {}, write() {}, destroy() {} };
  const client = new RpcClient({
    connect: (given, onConnected) => {
      [events, open] = [given, onConnected];
      return transport as never;
    },
    clock: new SteppedClock(),
    clientId: 'follower',
    maxResponseBytes: 1 << 24,
    keptResponseBytes: 1 << 24,
    allocateResponse: allocate,
  });
  let correlationId = 0;
  /** Sends a request, and delivers `share` of a response that consists of sevens. */
  const exchange = (sizeBytes: number, onResponse: (response: Uint8Array | null) => void, share = 1): void => {
    client.send(apiKey.Fetch, 4, new Uint8Array(0), 1000, onResponse);
    if (correlationId === 0) open();
    const frame = Buffer.alloc(8 + sizeBytes, 7);
    frame.writeInt32BE(4 + sizeBytes);
    frame.writeInt32BE(correlationId++, 4);
    deliver(frame.subarray(0, frame.length * share));
  };
  const deliver = (bytes: Buffer): void => {
    for (let left = bytes; left.length > 0; ) {
      const length = left.copy(events.receiveBuffer());
      events.received(length);
      left = left.subarray(length);
    }
  };
  return { arena, client, exchange, deliver, lose: () => events.ended() };
}

const isIntact = (response: Uint8Array | null): boolean => response?.every((byte) => byte === 7) === true;

test('only large responses get arena memory, and never its last half', () => {
  const { arena, state, allocate } = smallArena();
  assert.equal(allocate(1023), undefined);
  const buffers = [1024, slabBytes, 3 * slabBytes, 4 * slabBytes, 2 * slabBytes].map(allocate);
  assert.deepEqual(
    buffers.map((buffer) => buffer?.bytes.length),
    [1024, slabBytes, 3 * slabBytes, undefined, 2 * slabBytes],
  );
  for (const buffer of buffers) buffer?.release();
  assert.deepEqual([arena.stats().freeSlabs, state.freedCount], [16, 4]);
});

test('a response in the arena is released after its callback, unless that takes it', () => {
  const { arena, client, exchange } = connected();
  const seen: unknown[] = [];
  for (const sizeBytes of [10, 2000, 3 * slabBytes, 9 * slabBytes, 2000]) {
    exchange(sizeBytes, (response) => seen.push([response!.length, isIntact(response), arena.stats().liveChunks]));
    assert.equal(arena.stats().liveChunks, 0);
  }
  assert.deepEqual(seen, [
    [10, true, 0],
    [2000, true, 1],
    [3 * slabBytes, true, 1],
    [9 * slabBytes, true, 0],
    [2000, true, 1],
  ]);
  let taken: [Uint8Array | null, (() => void) | undefined] = [null, undefined];
  exchange(5000, (response) => (taken = [response, client.takeResponse()]));
  exchange(5000, () => {});
  client.close();
  assert.ok(isIntact(taken[0]));
  taken[1]!();
  assert.equal(arena.stats().liveChunks, 0);
});

test('a lost connection releases an incomplete response, but not one that is being handled', () => {
  const partial = connected();
  partial.exchange(2 * slabBytes, (response) => assert.equal(response, null), 0.5);
  assert.equal(partial.arena.stats().liveChunks, 1);
  partial.lose();
  assert.equal(partial.arena.stats().liveChunks, 0);

  const { arena, client, exchange } = connected();
  let wasIntact = false;
  exchange(5000, (response) => {
    client.close();
    wasIntact = isIntact(response);
  });
  assert.deepEqual([wasIntact, arena.stats().liveChunks], [true, 0]);
});

test('bytes that no request has asked for take no arena memory', () => {
  const { arena, exchange, deliver } = connected();
  exchange(10, () => {});
  const start = Buffer.alloc(100);
  start.writeInt32BE(2 * slabBytes);
  deliver(start);
  assert.equal(arena.stats().liveChunks, 0);
});

test('responses in the arena do not make the buffer for the others grow', () => {
  const { arena, exchange } = connected();
  exchange(5 * slabBytes, () => {});
  const allocate = replicaResponses(arena, 0, () => {});
  while (allocate(slabBytes) !== undefined);
  let bufferBytes = 0;
  exchange(2 * slabBytes, (response) => void (bufferBytes = response!.buffer.byteLength));
  assert.ok(bufferBytes >= 2 * slabBytes && bufferBytes < 5 * slabBytes, `${bufferBytes}`);
});
