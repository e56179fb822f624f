import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { addressToBind, freeAddress, lockPort, widenedHost } from '#engine/io/net/bind-addresses.ts';
import { freePort } from '../../../../support/nodes/free-port.ts';
import { setJavaOptions } from '../../../../support/nodes/java-options.ts';

test('0.0.0.0 takes both families unless another listener has the port, and loopback stays loopback', async () => {
  const of = (host: string, ...others: string[]) =>
    addressToBind(
      { host, port: 1 },
      [host, ...others].map((each) => ({ host: each, port: 1 })),
    );
  assert.deepEqual(await of('0.0.0.0'), '');
  assert.deepEqual(await of('0.0.0.0', '::1'), '0.0.0.0');
  for (const host of ['127.0.0.1', '::1', '::', '']) assert.deepEqual(await of(host), host);
  assert.equal(await of('localhost'), '127.0.0.1');
  assert.equal(await widenedHost({ host: '127.0.0.1', port: 1 }), '127.0.0.1');
});

test('a port in use is refused under every name of its address', async (t) => {
  const port = await freePort();
  const server = createServer().listen(port, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  for (const host of ['127.0.0.1', '0.0.0.0']) {
    await assert.rejects(freeAddress({ host, port }, []), { reason: 'address-in-use', message: new RegExp(host) });
  }
});

test('of two nodes that open a port at once, the second finds it in use', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const endpoint = { host: '127.0.0.1', port: await freePort() };
  const open = async (): Promise<void> => {
    using _lock = await lockPort(endpoint.port);
    await freeAddress(endpoint, []);
    await new Promise(setImmediate);
    const server = createServer().listen({ ...endpoint, reusePort: true });
    t.after(() => server.close());
    await once(server, 'listening');
  };
  const results = await Promise.allSettled([open(), open()]);
  assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});

test('with java.net.preferIPv4Stack, only an explicit address is bound for IPv6', async (t) => {
  setJavaOptions(t, '-Djava.net.preferIPv4Stack=true');
  const bound = { '': '0.0.0.0', '0.0.0.0': '0.0.0.0', localhost: '127.0.0.1', '::1': '::1' };
  for (const [host, address] of Object.entries(bound))
    assert.deepEqual(await addressToBind({ host, port: 1 }, []), address);
  for (const host of ['', '0.0.0.0']) assert.equal(await widenedHost({ host, port: 1 }), '0.0.0.0');
});
