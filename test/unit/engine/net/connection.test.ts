import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { UnreadMemory } from '#engine/net/unread-memory.ts';
import fc from '../../../support/samples/fast-check.ts';
import { freshRuns } from '../../../support/samples/seeds.ts';
import { ConnectionFixture, requestFrame } from '../../../support/worlds/connection-fixture.ts';

const mib = 1024 * 1024;

function bodies(fixture: ConnectionFixture): [number, number][] {
  return fixture.requests.map((bytes) => [bytes[0]!, bytes.length]);
}

test('frames are reassembled when split at any byte', async () => {
  const stream = Buffer.concat([requestFrame(1, 10), requestFrame(2, 1), requestFrame(3, 25)]);
  for (let splitAt = 0; splitAt <= stream.length; splitAt++) {
    const fixture = new ConnectionFixture({ echoes: true });
    fixture.transport.deliver(stream.subarray(0, splitAt));
    fixture.transport.deliver(stream.subarray(splitAt));
    await fixture.turn();
    assert.deepEqual(bodies(fixture), [
      [1, 10],
      [2, 1],
      [3, 25],
    ]);
    assert.equal(fixture.heldCounts, 0, `split at ${splitAt}`);
  }
});

test('frames arrive intact and in order for any frame and read sizes, without leaking memory', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 600_000 })), { maxLength: 12 }),
      fc.array(fc.oneof(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 1, max: 300_000 })), {
        minLength: 1,
        maxLength: 20,
      }),
      async (sizes, reads) => {
        const fixture = new ConnectionFixture({ echoes: true });
        const stream = Buffer.concat(sizes.map((size, index) => requestFrame(index, size)));
        for (let at = 0, read = 0; at < stream.length; read++) {
          const length = Math.max(reads[read % reads.length]!, Math.ceil(stream.length / 2000));
          fixture.transport.deliver(stream.subarray(at, at + length));
          at += length;
          await fixture.turn();
        }
        assert.deepEqual(
          bodies(fixture),
          sizes.map((size, index) => [index, size]),
        );
        for (const [index, bytes] of fixture.requests.entries()) assert.ok(bytes.every((byte) => byte === index));
        assert.deepEqual(Buffer.concat(fixture.transport.written), Buffer.concat(fixture.requests));
        fixture.transport.destroy();
        assert.deepEqual([fixture.heldCounts, fixture.heapKib], [0, 0]);
      },
    ),
    freshRuns(15),
  );
});

for (const [place, slabs] of [
  ['in a span', 12],
  ['on the heap', 6],
] as const) {
  test(`a frame larger than any chunk is stored ${place} within the budget, and then released`, async () => {
    const fixture = new ConnectionFixture({ slabs });
    const frame = requestFrame(7, 9 * mib);
    for (let at = 0; at < frame.length; at += 100_000) fixture.transport.deliver(frame.subarray(at, at + 100_000));
    await fixture.turn();
    assert.deepEqual(bodies(fixture), [[7, 9 * mib]]);
    assert.ok(fixture.requests[0]!.every((byte) => byte === 7));
    assert.ok(fixture.heapKib >= 9 * 1024);
    const [exchange] = fixture.started;
    assert.equal(exchange!.chunk === -1, place === 'on the heap');
    exchange!.respond([Buffer.from('done')]);
    await fixture.turn();
    fixture.transport.destroy();
    assert.deepEqual([fixture.heapKib, fixture.heldCounts], [0, 0]);
  });
}

test('only the start of a large frame is copied, once its peer has sent one of half its size', async (t) => {
  const fixture = new ConnectionFixture({ echoes: true, slabs: 24 });
  let copiedBytes = 0;
  t.mock.method(fixture.memory, 'countCopied', (bytes: number) => void (copiedBytes += bytes));
  const copiesOf = async (bytes: number): Promise<number> => {
    const [frame, before] = [requestFrame(7, bytes), copiedBytes];
    for (let at = 0; at < frame.length; at += mib) fixture.transport.deliver(frame.subarray(at, at + mib));
    await fixture.turn();
    assert.deepEqual(bodies(fixture).at(-1), [7, bytes]);
    return copiedBytes - before;
  };
  assert.ok((await copiesOf(5 * mib)) > 3 * mib);
  assert.ok((await copiesOf(10 * mib)) <= 2 * fixture.memory.landingBytes);
  fixture.transport.deliver(requestFrame(7, 21 * mib).subarray(0, mib));
  assert.equal(fixture.heapKib, 0, 'a declared size alone reserves nothing');
  fixture.transport.destroy();
  assert.equal(fixture.heldCounts, 0);
});

test('frames near the largest chunk size arrive, for any read size and preceding data', async () => {
  for (const before of [10, 300_000, 2 * mib]) {
    for (const quarters of [1, 2, 3, 4, 5, 6, 8, 11]) {
      for (const readBytes of [64 * 1024, 1_000_000, 20 * mib]) {
        const fixture = new ConnectionFixture({ echoes: true });
        const stream = Buffer.concat([
          requestFrame(1, before),
          requestFrame(2, quarters * mib - 4),
          requestFrame(3, 9),
        ]);
        for (let at = 0; at < stream.length; at += readBytes) {
          fixture.transport.deliver(stream.subarray(at, at + readBytes));
          // Memory is not short here, so reading must not pause: nothing would resume it.
          assert.ok(!fixture.transport.isPaused, `a frame of ${quarters} MiB, reads of ${readBytes}`);
          await fixture.turn();
        }
        const expected = [before, quarters * mib - 4, 9].map((size, index) => [index + 1, size]);
        assert.deepEqual(bodies(fixture), expected, `reads of ${readBytes}`);
        fixture.transport.destroy();
        assert.deepEqual([fixture.heldCounts, fixture.heapKib], [0, 0]);
      }
    }
  }
});

test('when the budget is used up, backpressure pauses reading until there is room', async () => {
  const fixture = new ConnectionFixture({ heapBudgetBytes: 1 });
  const word = new Int32Array(fixture.heapWord);
  word[0] = 1000;
  const frame = requestFrame(7, 9 * mib);
  for (let at = 0; at < frame.length; at += 1_000_000) fixture.transport.deliver(frame.subarray(at, at + 1_000_000));
  await fixture.turn();
  assert.ok(fixture.transport.isPaused);
  // A paused connection reads nothing more, however many turns pass.
  for (let i = 0; i < 20; i++) await fixture.turn();
  assert.ok(fixture.transport.isPaused);
  assert.equal(fixture.requests.length, 0);
  word[0] = 0;
  for (let i = 0; i < 20; i++) await fixture.turn();
  assert.deepEqual(bodies(fixture), [[7, 9 * mib]]);
});

test('a size prefix alone allocates nothing, and an invalid one closes the connection', async () => {
  const claims: [number, RegExp | undefined][] = [
    [0x7fffffff, /invalid receive \(size = 2147483647/],
    [-1, /invalid receive \(size = -1/],
    [1001, /invalid receive \(size = 1001/],
    [1000, undefined],
  ];
  for (const [size, reason] of claims) {
    const fixture = new ConnectionFixture({ requestMaxBytes: 1000 });
    const head = Buffer.alloc(4);
    head.writeInt32BE(size);
    fixture.transport.deliver(head);
    await fixture.turn();
    assert.equal(fixture.transport.isDestroyed, reason !== undefined, String(size));
    if (reason !== undefined) assert.match(fixture.closedFor!, reason);
  }
  const longTimeouts = new ConnectionFixture({ requestMaxBytes: 0x7fffffff });
  longTimeouts.transport.deliver(Buffer.from([0x7f, 0xff, 0xff, 0xff, 1, 2, 3]));
  await longTimeouts.turn();
  assert.equal(longTimeouts.transport.isDestroyed, false);
  assert.ok(longTimeouts.arena.stats().usedBytesByClass[0]! <= longTimeouts.memory.landingBytes + 1024);
  assert.equal(longTimeouts.heapKib, 0);
});

test('the memory held for an incomplete frame depends on the bytes received', async () => {
  const fixture = new ConnectionFixture();
  const frame = requestFrame(5, 3 * mib);
  const step = 500;
  for (let at = 0; at < 30_000; at += step) {
    fixture.transport.deliver(frame.subarray(at, at + step));
    const held = fixture.arena.stats().usedBytesByClass[0]! - fixture.memory.landingBytes;
    if (at + step < 16_384) assert.ok(held <= 4 * (at + step) + 1024, `${held} bytes for ${at + step}`);
    else assert.ok(held <= 256 * 1024);
  }
  await fixture.turn();
  assert.equal(fixture.requests.length, 0);
});

test('a frame that arrives byte by byte uses little memory until it is complete', async () => {
  const fixture = new ConnectionFixture({ echoes: true });
  const frame = requestFrame(5, 3000);
  for (const byte of frame) fixture.transport.deliver(Buffer.of(byte));
  await fixture.turn();
  assert.deepEqual(bodies(fixture), [[5, 3000]]);
  assert.equal(fixture.heldCounts, 0);
});

test('heldForPeer changes only when the peer completes a request', async () => {
  const fixture = new ConnectionFixture({ echoes: true });
  const { connection, transport } = fixture;
  assert.equal(connection.heldForPeer, undefined);
  // Like a Node stream, the transport already holds a chunk for the next read.
  transport.deliver(requestFrame(1, 200_000));
  await fixture.turn();
  const quiet = connection.heldForPeer;
  assert.notEqual(quiet, undefined);
  transport.deliver(requestFrame(2, 200_000).subarray(0, 100_000));
  await fixture.turn();
  assert.equal(connection.heldForPeer, quiet, 'part of a request is none');
  transport.deliver(requestFrame(2, 200_000).subarray(100_000));
  await fixture.turn();
  assert.notEqual(connection.heldForPeer, quiet);
  transport.deliver(requestFrame(3, 100));
  await fixture.turn();
  assert.equal(connection.heldForPeer, undefined);
});

test('a blocked request pauses reading without losing data', async () => {
  let may = false;
  const fixture = new ConnectionFixture({ mayStart: () => may, echoes: true });
  const sent = 400;
  for (let i = 0; i < sent; i++) fixture.transport.deliver(requestFrame(i, 5000));
  await fixture.turn();
  assert.equal(fixture.requests.length, 0);
  assert.ok(fixture.transport.isPaused);
  assert.ok(fixture.arena.stats().usedBytesByClass[0]! < mib, 'a blocked connection holds little');
  may = true;
  fixture.connection.proceed();
  for (let i = 0; i < 20; i++) await fixture.turn();
  assert.deepEqual(
    bodies(fixture),
    Array.from({ length: sent }, (_, i) => [i & 0xff, 5000]),
  );
});

test('a retried request that still may not start does not schedule another turn', () => {
  const fixture = new ConnectionFixture({ mayStart: () => false });
  fixture.transport.deliver(requestFrame(1, 10));
  fixture.memory.whenFreed(() => fixture.connection.proceed());
  fixture.connection.proceed();
  assert.equal(fixture.turnsRequested, 0);
  fixture.transport.destroy();
  assert.equal(fixture.turnsRequested, 1, 'its memory is free now');
});

test('queued complete frames still run after the peer disconnects, and then the connection closes', async () => {
  let may = false;
  const fixture = new ConnectionFixture({ mayStart: () => may });
  const last = requestFrame(3, 100);
  fixture.transport.deliver(Buffer.concat([requestFrame(1, 100), requestFrame(2, 100), last.subarray(0, 50)]));
  await fixture.turn();
  fixture.connection.ended();
  await fixture.turn();
  assert.deepEqual([fixture.requests.length, fixture.transport.isDestroyed], [0, false]);
  may = true;
  fixture.connection.proceed();
  await fixture.turn();
  assert.deepEqual(bodies(fixture), [
    [1, 100],
    [2, 100],
  ]);
  assert.ok(fixture.transport.isDestroyed);
  for (const exchange of fixture.started) exchange.respond([]);
  assert.deepEqual([fixture.heldCounts, fixture.heapKib], [0, 0]);
});

test('a connection is closed at once if its peer disconnects with nothing left to start', async () => {
  const fixture = new ConnectionFixture();
  fixture.transport.deliver(requestFrame(1, 100));
  await fixture.turn();
  fixture.connection.ended();
  assert.equal(fixture.closedFor, 'closed by the peer');
  fixture.started[0]!.respond([]);
  assert.equal(fixture.heldCounts, 0);
});

test('responses are sent in request order', async () => {
  const fixture = new ConnectionFixture();
  for (let i = 0; i < 4; i++) fixture.transport.deliver(requestFrame(i, 8));
  for (const index of [2, 1, 3]) fixture.started[index]!.respond([Buffer.of(index)]);
  await fixture.turn();
  assert.equal(fixture.transport.written.length, 0);
  fixture.started[0]!.respond([Buffer.of(0)]);
  await fixture.turn();
  assert.deepEqual([...Buffer.concat(fixture.transport.written)], [0, 1, 2, 3]);
});

test('an empty response keeps its position in the response order and sends no bytes', async () => {
  const fixture = new ConnectionFixture();
  for (let i = 0; i < 2; i++) fixture.transport.deliver(requestFrame(i, 8));
  fixture.started[1]!.respond([Buffer.of(1)]);
  await fixture.turn();
  assert.equal(fixture.transport.written.length, 0);
  fixture.started[0]!.respond([]);
  await fixture.turn();
  assert.deepEqual([...Buffer.concat(fixture.transport.written)], [1]);
});

test('no further requests start while the peer does not read its responses', async () => {
  const fixture = new ConnectionFixture({ echoes: true });
  fixture.transport.holdsWrites = true;
  const size = 2 * mib;
  for (let i = 0; i < 12; i++) {
    fixture.transport.deliver(requestFrame(i, size));
    await fixture.turn();
  }
  const before = fixture.requests.length;
  assert.ok(before < 12, `${before} were started`);
  fixture.transport.takeWrites();
  for (let i = 0; i < 50; i++) await fixture.turn();
  assert.deepEqual(
    bodies(fixture),
    Array.from({ length: 12 }, (_, i) => [i, size]),
  );
});

test('a closed connection releases its memory, but in-flight requests keep theirs until they end', async () => {
  const fixture = new ConnectionFixture();
  for (let i = 0; i < 3; i++) fixture.transport.deliver(requestFrame(i, 50_000));
  fixture.transport.deliver(requestFrame(9, 50_000).subarray(0, 20_000));
  const released: number[] = [];
  fixture.started[1]!.respond([Buffer.of(1)], [() => released.push(1)]);
  fixture.transport.destroy();
  assert.deepEqual(released, [1]);
  assert.ok(fixture.heldCounts > 0, 'requests under way keep their bytes');
  for (const index of [0, 2]) {
    const exchange = fixture.started[index]!;
    assert.ok(exchange.end > exchange.start);
    assert.ok(exchange.bytes.subarray(exchange.start, exchange.end).every((byte) => byte === index));
    exchange.respond([Buffer.of(index)], [() => released.push(index)]);
  }
  assert.deepEqual(released, [1, 0, 2]);
  assert.equal(fixture.heldCounts, 0);
  assert.equal(fixture.transport.written.length, 0);
  assert.equal(fixture.closedFor, 'closed');
});

test('an aborted request closes the connection', async () => {
  const fixture = new ConnectionFixture();
  for (let i = 0; i < 2; i++) fixture.transport.deliver(requestFrame(i, 8));
  fixture.started[0]!.abort('nonsense');
  assert.ok(fixture.transport.isDestroyed);
  assert.equal(fixture.closedFor, 'nonsense');
  fixture.started[1]!.respond([Buffer.of(1)]);
  await fixture.turn();
  assert.equal(fixture.transport.written.length, 0);
  assert.equal(fixture.heldCounts, 0);
});

test('each part of a response is released once sent, independently of the others', async () => {
  const fixture = new ConnectionFixture();
  const dones: (((failed: boolean) => void) | undefined)[] = [];
  fixture.transport.write = (_bytes, done) => void dones.push(done);
  fixture.transport.deliver(requestFrame(1, 10));
  const released: string[] = [];
  const parts = [Buffer.alloc(9), Buffer.alloc(90_000), Buffer.alloc(3), Buffer.alloc(80_000)];
  const releases = [undefined, () => released.push('a'), undefined, () => released.push('b')];
  fixture.started[0]!.respond(parts, releases);
  await fixture.turn();
  assert.deepEqual(
    dones.map((done) => done !== undefined),
    [false, true, false, true],
  );
  dones[1]!(false);
  assert.deepEqual(released, ['a']);
  dones[3]!(true);
  assert.deepEqual(released, ['a', 'b']);
});

test('an unread response counts with all the memory that it keeps alive', async () => {
  const fixture = new ConnectionFixture();
  fixture.transport.holdsWrites = true;
  for (let request = 0; request < 20; request++) {
    fixture.transport.deliver(requestFrame(request, 1));
    const memory = new Uint8Array(mib);
    fixture.started[request]?.respond([memory.subarray(0, 33), memory.subarray(33, 66)]);
    await fixture.turn();
  }
  const allowed = limits.unsentBytesPerConnection / mib + 1;
  assert.deepEqual([fixture.started.length, fixture.connection.unreadBytes], [allowed, allowed * mib]);
  fixture.transport.takeWrites();
  await fixture.turn();
  assert.deepEqual([fixture.started.length, fixture.connection.unreadBytes], [20, 0]);
});

test('requests without a response leave nothing behind an unread one', async (t) => {
  const fixture = new ConnectionFixture();
  const wrote = t.mock.method(UnreadMemory.prototype, 'wrote');
  fixture.transport.holdsWrites = true;
  for (let request = 0; request < 20; request++) {
    fixture.transport.deliver(requestFrame(request, 1));
    fixture.started[request].respond(request === 0 ? [new Uint8Array(10)] : []);
    await fixture.turn();
  }
  assert.equal(wrote.mock.callCount(), 1);
});

test('a held connection reads again when it is released, unless it was closed meanwhile', () => {
  for (const isClosed of [false, true]) {
    const { connection, transport } = new ConnectionFixture();
    connection.hold();
    if (isClosed) transport.destroy();
    connection.release();
    assert.equal(transport.isPaused, isClosed);
  }
});
