import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threadSockets } from '#engine/io/net/native-sockets.ts';
import { createDoorbells, ringDoorbell } from '#engine/ring/doorbell.ts';
import { Sleeper } from '#engine/ring/wait.ts';
import { acceptedConnection } from '../../../../support/worlds/accepted-connection.ts';
import { MemoryEvents, WriteLedger } from '../../../../support/worlds/memory-events.ts';

const sockets = threadSockets();
const skip = sockets === null ? 'sockets.c was not compiled' : false;
const enospc = -28;

test('a connection that the kernel does not watch any more is closed, and says why', { skip }, async (t) => {
  const events = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, events, 'here');
  client.pause();
  const { native } = sockets!;
  const { watch } = native;
  t.after(() => {
    native.watch = watch;
  });
  native.watch = () => enospc;
  // More than the kernel takes at once: the rest goes when the socket is said to be writable.
  const ledger = new WriteLedger();
  ledger.write(server, new Uint8Array(64 * 1024 * 1024));
  await events.until(() => events.closedWith !== null);
  assert.equal(events.closedWith?.error?.message, 'watch ENOSPC');
  assert.deepEqual(ledger.outcomes, [[true]]);
});

test('a peer that goes closes a connection that waits to be read, whatever it had sent', { skip }, async (t) => {
  const events = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, events, 'here');
  server.pauseReading(true);
  // What it sent is not read, which a closed connection responds to with a reset.
  client.on('error', () => {});
  client.end(new Uint8Array(1000));
  await events.until(() => events.closedWith !== null);
  assert.deepEqual([events.receivedBytes, events.hasEnded], ['here'.length, false]);
});

test('a connection that waited to be read has all that its peer sent meanwhile', { skip }, async (t) => {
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

test('a thread that sleeps is woken through its token each time, and takes its turn at once', { skip }, async (t) => {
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
