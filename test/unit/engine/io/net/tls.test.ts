import assert from 'node:assert/strict';
import { connect as connectPlain, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { handshakeLimits } from '#engine/base/io-limits.ts';
import type { TlsMaterial } from '#engine/base/tls.ts';
import type { Listener, Transport } from '#engine/base/transport.ts';
import { turnLimits } from '#engine/base/turn-limits.ts';
import { connect } from '#engine/io/net/connect.ts';
import { listen } from '#engine/io/net/listener.ts';
import { threadTls } from '#engine/io/net/native-tls.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';
import { TlsServer } from '#engine/io/net/tls-server.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { MemoryEvents } from '../../../../support/worlds/memory-events.ts';

const host = '127.0.0.1';
const certificates = new TestCertificates();
const ofNode = certificates.material('node', [host, '::1', 'localhost']);

class Events extends MemoryEvents {
  subject: string | null | undefined;

  secured(subject: string | null): void {
    assert.equal(this.receivedBytes, 0, 'before any bytes');
    this.subject = subject;
    this.onEvent();
  }
}

interface Served {
  readonly listener: Listener;
  readonly tls: TlsServer;
  readonly accepted: { readonly transport: Transport; readonly events: Events }[];
  readonly refused: string[];
}

async function served(
  t: TestContext,
  material: TlsMaterial = ofNode,
  address = host,
  meet: (transport: Transport) => void = () => {},
): Promise<Served> {
  const accepted: Served['accepted'] = [];
  const refused: string[] = [];
  const tls = new TlsServer(material, (client, reason) => refused.push(`${client}: ${reason}`));
  const listener = await listen({
    host: address,
    port: 0,
    tls,
    accept: (transport) => {
      const events = new Events();
      meet(transport);
      accepted.push({ transport, events });
      t.after(() => transport.destroy());
      return events;
    },
    failed: (error) => assert.fail(error),
  });
  t.after(() => new Promise<void>((resolve) => listener.close(resolve)));
  return { listener, tls, accepted, refused };
}

interface Client {
  readonly transport: Transport;
  readonly events: MemoryEvents;
  readonly isConnected: () => boolean;
}

/** Resolves when the connection is made, or has failed. */
async function connected(t: TestContext, port: number, material: TlsMaterial, to = host): Promise<Client> {
  const events = new MemoryEvents();
  let isConnected = false;
  const done = (): void => {
    isConnected = true;
    events.onEvent();
  };
  const transport = connect({ host: to, port, events, connected: done, tls: new TlsClient(material) });
  t.after(() => transport.destroy());
  await events.until(() => isConnected || events.closedWith !== null);
  return { transport, events, isConnected: () => isConnected };
}

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('TLS', () => {
  it('transfers data of any length in order in both directions, with backpressure', async (t) => {
    const { listener, accepted } = await served(t);
    const client = await connected(t, listener.port, certificates.material(null));
    const [server] = accepted;
    const sent = Buffer.alloc(300_000);
    new SeededRandom(1).fill(sent);
    client.transport.write(sent);
    await server!.events.until(() => server!.events.receivedBytes > 0);
    server!.transport.pauseReading();
    const paused = server!.events.receivedBytes;
    await new Promise((resolve) => setTimeout(resolve, 10));
    assert.equal(server!.events.receivedBytes, paused);
    server!.transport.resumeReading();
    await server!.events.until(() => server!.events.receivedBytes === sent.length);
    assert.ok(server!.events.bytes().equals(sent));
    assert.equal(server!.events.subject, null);
    server!.transport.cork();
    for (const length of [1, 70_000, 2, 3]) server!.transport.write(sent.subarray(0, length));
    server!.transport.uncork();
    await client.events.until(() => client.events.receivedBytes === 70_006);
    assert.ok(client.events.bytes().subarray(1, 70_001).equals(sent.subarray(0, 70_000)));
  });

  it('identifies a client by its certificate, and rejects clients without one if it is required', async (t) => {
    const required = { ...ofNode, clientCertificates: 'required' } as const;
    const { listener, accepted, refused } = await served(t, required);
    await connected(t, listener.port, certificates.material('alice'));
    await accepted[0]!.events.until(() => accepted[0]!.events.subject !== undefined);
    assert.equal(accepted[0]!.events.subject, 'CN=alice');
    const nameless = await connected(t, listener.port, certificates.material(null));
    await nameless.events.until(() => nameless.events.closedWith !== null || nameless.events.hasEnded);
    await accepted[1]!.events.until(() => accepted[1]!.events.closedWith !== null);
    assert.equal(accepted[1]!.events.subject, undefined);
    assert.match(refused.join(), /^127\.0\.0\.1: peer did not return a certificate$/);
  });

  it('rejects an untrusted certificate even if none is required', async (t) => {
    const requested = { ...ofNode, clientCertificates: 'requested' } as const;
    const { listener, accepted, refused } = await served(t, requested);
    const stranger = { ...new TestCertificates().material('alice'), trusted: ofNode.trusted };
    await connected(t, listener.port, stranger);
    await accepted[0]!.events.until(() => accepted[0]!.events.closedWith !== null);
    assert.equal(accepted[0]!.events.subject, undefined);
    assert.match(refused.join(), /not trusted/);
    await connected(t, listener.port, certificates.material(null));
    await accepted[1]!.events.until(() => accepted[1]!.events.subject !== undefined);
    assert.equal(accepted[1]!.events.subject, null);
  });

  it('trusts a server only if a known CA issued a certificate for its host', async (t) => {
    const { listener } = await served(t, certificates.material('node', ['localhost']));
    const other = await connected(t, listener.port, certificates.material(null));
    assert.equal(other.isConnected(), false);
    assert.match(String(other.events.closedWith?.error), /127\.0\.0\.1/);
    const unchecked = certificates.material(null, [], { checksHostNames: false });
    assert.equal((await connected(t, listener.port, unchecked)).isConnected(), true);
    const distrustful = { ...unchecked, trusted: new TestCertificates().material(null).trusted };
    assert.equal((await connected(t, listener.port, distrustful)).isConnected(), false);
  });

  it('finds an IPv6 address in a certificate', async (t) => {
    const { listener } = await served(t, ofNode, '::1');
    const client = await connected(t, listener.port, certificates.material(null), '::1');
    assert.equal(client.isConnected(), true);
  });

  it('presents a new certificate to new connections, and keeps existing connections open', async (t) => {
    const { listener, tls, accepted } = await served(t);
    const old = await connected(t, listener.port, certificates.material(null));
    const others = new TestCertificates();
    tls.renew(others.material('node', [host]));
    assert.equal((await connected(t, listener.port, certificates.material(null))).isConnected(), false);
    assert.equal((await connected(t, listener.port, others.material(null))).isConnected(), true);
    old.transport.write(Buffer.from('still here'));
    await accepted[0]!.events.until(() => accepted[0]!.events.receivedBytes === 10);
  });

  it('uses only the configured versions and cipher suites', async (t) => {
    const responses: string[] = [];
    for (const [versions, suites] of [
      ['TLSv1.2', 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
      ['TLSv1.2,TLSv1.3', 'TLS_AES_128_GCM_SHA256'],
      ['TLSv1.3', ''],
    ]) {
      const configured = new Map([
        ['ssl.enabled.protocols', versions!],
        ['ssl.cipher.suites', suites!],
      ]);
      const { minVersion, maxVersion, ciphers } = tlsSettings((key) => configured.get(key) ?? null);
      const { listener } = await served(t, { ...ofNode, minVersion, maxVersion, ciphers });
      for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
        const options = {
          host,
          port: listener.port,
          ca: [...ofNode.trusted!],
          minVersion: version,
          maxVersion: version,
        };
        const client = connectTls(options);
        t.after(() => client.destroy());
        const isSecure = await new Promise((resolve) => {
          client.once('secureConnect', () => resolve(true)).once('error', () => resolve(false));
        });
        responses.push(isSecure === true ? client.getCipher().standardName : 'refused');
      }
    }
    assert.deepEqual(responses, [
      'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
      'refused',
      'refused',
      'TLS_AES_128_GCM_SHA256',
      'refused',
      'TLS_AES_256_GCM_SHA384',
    ]);
  });

  it('applies the timeout to the handshake, but not to the established connection', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { listener, accepted, refused } = await served(t);
    const client = await connected(t, listener.port, certificates.material(null));
    const silent = connectPlain(listener.port, host);
    t.after(() => silent.destroy());
    await new Promise((resolve) => silent.once('connect', resolve));
    await accepted[0]!.events.until(() => accepted[0]!.events.subject !== undefined);
    while (accepted.length < 2) await new Promise((resolve) => setImmediate(resolve));
    t.mock.timers.tick(handshakeLimits.ms);
    await accepted[1]!.events.until(() => accepted[1]!.events.closedWith !== null);
    assert.match(refused.join(), /^127\.0\.0\.1: it took more than 10 seconds$/);
    client.transport.write(Buffer.from('still here'));
    await accepted[0]!.events.until(() => accepted[0]!.events.receivedBytes === 10);
  });

  it('excludes queueing time from the handshake timeout', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { listener, accepted } = await served(t, ofNode, host, (transport) => transport.pauseReading());
    const client = connected(t, listener.port, certificates.material(null));
    while (accepted.length === 0) await new Promise((resolve) => setImmediate(resolve));
    t.mock.timers.tick(2 * handshakeLimits.ms);
    assert.equal(accepted[0]!.events.closedWith, null);
    accepted[0]!.transport.resumeReading();
    assert.equal((await client).isConnected(), true);
  });

  it('distinguishes a plaintext client from a failed handshake', async (t) => {
    const { listener, accepted, refused } = await served(t);
    const client = connectPlain(listener.port, host);
    t.after(() => client.destroy());
    // The connection may be reset.
    client.on('error', () => {});
    client.write(Buffer.from([0, 0, 0, 20, 0, 18, 0, 3]));
    await new Promise((resolve) => client.once('close', resolve).resume());
    await accepted[0]!.events.until(() => accepted[0]!.events.closedWith !== null);
    assert.match(refused.join(), /does not use TLS/);
  });

  it('serves clients while 512 others stop in the middle of their handshakes', async (t) => {
    const { listener, accepted } = await served(t);
    const stuck: Socket[] = [];
    t.after(() => {
      for (const socket of stuck) socket.destroy();
    });
    // Half of them send nothing, and half send a part of a record.
    for (let count = 0; count < 512; count++) {
      const socket = connectPlain(listener.port, host);
      socket.on('error', () => {});
      if (count % 2 === 0) socket.write(Buffer.from([0x16, 3, 1, 2, 0, 1]));
      stuck.push(socket);
    }
    await Promise.all(
      stuck.map((socket) => socket.connecting && new Promise((resolve) => socket.once('connect', resolve))),
    );
    for (let count = 0; count < 5; count++) {
      const client = await connected(t, listener.port, certificates.material(null));
      assert.equal(client.isConnected(), true);
    }
    const isOpen = ({ events }: (typeof accepted)[number]): boolean => events.closedWith === null;
    assert.ok(accepted.filter(isOpen).length <= handshakeLimits.atOnce + 5);
  });
});

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('native TLS', { skip: threadTls() === null && 'tls.c was not compiled' }, () => {
  it('encrypts a large response over many turns', async (t) => {
    const { listener, accepted } = await served(t);
    const client = await connected(t, listener.port, certificates.material(null));
    const [{ transport, events }] = accepted;
    await events.until(() => events.subject !== undefined);
    const sent = Buffer.alloc(40 * turnLimits.encryptedBytes + 1);
    new SeededRandom(2).fill(sent);
    transport.write(sent);
    assert.ok(transport.unsentBytes() >= sent.length - turnLimits.encryptedBytes);
    await client.events.until(() => client.events.receivedBytes === sent.length);
    assert.ok(client.events.bytes().equals(sent));
  });

  it('resumes partly sent records of any pieces, on more connections than keep their buffers', async (t) => {
    const { listener, accepted } = await served(t);
    const random = new SeededRandom(4);
    const sent = Buffer.alloc(12_000_000);
    random.fill(sent);
    const slow = await connected(t, listener.port, certificates.material(null));
    slow.transport.pauseReading();
    for (let at = 0; at < sent.length; ) {
      const end = at + 1 + random.below(random.below(2) === 0 ? 300 : 100_000);
      accepted[0].transport.write(sent.subarray(at, end));
      at = end;
    }
    const others: Client[] = [];
    for (let count = 0; count < 70; count++) others.push(await connected(t, listener.port, ofNode));
    for (const round of [1, 2]) {
      for (const { transport } of others) transport.write(sent.subarray((round - 1) * 40_000, round * 40_000));
      for (const { events } of accepted.slice(1)) await events.until(() => events.receivedBytes === round * 40_000);
    }
    for (const { events } of accepted.slice(1)) assert.ok(events.bytes().equals(sent.subarray(0, 80_000)));
    assert.ok(accepted[0].transport.unsentBytes() > 0);
    slow.transport.resumeReading();
    await slow.events.until(() => slow.events.receivedBytes === sent.length);
    assert.ok(slow.events.bytes().equals(sent));
  });

  it('sends no session tickets, because it resumes no session', async (t) => {
    const { listener } = await served(t, ofNode, host, (transport) => transport.write(Buffer.from('first')));
    const client = connectTls({ host, port: listener.port, ca: [...ofNode.trusted!] });
    t.after(() => client.destroy());
    let tickets = 0;
    client.on('session', () => tickets++);
    await new Promise((resolve) => client.once('data', resolve));
    assert.equal(tickets, 0);
  });

  it('reads the buffered bytes of bulk connections within the time limit, and loses none', async (t) => {
    t.mock.property(turnLimits as { socketsMs: number }, 'socketsMs', 0);
    t.mock.property(turnLimits, 'bulkBytes', 10);
    const { listener, accepted } = await served(t);
    const sent = Buffer.alloc(8000);
    new SeededRandom(3).fill(sent);
    let [readsSincePoll, maxReads] = [0, 0];
    const clients: Client[] = [];
    for (let index = 0; index < 12; index++) {
      const client = await connected(t, listener.port, certificates.material(null));
      const { events } = accepted[index];
      clients.push(client);
      client.transport.write(sent.subarray(0, 10));
      await events.until(() => events.receivedBytes === 10);
      // Each read leaves most of the TLS record in OpenSSL's buffer.
      events.receiveBuffer = () => {
        maxReads = Math.max(maxReads, ++readsSincePoll);
        return events.landingPlace.subarray(0, 100);
      };
    }
    for (const { transport } of clients) transport.write(sent.subarray(10));
    while (accepted.some(({ events }) => events.receivedBytes < sent.length)) {
      await new Promise(setImmediate);
      readsSincePoll = 0;
    }
    assert.ok(maxReads <= 3, `${maxReads} reads in one iteration of the event loop`);
    for (const { events } of accepted) assert.ok(events.bytes().equals(sent));
  });

  it('closes a connection whose handshake is running in the pool, and serves the next', async (t) => {
    const { listener, accepted } = await served(t);
    const { tls } = threadTls()!;
    const { handshakeInPool } = tls;
    const count = 2 * handshakeLimits.stepsAtOnce;
    const closeMeanwhile: typeof handshakeInPool = (...step) => {
      handshakeInPool(...step);
      accepted.at(-1)!.transport.destroy();
    };
    t.mock.method(tls, 'handshakeInPool', closeMeanwhile, { times: count });
    for (let client = 0; client < count; client++) {
      const { events } = await connected(t, listener.port, certificates.material(null));
      await events.until(() => events.hasEnded || events.closedWith !== null);
    }
    await connected(t, listener.port, certificates.material(null));
    const { events } = accepted[count];
    await events.until(() => events.subject !== undefined);
    assert.equal(accepted.filter((each) => each.events.subject !== undefined).length, 1);
  });
});
