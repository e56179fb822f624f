import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withInheritedDurability } from '#engine/metadata/durable-topics.ts';

const flushOf = (name: string, overrides: Record<string, string> = {}) =>
  withInheritedDurability(name, new Map(Object.entries(overrides))).get('flush.messages');

test('every internal topic of the manual that has records inherits durability', () => {
  const page = readFileSync(new URL('../../../../docs/reference/internal-topics.md', import.meta.url), 'utf8');
  const names = new Set(page.match(/(?<=^\| `)_\w+(?=`)/gm));
  assert.ok(names.size >= 7);
  for (const name of names) assert.equal(flushOf(name), '1', name);
});

test('dead-letter topics inherit durability, and other topics do not', () => {
  assert.equal(flushOf('failed', { 'errors.deadletterqueue.group.enable': 'TRUE' }), '1');
  assert.equal(flushOf('failed', { 'errors.deadletterqueue.group.enable': 'false' }), undefined);
  assert.equal(flushOf('__orders'), undefined);
});

test("an internal topic's own flush.messages takes precedence", () => {
  assert.equal(flushOf('__consumer_offsets', { 'flush.messages': '1000' }), '1000');
});
