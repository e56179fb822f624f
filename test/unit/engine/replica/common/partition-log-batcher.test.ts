import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PartitionLogBatcher } from '#engine/replica/common/partition-log-batcher.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

test('partitions with the same message share one log line', () => {
  const [logger, clock] = [new MemoryLogger(), new SteppedClock()];
  const lines = new PartitionLogBatcher(logger, clock);
  for (let partition = 0; partition < 4000; partition++) lines.info(`a-${partition}`, { to: [1, 2] }, 'changed');
  lines.info('b-0', { to: [1, 3] }, 'changed');
  assert.deepEqual(logger.lines, []);
  clock.advance(1);
  lines.info('b-0', { to: [1, 3] }, 'changed');
  clock.advance(1);
  const single = { level: 'info', fields: { partition: 'b-0', to: [1, 3] }, message: 'changed' };
  const partitions = ['a-0', 'a-1', 'a-2', 'a-3', 'a-4'];
  const many = { level: 'info', fields: { count: 4000, partitions, to: [1, 2] }, message: 'changed' };
  assert.deepEqual(logger.lines, [many, single, single]);
});
