import assert from 'node:assert/strict';
import { createServer, type Server, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { PeerFailures } from '#engine/base/failure-log.ts';
import { rpcLimits } from '#engine/base/limits.ts';
import { systemClock } from '#engine/io/clock.ts';
import { connect } from '#engine/io/net/connect.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { RpcClient } from '#engine/rpc/rpc-client.ts';
import { freePort } from '../../../support/nodes/free-port.ts';
import { FakeTransport } from '../../../support/worlds/fake-transport.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

const maxResponseBytes = 1000;
/** A flexible version, whose response header has tagged fields. */
const flexible = { key: apiKey.Vote, version: 2 };
const plain = { key: apiKey.Fetch, version: 11 };

function fixture() {
  const clock = new SteppedClock();
  const transports: FakeTransport[] = [];
  const logger = new MemoryLogger();
  const counted = { failures: 0 };
  const client = new RpcClient({
    failures: new PeerFailures({ clock, logger, count: () => counted.failures++ }).ofNode(2, '::1', 9092),
    connect: (events, connected) => {
      const transport = new FakeTransport(events, connected);
      transports.push(transport);
      return transport;
    },
    clock,
    clientId: 'raft-1',
    maxResponseBytes,
  });
  const responses: [string, string | null][] = [];
  const send = (name: string, timeoutMs = 1000, api: { readonly key: number; readonly version: number } = flexible) =>
    client.send(api.key, api.version, Buffer.from(name), timeoutMs, (response) =>
      responses.push([name, response === null ? null : Buffer.from(response).toString()]),
    );
  return { clock, transports, client, responses, send, logger, counted };
}

function frame(correlationId: number, body: string, tags = Buffer.from([0])): Buffer {
  const head = Buffer.alloc(8);
  head.writeInt32BE(4 + tags.length + body.length, 0);
  head.writeInt32BE(correlationId, 4);
  return Buffer.concat([head, tags, Buffer.from(body)]);
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('RpcClient', () => {
  it('logs each reason for a failure once with the peer, counts every failure, and logs the recovery', () => {
    const { clock, transports, send, logger, counted } = fixture();
    const attempt = (end: (transport: FakeTransport) => void): void => {
      clock.advance(rpcLimits.reconnectBackoffMaxMs);
      send('a');
      end(transports.at(-1)!);
    };
    for (let round = 0; round < 3; round++)
      attempt(({ events }) => events.closed(new Error('certificate has expired')));
    attempt(({ events }) =>
      events.closed(new AggregateError([new Error('ECONNREFUSED a'), new Error('ECONNREFUSED b')])),
    );
    attempt((transport) => {
      transport.connected();
      transport.receive(frame(0, 'A'.repeat(2 * maxResponseBytes)));
    });
    attempt((transport) => {
      transport.connected();
      transport.receive(frame(0, 'A'));
      // An idle connection may be closed.
      transport.events.ended();
    });
    const peer = { node: 2, address: '[::1]:9092' };
    assert.deepEqual(
      logger.lines.map(({ level, fields }) => [level, fields]),
      [
        ['warn', { ...peer, reason: 'certificate has expired' }],
        ['info', { ...peer, reason: 'ECONNREFUSED a; ECONNREFUSED b' }],
        ['warn', { ...peer, reason: 'a response is unexpected, malformed or larger than 1000 bytes' }],
        ['info', peer],
      ],
    );
    assert.equal(counted.failures, 5);
  });

  it('gives up a connection attempt that gets no response, and retries', () => {
    const { clock, transports, responses, send } = fixture();
    send('a', 60_000);
    clock.advance(rpcLimits.connectMs);
    assert.deepEqual(responses, [['a', null]]);
    send('b', 60_000);
    clock.advance(rpcLimits.reconnectBackoffMs);
    assert.equal(transports.length, 2);
    transports[1]!.connected();
    // An established connection is no longer subject to the connect timeout.
    clock.advance(rpcLimits.connectMs);
    assert.equal(transports[1]!.takeFrames().length, 1);
    assert.equal(responses.length, 1);
  });

  it('connects on the first request, sends queued requests, and pipelines', () => {
    const { transports, responses, send } = fixture();
    assert.equal(transports.length, 0);
    send('a');
    send('b');
    const transport = transports[0]!;
    assert.deepEqual(transport.takeFrames(), []);
    transport.connected();
    send('c');
    const frames = transport.takeFrames();
    assert.equal(frames.length, 3);
    const [first] = frames;
    assert.equal(first!.readInt16BE(0), flexible.key);
    assert.equal(first!.readInt16BE(2), flexible.version);
    assert.equal(first!.subarray(10, 16).toString(), 'raft-1');
    assert.equal(first!.subarray(16).toString(), '\0a');
    assert.deepEqual(
      frames.map((each) => each.readInt32BE(4)),
      [0, 1, 2],
    );
    transport.receive(Buffer.concat([frame(0, 'A'), frame(1, 'B', Buffer.from([1, 5, 2, 7, 7])), frame(2, '')]));
    assert.deepEqual(responses, [
      ['a', 'A'],
      ['b', 'B'],
      ['c', ''],
    ]);
    assert.equal(transports.length, 1);
  });

  it('reassembles frames however the stream is split', () => {
    for (const chunkBytes of [1, 3, 4, 5, 9]) {
      const { transports, responses, send } = fixture();
      send('a');
      send('b');
      transports[0]!.connected();
      const bytes = Buffer.concat([frame(0, 'A'.repeat(100)), frame(1, 'B')]);
      for (let at = 0; at < bytes.length; at += chunkBytes) transports[0]!.receive(bytes.subarray(at, at + chunkBytes));
      assert.deepEqual(responses, [
        ['a', 'A'.repeat(100)],
        ['b', 'B'],
      ]);
    }
  });

  it('fails requests at once when a connection is refused, and backs off exponentially', () => {
    const { clock, transports, responses, send } = fixture();
    const gaps: number[] = [];
    let lastMs = 0;
    for (let round = 0; round < 8; round++) {
      send(`r${round}`, 10_000);
      while (transports.length === round) clock.advance(1);
      gaps.push(clock.monotonicMs() - lastMs);
      lastMs = clock.monotonicMs();
      transports[round]!.events.closed(new Error('refused'));
      assert.deepEqual(responses.at(-1), [`r${round}`, null]);
    }
    const max = rpcLimits.reconnectBackoffMaxMs;
    assert.deepEqual(gaps, [0, 1, 50, 100, 200, 400, 800, max]);
  });

  it('resets its backoff on the first response', () => {
    const { clock, transports, responses, send } = fixture();
    send('a');
    transports[0]!.events.closed(undefined);
    send('b');
    clock.advance(1);
    transports[1]!.events.closed(undefined);
    send('c');
    clock.advance(rpcLimits.reconnectBackoffMs);
    transports[2]!.connected();
    transports[2]!.receive(frame(0, 'C'));
    transports[2]!.events.closed(undefined);
    send('d');
    clock.advance(1);
    assert.equal(transports.length, 4);
    assert.deepEqual(responses, [
      ['a', null],
      ['b', null],
      ['c', 'C'],
    ]);
  });

  it('backs off from a peer that accepts connections and then closes them', () => {
    const { clock, transports, send } = fixture();
    for (let round = 0; round < 20; round++) {
      send('a', 1);
      clock.advance(10);
      const transport = transports.at(-1)!;
      if (transport.isDestroyed) continue;
      transport.connected();
      transport.events.ended();
    }
    assert.ok(transports.length <= 4, `${transports.length} connections in 200 ms`);
  });

  it('times out and drops the connection, even while connecting or backing off', () => {
    const { clock, transports, responses, send } = fixture();
    send('a', 100);
    send('b', 5000);
    clock.advance(99);
    assert.deepEqual(responses, []);
    clock.advance(1);
    assert.deepEqual(responses, [['a', null]]);
    transports[0]!.connected();
    send('c', 100);
    clock.advance(100);
    assert.deepEqual(responses, [
      ['a', null],
      ['b', null],
      ['c', null],
    ]);
    assert.ok(transports[0]!.isDestroyed);
    transports[0]!.receive(frame(0, 'late'));
    transports[0]!.events.closed(undefined);
    assert.equal(responses.length, 3);
  });

  it('closes a connection whose responses are too large, too small, or unsolicited', () => {
    const tooLarge = Buffer.alloc(4);
    tooLarge.writeInt32BE(maxResponseBytes + 1);
    const negative = Buffer.alloc(4, 0xff);
    const cases = [tooLarge, negative, Buffer.from([0, 0, 0, 3]), frame(7, 'x'), frame(0, '', Buffer.alloc(0))];
    for (const bytes of cases) {
      const { transports, responses, send } = fixture();
      send('a');
      transports[0]!.connected();
      transports[0]!.receive(bytes);
      assert.deepEqual(responses, [['a', null]]);
      assert.ok(transports[0]!.isDestroyed);
    }
    const { transports, responses, send } = fixture();
    send('a', 1000, plain);
    transports[0]!.connected();
    transports[0]!.receive(frame(0, '', Buffer.alloc(0)));
    assert.deepEqual(responses, [['a', '']]);
  });

  it('rejects requests over the pending request limit', () => {
    const { clock, responses, send } = fixture();
    for (let n = 0; n < rpcLimits.pendingRequests; n++) send(`${n}`);
    send('one too many');
    assert.deepEqual(responses, []);
    clock.advance(0);
    assert.deepEqual(responses, [['one too many', null]]);
  });

  it('completes in-flight and later requests with null once it is closed', () => {
    const { clock, transports, client, responses, send } = fixture();
    send('a');
    transports[0]!.connected();
    send('b');
    client.close();
    send('c');
    clock.advance(0);
    assert.deepEqual(responses, [
      ['a', null],
      ['b', null],
      ['c', null],
    ]);
    assert.ok(transports[0]!.isDestroyed);
    clock.advance(10_000);
    assert.equal(transports.length, 1);
  });
});

function listening(t: TestContext, serve: (socket: Socket) => void, port: number): Promise<Server> {
  const server = createServer(serve);
  t.after(() => server.close());
  return new Promise((resolve) => server.listen(port, '127.0.0.1', () => resolve(server)));
}

describe('RpcClient over sockets', () => {
  it('reconnects when the server is replaced on the same port', async (t) => {
    const sockets = new Set<Socket>();
    const echo = (socket: Socket): void => {
      sockets.add(socket);
      socket.on('error', () => {});
      socket.on('data', (bytes) => {
        // Assumes that each read holds one whole request, which is true in this test.
        const correlationId = bytes.readInt32BE(8);
        socket.write(frame(correlationId, bytes.subarray(4 + 8 + 2 + 'client'.length + 1).toString()));
      });
    };
    const port = await freePort();
    const first = await listening(t, echo, port);
    const client = new RpcClient({
      connect: (events, connected) => connect({ host: '127.0.0.1', port, events, connected }),
      clock: systemClock,
      clientId: 'client',
      maxResponseBytes: 1_000_000,
    });
    t.after(() => client.close());
    const ask = (body: string): Promise<string | null> =>
      new Promise((resolve) => {
        client.send(flexible.key, flexible.version, Buffer.from(body), 10_000, (response) =>
          resolve(response === null ? null : Buffer.from(response).toString()),
        );
      });
    assert.equal(await ask('one'), 'one');
    const closed = new Promise((resolve) => first.close(resolve));
    for (const socket of sockets) socket.destroy();
    await closed;
    assert.equal(await ask('two'), null);
    await listening(t, echo, port);
    assert.equal(await ask('three'), 'three');
    for (const socket of sockets) socket.destroy();
  });
});
