import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SchemaIds } from '#engine/base/schema-ids.ts';

test('readers see exactly the subject and schema ID pairs with a positive reference count', () => {
  const memory = SchemaIds.allocate();
  const writer = new SchemaIds(memory);
  const reader = new SchemaIds(memory);
  const subjects = Array.from({ length: 40 }, (_, index) => `topic-${index}-value`);
  const versions = new Map<string, number>();
  let state = 1;
  const below = (limit: number): number => {
    state = (state * 48271) % 2147483647;
    return state % limit;
  };
  for (let step = 0; step < 20_000; step++) {
    const subject = subjects[below(subjects.length)]!;
    const id = below(50);
    const pair = `${subject} ${id}`;
    const count = versions.get(pair) ?? 0;
    if (below(3) > 0) {
      writer.remove(subject, id);
      versions.set(pair, Math.max(0, count - 1));
    } else {
      assert.equal(writer.add(subject, id), true);
      versions.set(pair, count + 1);
    }
  }
  const found = [];
  for (const subject of subjects) {
    for (let id = 0; id < 50; id++) {
      assert.equal(reader.has(subject, id), (versions.get(`${subject} ${id}`) ?? 0) > 0, `${subject} ${id}`);
      if (reader.has(subject, id)) found.push(id);
    }
  }
  assert.ok(found.length > 100 && found.length < 1900);
});

test('a new writer starts empty, and readers see that it is still loading', () => {
  const memory = SchemaIds.allocate();
  const reader = new SchemaIds(memory);
  const first = new SchemaIds(memory);
  first.add('a-value', 1);
  first.markLoaded();
  assert.deepEqual([reader.isRead, reader.has('a-value', 1)], [true, true]);
  const { changes } = reader;
  new SchemaIds(memory).clear();
  assert.deepEqual([reader.isRead, reader.has('a-value', 1)], [false, false]);
  assert.notEqual(reader.changes, changes);
});

test('a full table rejects new pairs and keeps the existing ones', () => {
  const ids = new SchemaIds(SchemaIds.allocate());
  let count = 0;
  while (ids.add('a-value', count)) count++;
  assert.ok(count > 100_000);
  assert.deepEqual(
    [ids.has('a-value', 0), ids.has('a-value', count - 1), ids.has('a-value', count)],
    [true, true, false],
  );
  assert.equal(ids.add('a-value', 0), true);
});

test('a request for schema IDs wakes the thread that loads them', async () => {
  const memory = SchemaIds.allocate();
  const wanted = new SchemaIds(memory).whenWanted();
  new SchemaIds(memory).want();
  await wanted;
  await new SchemaIds(memory).whenWanted();
});
