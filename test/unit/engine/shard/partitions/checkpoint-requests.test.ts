import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CheckpointRequests } from '#engine/shard/partitions/checkpoint-requests.ts';

test('one write is in flight at a time, and requests that arrive meanwhile are served by the next', () => {
  let asked = 0;
  const responses: string[] = [];
  const requests = new CheckpointRequests(() => {
    asked += 1;
  });
  requests.write(() => responses.push('a'));
  requests.write(() => responses.push('b'));
  requests.write(() => responses.push('c'));
  assert.equal(asked, 1);
  requests.written();
  assert.deepEqual(responses, ['a']);
  assert.equal(asked, 2);
  requests.written();
  assert.deepEqual(responses, ['a', 'b', 'c']);
  assert.equal(asked, 2);
  requests.write(() => responses.push('d'));
  assert.equal(asked, 3);
  requests.written();
  assert.deepEqual(responses.at(-1), 'd');
});
