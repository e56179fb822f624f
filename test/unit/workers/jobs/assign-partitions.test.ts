import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignPartitions } from '#engine/groups/consumer/assign/assignors.ts';
import { BackgroundPool } from '#workers/background.ts';
import { memberOf, topicIdOf, topicsOf } from '../../../support/samples/assignment-tasks.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

test('a background thread assigns partitions as a shard does', async () => {
  const pool = new BackgroundPool(new MemoryLogger(), new Map(), 'info');
  try {
    const subscribed = new Set([topicIdOf(1), topicIdOf(2)]);
    const assignment = new Map([[topicIdOf(1), [7, 8]]]);
    const members = ['a', 'b', 'c'].map((id) => memberOf(id, { subscribed, ...(id === 'b' ? { assignment } : {}) }));
    const task = { members, topics: topicsOf([10, 5]) };
    for (const assignor of ['uniform', 'range']) {
      assert.deepEqual(await pool.assignPartitions(assignor, task), assignPartitions(assignor, task));
    }
  } finally {
    await pool.close();
  }
});
