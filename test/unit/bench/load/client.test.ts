/** Runs the load client against a server whose response timing the test controls. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { produceFrames } from '#bench/load/frames.ts';
import { type Round, runClient } from '#bench/load/run-client.ts';
import { startSink } from '#bench/sink/sink.ts';
import type { Target } from '#bench/target.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';

const topic = { name: 'bench', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 3 };
const shape = { recordBytes: 10, records: 1 };
const usual = { threads: 1, acks: -1, gather: 1, maxBytes: Number.MAX_SAFE_INTEGER };

test('at a fixed rate, every scheduled request is sent and counted with any number of threads', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  for (const threads of [1, 3]) {
    const frames = await produceFrames({ topic, connections: 20, shape, acks: -1 });
    const sink = await startSink(frames);
    try {
      const load = { ...usual, threads, connections: 20, inFlight: 5, warmUpMs: 100, durationMs: 400, rate: 50 };
      const round = await runClient(sink, frames, load);
      // 20 connections at 50 requests/s send 400 after the warm-up, give or take one on the boundaries.
      assert.ok(round.requests >= 399 && round.requests <= 401, `${round.requests} requests`);
      assert.ok(round.allRequests >= 499 && round.allRequests <= 501, `${round.allRequests} requests`);
    } finally {
      await sink.stop();
    }
  }
});

test('the latency of a stalled request is measured from its scheduled time, not its send time', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const stallMs = 400;
  const round = await againstStall(t, stallMs, { durationMs: stallMs, rate: 100 });
  // One request is in flight, and all are due before the first response. Measured from their send times, the later
  // requests would look fast.
  assert.equal(round.requests, 41);
  // Node's timers may fire a millisecond early.
  assert.ok(round.latencyUs.max >= (stallMs - 1) * 1000, `${round.latencyUs.max} us at most`);
  assert.ok(round.latencyUs.p50 >= (stallMs / 2 - 20) * 1000, `${round.latencyUs.p50} us for half of them`);
});

test('at full speed, latency is measured from when a request gets its in-flight slot, even if the socket is full', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const [stallMs, inFlight] = [600, 40];
  const large = { recordBytes: 1000, batchBytes: 1_000_000 };
  const frames = await produceFrames({ topic, connections: 1, shape: large, acks: -1 });
  const target = await serve(t, (socket) => {
    let [bytes, responded, maxResponses] = [0, 0, inFlight];
    const respond = () => {
      const whole = Math.min(maxResponses, Math.floor(bytes / frames.frames[0].bytes.length));
      for (; responded < whole; responded++) socket.write(frames.responses[0]);
    };
    socket.pause().on('data', (chunk) => {
      bytes += chunk.length;
      respond();
    });
    setTimeout(() => socket.resume(), stallMs);
    // The client waits for the later requests, but does not measure responses that come after the round.
    setTimeout(() => {
      maxResponses = Number.POSITIVE_INFINITY;
      respond();
    }, 5 * stallMs);
  });
  const load = { ...usual, connections: 1, inFlight, warmUpMs: 0, durationMs: 2 * stallMs };
  const { latencyUs } = await runClient(target, frames, load);
  // The kernel takes only the first few requests before the stall ends.
  assert.ok(latencyUs.p50 >= 0.9 * stallMs * 1000, `${latencyUs.p50} us for half of them`);
});

test('a run without any response continues until the first one arrives', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const round = await againstStall(t, 400, { warmUpMs: 20, durationMs: 20 });
  assert.equal(round.requests, 1);
  // The round lasts from the end of the warm-up to that response, beyond the requested duration.
  assert.ok(round.seconds > 0.2, `${round.seconds} s`);
});

test('with acks=0, the client counts only the requests sent after the warm-up', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const frames = await produceFrames({ topic, connections: 3, shape, acks: 0 });
  const sink = await startSink(frames);
  try {
    const load = { ...usual, acks: 0, connections: 3, inFlight: 1, warmUpMs: 1000, durationMs: 1000 };
    const round = await runClient(sink, frames, load);
    assert.ok(round.requests > 0 && round.allRequests > round.requests, JSON.stringify(round));
    // The duration excludes the warm-up.
    assert.ok(round.seconds > 0 && round.seconds <= round.allSeconds - 1, JSON.stringify(round));
    assert.equal(round.bytesSent, round.requests * frames.frames[0].bytes.length);
  } finally {
    await sink.stop();
  }
});

test('the request rate also applies with acks=0', async (t) => {
  if (findProgram('cc') === null && !skipForWant(t, 'a C compiler')) return;
  const frames = await produceFrames({ topic, connections: 3, shape, acks: 0 });
  const sink = await startSink(frames);
  try {
    const load = { ...usual, acks: 0, connections: 3, inFlight: 1, warmUpMs: 0, durationMs: 200, rate: 100 };
    const round = await runClient(sink, frames, load);
    // Each connection sends 100 requests/s. The first starts immediately, and the others follow.
    assert.ok(round.requests >= 60 && round.requests <= 62, `${round.requests} requests`);
  } finally {
    await sink.stop();
  }
});

/**
 * Runs one connection with one request in flight against a server that stalls for `stallMs` after the first request.
 */
async function againstStall(
  t: TestContext,
  stallMs: number,
  load: { readonly durationMs: number; readonly warmUpMs?: number; readonly rate?: number },
): Promise<Round> {
  const frames = await produceFrames({ topic, connections: 1, shape, acks: -1 });
  const target = await serve(t, (socket) => respondAfter(socket, stallMs, frames.responses[0]));
  return runClient(target, frames, { ...usual, warmUpMs: 0, ...load, connections: 1, inFlight: 1 });
}

async function serve(t: TestContext, accepted: (socket: Socket) => void): Promise<Target> {
  const server = createServer((socket) => {
    // The client disconnects when it is done, even with responses in flight.
    socket.on('error', (error: NodeJS.ErrnoException) => assert.ok(['ECONNRESET', 'EPIPE'].includes(error.code ?? '')));
    accepted(socket);
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  assert.ok(address !== null && typeof address === 'object');
  return { name: 'sink', port: address.port, pid: process.pid, startMs: null, stop: () => Promise.resolve('') };
}

function respondAfter(socket: Socket, stallMs: number, response: Buffer): void {
  let bytes = Buffer.alloc(0);
  let owed = 0;
  let isOpen = false;
  const respondToAll = () => {
    for (; owed > 0; owed--) socket.write(response);
  };
  socket.once('data', () =>
    setTimeout(() => {
      isOpen = true;
      respondToAll();
    }, stallMs),
  );
  socket.on('data', (chunk) => {
    bytes = Buffer.concat([bytes, chunk]);
    for (; bytes.length >= 4 && bytes.length >= bytes.readUInt32BE(0) + 4; owed++)
      bytes = bytes.subarray(bytes.readUInt32BE(0) + 4);
    if (isOpen) respondToAll();
  });
}
