import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '#engine/base/limits.ts';
import { FetchAffinity } from '#engine/broker/fetch-affinity.ts';

const enough = limits.homeAfterBytes;

test('a connection finds the shard that owns most of what it fetches, once it has fetched enough', () => {
  const home = new FetchAffinity(0, 3, 0);
  home.note(2, enough - 1);
  assert.equal(home.elsewhere(1), -1);
  home.note(2, 1);
  assert.equal(home.elsewhere(1), 2);
  assert.equal(home.elsewhere(1), -1, 'and then counts from scratch');
});

test('a connection stays if it fetches local records, or about as many local as remote ones', () => {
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

test('a connection that has just arrived does not move for a while', () => {
  const home = new FetchAffinity(0, 2, 1000);
  home.note(1, enough);
  assert.equal(home.elsewhere(999), -1);
  assert.equal(home.elsewhere(1000), 1);
});
