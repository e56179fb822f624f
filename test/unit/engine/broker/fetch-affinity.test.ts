import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { FetchAffinity } from '#engine/broker/fetch-affinity.ts';

const enough = limits.homeAfterBytes;

test('after enough fetched bytes, a connection prefers the shard that served most of them', () => {
  const home = new FetchAffinity(0, 3, 0);
  home.note(2, enough - 1);
  assert.equal(home.elsewhere(1), -1);
  home.note(2, 1);
  assert.equal(home.elsewhere(1), 2);
  assert.equal(home.elsewhere(1), -1, 'and then counts from scratch');
});

test('a connection stays on its shard unless most fetched bytes come from another shard', () => {
  const home = new FetchAffinity(0, 2, 0);
  home.note(0, enough);
  assert.equal(home.elsewhere(1), -1);
  home.note(0, enough * (1 - limits.homeShare) + 1);
  home.note(1, enough * limits.homeShare);
  assert.equal(home.elsewhere(1), -1);
  home.note(0, enough * (1 - limits.homeShare));
  home.note(1, enough * limits.homeShare);
  assert.equal(home.elsewhere(1), 1);
});

test('a connection stays on a new shard for a minimum time', () => {
  const home = new FetchAffinity(0, 2, 1000);
  home.note(1, enough);
  assert.equal(home.elsewhere(999), -1);
  assert.equal(home.elsewhere(1000), 1);
});
