import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { brokerCachingKeyOf, cachingKey, internalCachingKey } from '#engine/metadata/write-caching.ts';

const keyOf = (name: string, overrides: Record<string, string> = {}) =>
  brokerCachingKeyOf(name, new Map(Object.entries(overrides)));

test("every internal topic of the manual that has records ignores the brokers' write caching", () => {
  const page = readFileSync(new URL('../../../../docs/reference/internal-topics.md', import.meta.url), 'utf8');
  const names = new Set(page.match(/(?<=^\| `)_\w+(?=`)/gm));
  assert.ok(names.size >= 7);
  for (const name of names) assert.equal(keyOf(name), internalCachingKey, name);
});

test("dead-letter topics ignore the brokers' write caching, and other topics follow it", () => {
  assert.equal(keyOf('failed', { 'errors.deadletterqueue.group.enable': 'TRUE' }), internalCachingKey);
  assert.equal(keyOf('failed', { 'errors.deadletterqueue.group.enable': 'false' }), cachingKey);
  assert.equal(keyOf('__orders'), cachingKey);
});
