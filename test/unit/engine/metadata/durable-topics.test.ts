import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withInheritedDurability } from '#engine/metadata/durable-topics.ts';

const cachingOf = (name: string, overrides: Record<string, string> = {}) =>
  withInheritedDurability(name, new Map(Object.entries(overrides))).get('millrace.write.caching');

test('every internal topic of the manual that has records inherits durability', () => {
  const page = readFileSync(new URL('../../../../docs/reference/internal-topics.md', import.meta.url), 'utf8');
  const names = new Set(page.match(/(?<=^\| `)_\w+(?=`)/gm));
  assert.ok(names.size >= 7);
  for (const name of names) assert.equal(cachingOf(name), 'false', name);
});

test('dead-letter topics inherit durability, and other topics do not', () => {
  assert.equal(cachingOf('failed', { 'errors.deadletterqueue.group.enable': 'TRUE' }), 'false');
  assert.equal(cachingOf('failed', { 'errors.deadletterqueue.group.enable': 'false' }), undefined);
  assert.equal(cachingOf('__orders'), undefined);
});

test("an internal topic's own setting takes precedence", () => {
  assert.equal(cachingOf('__consumer_offsets', { 'flush.messages': '1000' }), undefined);
  assert.equal(cachingOf('__consumer_offsets', { 'millrace.write.caching': 'true' }), 'true');
});
