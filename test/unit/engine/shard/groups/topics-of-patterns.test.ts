import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Patterns, patternLimits } from '#engine/base/patterns.ts';
import { topicsOfPatterns } from '#engine/shard/groups/topics-of-patterns.ts';
import { tryPatterns } from '#workers/patterns.ts';
import { FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

test('all topics are matched against the patterns in slices', async () => {
  const broker = new FakeBroker();
  const { topics } = broker.metadata;
  const sizes: number[] = [];
  const patterns: Patterns = {
    faultIn: async () => null,
    match: async (expressions, names) => {
      sizes.push(names.length);
      return (await tryPatterns({ patterns: expressions, names })).matches;
    },
  };
  for (const name of ['a1', 'a2', 'b1']) broker.addTopic(name);
  const found = await topicsOfPatterns(['a.*', '.1', '('], topics, patterns);
  assert.deepEqual(
    [...found],
    [
      ['a.*', ['a1', 'a2']],
      ['.1', ['a1', 'b1']],
      ['(', []],
    ],
  );
  const visible = await topicsOfPatterns(['.1'], topics, patterns, (topic) => topic !== 'a1');
  assert.deepEqual(visible.get('.1'), ['b1']);
  for (let index = 0; index < patternLimits.namesAtOnce; index++) broker.addTopic(`many-${index}`);
  const many = await topicsOfPatterns(['many-.*'], topics, patterns);
  assert.equal(many.get('many-.*')!.length, patternLimits.namesAtOnce);
  assert.deepEqual(sizes, [3, 3, patternLimits.namesAtOnce, 3]);
});
