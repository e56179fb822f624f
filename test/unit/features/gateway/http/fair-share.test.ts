import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { ClientMetrics, type PushedPoint } from '#engine/metrics/client-metrics.ts';
import { Caller } from '#features/gateway/http/caller.ts';
import { HeldBodies } from '#features/gateway/http/held-bodies.ts';
import { consumerSettings } from '#features/gateway/rest/v2/consumer-settings.ts';
import { Consumers } from '#features/gateway/rest/v2/consumers.ts';

function callerOf(user: string): Caller {
  return Object.assign(new Caller(null, '127.0.0.1'), { user });
}

test('one user cannot take all REST consumers', async () => {
  let open = 0;
  const connect = async () => {
    open++;
    return { client: { close: async () => void open-- } as Client, address: null, renew: () => undefined };
  };
  const consumers = new Consumers(8);
  const fill = async (user: string): Promise<number> => {
    const attempts = Array.from({ length: 10 }, () =>
      consumers.create(consumerSettings('g', {}), callerOf(user), connect),
    );
    return (await Promise.allSettled(attempts)).filter(({ status }) => status === 'fulfilled').length;
  };
  assert.deepEqual([await fill('first'), await fill('second'), await fill('third'), open], [4, 2, 1, 7]);
  await assert.rejects(consumers.create(consumerSettings('g', {}), callerOf('first'), connect), { code: 42901 });
  await consumers[Symbol.asyncDispose]();
  assert.equal(open, 0);
});

test('one user cannot take all memory for request bodies', () => {
  const bodies = new HeldBodies(100);
  const [first, refused] = [callerOf('first'), callerOf('first')];
  bodies.of(first)(50);
  assert.throws(() => bodies.of(refused)(1), { code: 503 });
  refused.onResponse();
  bodies.of(callerOf('second'))(25);
  first.onResponse();
  bodies.of(callerOf('first'))(30);
});

test('the addresses of one IPv6 network count as one caller', () => {
  const ownerOf = (address: string) => new Caller(null, address).owner;
  assert.equal(ownerOf('2001:db8:0:1:0:0:0:1'), ownerOf('2001:db8:0:1:0:0:0:2'));
  assert.notEqual(ownerOf('192.0.2.1'), ownerOf('192.0.2.2'));
});

test('clients add only subscribed metrics, and one user cannot take all series', () => {
  const points = ['app.a', 'app.b', 'other'].map(
    (name): PushedPoint => ({ name, attributes: [], value: 1, isCounter: false, isDelta: false }),
  );
  const metrics = new ClientMetrics(8, () => points);
  const push = (user: string, instanceId: string, subscribed: string[]) =>
    metrics.take(
      { user, instanceId, subscribed, clientId: '', intervalMs: 1, isLast: false, metrics: new Uint8Array(0) },
      0,
    );
  const seriesOf = (user: string): number =>
    metrics
      .families(0)
      .flatMap(({ samples }) => samples)
      .filter(({ labels }) => labels.some(([, value]) => value === user)).length;
  push('greedy', 'unsubscribed', []);
  assert.equal(seriesOf('greedy'), 0);
  for (let index = 0; index < 20; index++) push('greedy', `${index}`, ['app.']);
  assert.equal(seriesOf('greedy'), 8);
  push('honest', 'one', ['*']);
  for (let index = 0; index < 20; index++) push('greedy', `${index}`, ['app.']);
  assert.deepEqual([seriesOf('honest'), seriesOf('greedy')], [3, 5]);
});
