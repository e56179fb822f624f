import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitMsFor } from '#features/common/connect.ts';

test('scripts wait for a broker until the API timeout, and interactive users for ten seconds', () => {
  assert.equal(waitMsFor(undefined, {}), undefined);
  assert.equal(waitMsFor(undefined, { isTTY: false }), undefined);
  assert.equal(waitMsFor(undefined, { isTTY: true }), 10_000);
  assert.equal(waitMsFor(0, { isTTY: true }), 0);
  assert.equal(waitMsFor(90, {}), 90_000);
});
