import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '#engine/base/assert.ts';
import { afterInitialization, noStatePartitions } from '#engine/groups/share/state-partitions.ts';

const topic = (...partitions: number[]) => ({ topicId: 'id', topicName: 'jobs', partitions });

test('only an initializing partition becomes initialized', () => {
  const before = { ...noStatePartitions, initializing: new Map([['id', topic(0, 1)]]) };
  const { initializing, initialized } = afterInitialization(before, [topic(0)], [topic(0)]);
  assert.deepEqual([...initializing.values(), ...initialized.values()], [topic(1), topic(0)]);
  assert.throws(() => afterInitialization(before, [topic(2)], [topic(2)]), InvariantError);
  assert.throws(() => afterInitialization(noStatePartitions, [topic(0)], [topic(0)]), InvariantError);
});
