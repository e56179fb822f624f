import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnLimits } from '#engine/base/turn-limits.ts';
import { threadSockets } from '#engine/io/net/native-sockets.ts';
import type { NativeTransport } from '#engine/io/net/native-transport.ts';
import { turnTimer } from '#engine/io/turn-timer.ts';
import { createDoorbells, ringDoorbell } from '#engine/ring/doorbell.ts';
import { Sleeper } from '#engine/ring/wait.ts';
import { pollOut } from '#native/sockets.ts';
import { acceptedConnection } from '../../../../support/worlds/accepted-connection.ts';
import { MemoryEvents, WriteLedger } from '../../../../support/worlds/memory-events.ts';

const sockets = threadSockets();
const skip = sockets === null ? 'sockets.c was not compiled' : false;
const enospc = -28;

test('a connection that the kernel no longer polls is closed with a reason', { skip }, async (t) => {
  const events = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, events, 'here');
  client.pause();
  const { native } = sockets!;
  const { watch } = native;
  t.after(() => {
    native.watch = watch;
  });
  native.watch = () => enospc;
  // This exceeds the socket buffer, so the rest is sent when the socket becomes writable.
  const ledger = new WriteLedger();
  ledger.write(server, new Uint8Array(64 * 1024 * 1024));
  await events.until(() => events.closedWith !== null);
  assert.equal(events.closedWith?.error?.message, 'watch ENOSPC');
  assert.deepEqual(ledger.outcomes, [[true]]);
});

test("a peer's disconnect closes a paused connection, even with unread data", { skip }, async (t) => {
  const events = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, events, 'here');
  server.pauseReading(true);
  // Closing a connection with unread data causes a reset.
  client.on('error', () => {});
  client.end(new Uint8Array(1000));
  await events.until(() => events.closedWith !== null);
  assert.deepEqual([events.receivedBytes, events.hasEnded], ['here'.length, false]);
});

test('a resumed connection receives everything that was sent during the pause', { skip }, async (t) => {
  const events = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, events, 'here');
  server.pauseReading(true);
  await new Promise((resolve) => client.write(new Uint8Array(1000), resolve));
  await new Promise((resolve) => setTimeout(resolve, 20));
  assert.deepEqual([events.receivedBytes, events.closedWith], ['here'.length, null]);
  server.resumeReading();
  await events.until(() => events.receivedBytes === 'here'.length + 1000);
  client.end();
  await events.until(() => events.hasEnded);
});

test('a blocked write continues after a read event that was polled before the pause', { skip }, async (t) => {
  const { server, client } = await acceptedConnection(t, new MemoryEvents(), 'here');
  const watch = t.mock.method(sockets!.native, 'watch');
  const ledger = new WriteLedger();
  const sentBytes = 64 * 1024 * 1024;
  // An earlier event of the same poll pauses the connection and writes to it.
  server.pauseReading();
  ledger.write(server, new Uint8Array(sentBytes));
  (server as NativeTransport).readable();
  assert.equal(watch.mock.calls.at(-1)!.arguments[1], pollOut);
  let receivedBytes = 0;
  for await (const chunk of client) {
    receivedBytes += chunk.length;
    if (receivedBytes === sentBytes) break;
  }
  assert.deepEqual(ledger.outcomes, [[false]]);
});

test('the wake token always wakes a sleeping thread, which runs a turn immediately', { skip }, async (t) => {
  // A wait for the doorbell does not keep the event loop alive.
  const keepAlive = setInterval(() => {}, 1000);
  t.after(() => clearInterval(keepAlive));
  const doorbells = createDoorbells(1);
  const order: string[] = [];
  let woken = (): void => {};
  const onRing = (): void => {
    setImmediate(() => woken());
    sockets!.defer(() => order.push('turn'));
  };
  const sleeper = new Sleeper(doorbells, 0, onRing, (listener) => sockets!.onWake(listener));
  for (let round = 1; round <= 3; round++) {
    sleeper.prepareToSleep();
    assert.equal(sleeper.sleep(), true);
    assert.equal(ringDoorbell(new Int32Array(doorbells), 0, sockets!.native.wake), true);
    const turns = await new Promise((resolve) => {
      woken = () => resolve(order.length);
    });
    assert.equal(turns, round);
  }
  assert.throws(() => sockets!.native.wake(4000), /the token of a thread/);
});

test('a turn with no time budget serves small and prioritized connections, then one bulk connection', {
  skip,
}, async (t) => {
  t.mock.property(turnLimits as { socketsMs: number }, 'socketsMs', 0);
  t.mock.property(turnLimits, 'bulkBytes', 10);
  const names = ['bulk 1', 'bulk 2', 'bulk 3', 'follower', 'small'];
  const textOf = (name: string): string => 'x'.repeat(name === 'small' ? 1 : 10);
  const peers = [];
  for (const name of names) {
    const events = new MemoryEvents();
    peers.push({ name, events, ...(await acceptedConnection(t, events, textOf(name))) });
  }
  peers[3].server.prioritize!();
  await new Promise(setImmediate);
  const turns: string[][] = [[]];
  const served = Promise.withResolvers<void>();
  t.mock.property(turnTimer, 'onEnd', () => (turns.flat().length === names.length ? served.resolve() : turns.push([])));
  for (const { name, events, client } of peers) {
    events.onEvent = () => turns.at(-1)!.push(name.split(' ')[0]);
    client.write(textOf(name));
  }
  // The kernel delivers all writes before this thread polls.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  await served.promise;
  assert.deepEqual(
    turns.map((turn) => [turn.length, turn.at(-1)]),
    [
      [3, 'bulk'],
      [1, 'bulk'],
      [1, 'bulk'],
    ],
  );
  for (const { server } of peers) server.destroy();
});

test('a connection sends no more than its budget in one turn, and the rest later', { skip }, async (t) => {
  t.mock.property(turnLimits, 'sentBytes', 1000);
  const { server, client } = await acceptedConnection(t, new MemoryEvents(), 'here');
  const pieces = Array.from({ length: 20 }, (_, index) => Buffer.alloc(500, index));
  let sentCount = 0;
  server.cork();
  for (const piece of pieces) server.write(piece, () => sentCount++);
  server.uncork();
  assert.equal(sentCount, 2);
  server.end();
  assert.deepEqual(Buffer.concat(await client.toArray()), Buffer.concat(pieces));
});
