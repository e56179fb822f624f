import assert from 'node:assert/strict';
import { closeSync, fstatSync } from 'node:fs';
import { connect } from 'node:net';
import { test } from 'node:test';
import type { Transport } from '#engine/base/transport.ts';
import { adopt, listen } from '#engine/io/net/listener.ts';
import { duplicateDescriptor, takeDescriptor } from '#native/descriptors.ts';
import { acceptedConnection } from '../../../../support/worlds/accepted-connection.ts';
import { MemoryEvents } from '../../../../support/worlds/memory-events.ts';

const skip = duplicateDescriptor(0) === null ? 'descriptors.c was not compiled: there is no C compiler' : false;

test('a handed-over connection keeps all the data sent so far', { skip }, async (t) => {
  const given: { readonly offer: number; readonly address: string }[] = [];
  const listener = await listen({
    host: '127.0.0.1',
    port: 0,
    accept: () => assert.fail('it is handed over'),
    failed: (error) => assert.fail(error),
    handOver: { isWanted: () => true, give: (offer, address) => given.push({ offer, address }) },
  });
  t.after(() => new Promise<void>((resolve) => listener.close(resolve)));
  const client = connect(listener.port, '127.0.0.1');
  t.after(() => client.destroy());
  client.write('sent before it was given');
  while (given.length === 0) await new Promise((resolve) => setImmediate(resolve));
  const [{ offer, address }] = given as [(typeof given)[number]];
  assert.equal(address, '127.0.0.1');
  const fd = takeDescriptor(offer);
  assert.ok(fd !== null);
  assert.equal(takeDescriptor(offer), null, 'it is taken once');
  const events = new MemoryEvents();
  let server: Transport | undefined;
  const accept = (transport: Transport): MemoryEvents => {
    server = transport;
    return events;
  };
  adopt(fd, address, { accept });
  closeSync(fd);
  assert.equal(server?.remoteAddress, '127.0.0.1');
  await events.until(() => events.bytes().length >= 24);
  assert.equal(Buffer.from(events.bytes()).toString(), 'sent before it was given');
  server.write(new TextEncoder().encode('response from there'));
  const response = await new Promise<Buffer>((resolve) => client.once('data', resolve));
  assert.equal(response.toString(), 'response from there');
  client.end();
  await events.until(() => events.hasEnded);
  server.end();
  await new Promise((resolve) => client.once('close', resolve));
});

test('a duplicated descriptor is closed independently', { skip }, () => {
  const copy = duplicateDescriptor(1);
  assert.ok(copy !== null && copy > 2);
  closeSync(copy);
  assert.throws(() => fstatSync(copy), { code: 'EBADF' });
  fstatSync(1);
  assert.equal(duplicateDescriptor(copy), null);
});

test('an active connection is handed over with its in-flight data', { skip }, async (t) => {
  const served = new MemoryEvents();
  const { server, client } = await acceptedConnection(t, served, 'first');
  const offer = server.detach!();
  assert.ok(offer !== null);
  assert.equal(server.detach!(), null, 'it is gone from there');
  client.write('second');
  const fd = takeDescriptor(offer);
  assert.ok(fd !== null);
  const events = new MemoryEvents();
  let next: Transport | undefined;
  const accept = (transport: Transport): MemoryEvents => {
    next = transport;
    return events;
  };
  adopt(fd, '127.0.0.1', { accept });
  closeSync(fd);
  await events.until(() => events.bytes().length >= 6);
  assert.equal(Buffer.from(events.bytes()).toString(), 'second');
  assert.equal(Buffer.from(served.bytes()).toString(), 'first');
  next!.write(new TextEncoder().encode('response'));
  const response = await new Promise<Buffer>((resolve) => client.once('data', resolve));
  assert.equal(response.toString(), 'response');
});
