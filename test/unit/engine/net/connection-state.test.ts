import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionFixture, requestFrame } from '../../../support/worlds/connection-fixture.ts';

/** A connection that has received one request, which was blocked at first and could start at the next retry. */
function withWaitingRequest(): ConnectionFixture {
  let mayStart = false;
  const fixture = new ConnectionFixture({ mayStart: () => mayStart });
  fixture.transport.deliver(requestFrame(1, 100));
  mayStart = true;
  return fixture;
}

test('a held connection is not read until it is released', async () => {
  const fixture = new ConnectionFixture();
  fixture.connection.hold();
  fixture.transport.deliver(requestFrame(1, 100));
  fixture.connection.proceed();
  fixture.connection.unmute();
  await fixture.turn();
  assert.equal(fixture.requests.length, 0);
  fixture.connection.release();
  await fixture.turn();
  assert.equal(fixture.requests.length, 1);
});

test('a muted connection neither reads nor starts a received request until it is unmuted', () => {
  for (const held of [undefined, 'kept', 'dropped'] as const) {
    const { connection, transport, requests } = withWaitingRequest();
    connection.mute(held);
    connection.hold();
    connection.release();
    connection.proceed();
    assert.deepEqual([requests.length, transport.isPaused], [0, true]);
    connection.unmute();
    assert.deepEqual([requests.length, transport.isPaused], [1, false]);
  }
});

test('a waiting request counts as memory that the peer holds only while a quota refuses to start it', () => {
  const { connection } = new ConnectionFixture({ mayStart: () => false });
  connection.receiveBuffer().set(requestFrame(1, 100));
  connection.received(104);
  connection.mute();
  assert.equal(connection.heldForPeer, undefined);
  connection.mute('kept');
  assert.notEqual(connection.heldForPeer, undefined);
  connection.unmute();
  assert.equal(connection.heldForPeer, undefined);
});

test('a draining connection starts no request until it stops draining', () => {
  const { connection, transport, requests } = withWaitingRequest();
  connection.drain();
  assert.deepEqual([requests.length, transport.isPaused, connection.mayMove], [0, true, true]);
  connection.stopDraining();
  assert.deepEqual([requests.length, transport.isPaused], [1, false]);
});

test('a draining connection whose peer disconnects runs its received requests and closes', () => {
  const fixture = withWaitingRequest();
  fixture.connection.drain();
  fixture.connection.ended();
  assert.deepEqual([fixture.requests.length, fixture.closedFor], [1, 'closed by the peer']);
});

test('a connection whose peer has disconnected cannot move, even after a drain', () => {
  const fixture = withWaitingRequest();
  const { connection } = fixture;
  connection.mute('kept');
  connection.ended();
  connection.drain();
  connection.stopDraining();
  assert.deepEqual([connection.mayMove, connection.isClosed], [false, false]);
  connection.unmute();
  assert.deepEqual([fixture.requests.length, fixture.closedFor], [1, 'closed by the peer']);
});

test('a closed connection stays closed', () => {
  const fixture = withWaitingRequest();
  const { connection } = fixture;
  connection.destroy('idle');
  for (const event of ['drain', 'stopDraining', 'ended', 'unmute', 'release'] as const) {
    connection[event]();
    assert.equal(connection.isClosed, true, event);
  }
  assert.deepEqual([fixture.requests.length, fixture.closedFor], [0, 'idle']);
});
