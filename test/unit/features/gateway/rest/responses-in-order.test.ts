import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { responsesInOrder } from '#features/gateway/rest/v3/responses-in-order.ts';

/** Work items whose responses the test controls. */
function workOf(count: number) {
  const begun: PromiseWithResolvers<number>[] = [];
  let isRead = false;
  async function* items(): AsyncGenerator<number, void, void> {
    try {
      for (let index = 0; index < count; index++) yield index;
    } finally {
      isRead = true;
    }
  }
  const begin = async () => {
    const work = Promise.withResolvers<number>();
    begun.push(work);
    return { response: work.promise, size: 10 };
  };
  return { items: items(), begin, begun, isRead: () => isRead };
}

/** Waits for all work that does not depend on a response. */
async function settle(): Promise<void> {
  for (let index = 0; index < 20; index++) await turn();
}

test('items are processed concurrently, and their responses are returned in order', async () => {
  const { items, begin, begun } = workOf(5);
  const responses = responsesInOrder(items, begin, { maxItems: 3, maxSize: 1000 });
  const first = responses.next();
  await settle();
  assert.equal(begun.length, 3);
  begun[1]!.resolve(1);
  begun[2]!.resolve(2);
  await settle();
  assert.equal(begun.length, 3);
  begun[0]!.resolve(0);
  assert.deepEqual((await first).value, [0, 1, 2]);
  const next = responses.next();
  await settle();
  assert.equal(begun.length, 5);
  begun[3]!.resolve(3);
  assert.deepEqual((await next).value, [3]);
  begun[4]!.resolve(4);
  assert.deepEqual((await responses.next()).value, [4]);
  assert.equal((await responses.next()).done, true);
});

test('no new item starts while the items in flight exceed the size limit', async () => {
  const { items, begin, begun } = workOf(5);
  const responses = responsesInOrder(items, begin, { maxItems: 3, maxSize: 15 });
  const first = responses.next();
  await settle();
  assert.equal(begun.length, 2);
  begun[0]!.resolve(0);
  assert.deepEqual((await first).value, [0]);
  await settle();
  assert.equal(begun.length, 3);
});

test('an error is raised after the earlier responses, and stops further work', async () => {
  const { items, begin, begun, isRead } = workOf(9);
  const responses = responsesInOrder(items, begin, { maxItems: 3, maxSize: 1000 });
  const first = responses.next();
  await settle();
  begun[1]!.reject(new Error('broken'));
  begun[0]!.resolve(0);
  assert.deepEqual((await first).value, [0]);
  await assert.rejects(responses.next(), /broken/);
  await settle();
  assert.ok(isRead());
  assert.ok(begun.length < 9);
});
