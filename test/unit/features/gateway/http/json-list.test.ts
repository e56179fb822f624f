import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { jsonList } from '#features/gateway/http/json-list.ts';

test('a long list is written in chunks, and yields to the event loop between chunks', async () => {
  const items = Array.from({ length: 40 }, (_, index) => `${index}`.repeat(5000));
  let turns = 0;
  let isOver = false;
  const others = (async () => {
    for (; !isOver; turns++) await turn();
  })();
  const describe = (value: string) => {
    const endMs = performance.now() + 1;
    while (performance.now() < endMs);
    return { value };
  };
  const parts = await Array.fromAsync(jsonList(items, describe));
  isOver = true;
  await others;
  assert.ok(turns > 2, `${turns}`);
  assert.ok(parts.length > 2 && parts.every(({ length }) => length < 100_000));
  assert.deepEqual(
    JSON.parse(Buffer.concat(parts).toString()),
    items.map((value) => ({ value })),
  );
});

test('a list may be empty', async () => {
  const parts = await Array.fromAsync(jsonList([], () => assert.fail('there is no item')));
  assert.equal(Buffer.concat(parts).toString(), '[]');
});
