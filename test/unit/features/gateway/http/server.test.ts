import assert from 'node:assert/strict';
import { request } from 'node:http';
import { it } from 'node:test';
import { listen } from '#features/gateway/http/server.ts';

/** Node's `fetch` sets some of these headers itself. */
function statusOf(port: number, method: string, headers: Record<string, string>): Promise<number> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, method, headers }, (response) => {
      response.resume();
      resolve(response.statusCode!);
    });
    sent.once('error', reject);
    sent.end();
  });
}

it('rejects cross-site changes on any address', async () => {
  for (const host of ['127.0.0.1', '0.0.0.0']) {
    await using service = await listen({ host, port: 0 }, () => Promise.resolve(new Response('done')));
    const post = (headers: Record<string, string>) => statusOf(service.port, 'POST', headers);
    const own = `127.0.0.1:${service.port}`;
    assert.equal(await post({}), 200, 'a program');
    assert.equal(await post({ origin: `http://${own}`, 'sec-fetch-site': 'same-origin' }), 200, 'its own page');
    assert.equal(await post({ origin: 'https://other.example' }), 403);
    assert.equal(await post({ origin: 'null' }), 403);
    assert.equal(await post({ origin: 'https://other.example', 'sec-fetch-site': 'cross-site' }), 403);
  }
});

it('accepts same-origin requests through a proxy that rewrites the Host header', async () => {
  await using service = await listen({ host: '0.0.0.0', port: 0 }, () => Promise.resolve(new Response('done')));
  const headers = { origin: 'https://kafka.example', 'sec-fetch-site': 'same-origin' };
  assert.equal(await statusOf(service.port, 'POST', headers), 200);
});

it('serves the configured host names, and rejects unknown ones', async () => {
  const rules = [
    { host: '127.0.0.1', isOpen: false },
    { host: '0.0.0.0', isOpen: true },
  ];
  for (const { host, isOpen } of rules) {
    const hosts = { allowed: ['kafka.example'], isOpen };
    await using service = await listen({ host, port: 0 }, () => Promise.resolve(new Response('done')), { hosts });
    const get = (name: string) => statusOf(service.port, 'GET', { host: name });
    for (const name of ['localhost:8081', '10.0.0.1', 'broker:8081', 'host.docker.internal', 'kafka.example'])
      assert.equal(await get(name), 200, name);
    for (const name of ['other.example', 'kafka.example.org', 'localhost.other.example'])
      assert.equal(await get(name), 421, name);
    // A proxy may rewrite the Host header, while the page's origin stays the same.
    const headers = { origin: 'https://kafka.example', 'sec-fetch-site': 'same-origin' };
    assert.equal(await statusOf(service.port, 'POST', headers), 200);
    assert.equal(await statusOf(service.port, 'POST', { origin: 'https://other.example' }), 403);
  }
});
