import assert from 'node:assert/strict';
import { once } from 'node:events';
import { closeSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { Worker } from 'node:worker_threads';
import type { Transport } from '#engine/base/transport.ts';
import { adopt, listen } from '#engine/io/net/listener.ts';
import { threadTls, tlsOffers } from '#engine/io/net/native-tls.ts';
import { TlsServer } from '#engine/io/net/tls-server.ts';
import { takeDescriptor } from '#native/descriptors.ts';
import { TestCertificates } from '../../../../support/nodes/test-certificates.ts';
import { MemoryEvents } from '../../../../support/worlds/memory-events.ts';

const skip = threadTls() === null ? 'this system has no native TLS' : false;
const host = '127.0.0.1';
const certificates = new TestCertificates();
const material = certificates.material('node', [host]);

/** A thread that reads the first five bytes of a connection, and then offers it. */
const offeringThread = `
  import { parentPort, workerData } from 'node:worker_threads';
  const { listen } = await import(${JSON.stringify(import.meta.resolve('#engine/io/net/listener.ts'))});
  const { TlsServer } = await import(${JSON.stringify(import.meta.resolve('#engine/io/net/tls-server.ts'))});
  const accept = (transport) => ({
    receiveBuffer: () => new Uint8Array(5),
    received: () => parentPort.postMessage(transport.detach()),
    closed: () => {},
  });
  const tls = new TlsServer(workerData, () => {});
  parentPort.postMessage((await listen({ host: '${host}', port: 0, tls, accept, failed: () => {} })).port);
`;

function connectTo(t: TestContext, port: number) {
  const client = connect({ port, host, ca: certificates.authority.certificate });
  t.after(() => client.destroy());
  return client;
}

async function offerConnection(t: TestContext) {
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(offeringThread)}`), {
    workerData: material,
  });
  t.after(() => worker.terminate());
  const [port] = await once(worker, 'message');
  const client = connectTo(t, port);
  client.write('firstsecond');
  const [offer] = (await once(worker, 'message')) as [number];
  return { worker, client, offer };
}

function adoptConnection(t: TestContext, fd: number, offer: number) {
  const events = new MemoryEvents();
  let server!: Transport;
  const accept = (transport: Transport): MemoryEvents => {
    server = transport;
    t.after(() => transport.destroy());
    return events;
  };
  assert.equal(adopt(fd, host, { accept }, offer), true);
  closeSync(fd);
  return { server, events };
}

test('a TLS connection and its decrypted bytes survive the exit of its thread once another thread holds it', {
  skip,
}, async (t) => {
  const { worker, client, offer } = await offerConnection(t);
  const fd = takeDescriptor(offer)!;
  assert.equal(tlsOffers.hold(offer), true);
  await worker.terminate();
  const { server, events } = adoptConnection(t, fd, offer);
  tlsOffers.discard(offer);
  await events.until(() => events.bytes().length >= 6);
  assert.equal(Buffer.from(events.bytes()).toString(), 'second');
  assert.equal(server.writeFile, undefined, 'files would be sent unencrypted');
  server.write(Buffer.from('response'));
  assert.equal(String((await once(client, 'data'))[0]), 'response');
});

test('TLS state and its connection are released if the source thread exits during a move', { skip }, async (t) => {
  const { worker, client, offer } = await offerConnection(t);
  const fd = takeDescriptor(offer)!;
  await worker.terminate();
  assert.equal(tlsOffers.hold(offer), false);
  const closed = once(client.resume(), 'close');
  adoptConnection(t, fd, offer);
  await closed;
});

test('discarded TLS state cannot be used again', { skip }, async (t) => {
  const { offer } = await offerConnection(t);
  tlsOffers.discard(offer);
  assert.equal(tlsOffers.hold(offer), false);
});

test('a connection does not move during its handshake', { skip }, async (t) => {
  const { promise: accepted, resolve } = Promise.withResolvers<Transport>();
  const accept = (transport: Transport): MemoryEvents => {
    resolve(transport);
    return new MemoryEvents();
  };
  const listener = await listen({
    host,
    port: 0,
    tls: new TlsServer(material, () => {}),
    accept,
    failed: assert.ifError,
  });
  t.after(() => new Promise<void>((done) => listener.close(done)));
  const client = connectTo(t, listener.port);
  const server = await accepted;
  t.after(() => server.destroy());
  assert.equal(server.detach!(), null);
  await once(client, 'secureConnect');
});
