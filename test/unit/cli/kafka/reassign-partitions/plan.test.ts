import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePlan, parsePlanToExecute, parseTopics, planText } from '#cli/kafka/reassign-partitions/plan.ts';

const partition = (topic: string, number: number, replicas: readonly number[]) => {
  return { topic, partition: number, replicas };
};
const text = (...partitions: readonly object[]) => JSON.stringify({ partitions });

test('a plan keeps its order and round-trips', () => {
  const plan = parsePlanToExecute(text(partition('b', 0, [1]), partition('a', 10, [2, 1]), partition('a', 2, [1])));
  assert.deepEqual(
    plan.map((each) => `${each.topic}${each.partition}`),
    ['a2', 'a10', 'b0'],
  );
  assert.deepEqual(parsePlan(planText(plan)), plan);
});

test('invalid reassignment plans are rejected', () => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ['{}', /list cannot be empty/],
    ['{"version": 2}', /version field value 2/],
    ['[]', /Expected JSON object/],
    [text(partition('a', 0, [])), /replica list cannot be empty/],
    [text(partition('a', 0, [1]), partition('a', 0, [2])), /duplicate topic partitions: a-0/],
    [text(partition('a', 0, [1, 1])), /a-0 contains multiple entries for 1/],
    [text({ ...partition('a', 0, [1]), log_dirs: [] }), /different from size of log dirs list/],
    [text({ topic: 'a', partition: 0 }), /No such field exists: `replicas`/],
  ];
  for (const [plan, message] of refused) assert.throws(() => parsePlanToExecute(plan), message, plan);
  assert.throws(() => parseTopics('{"topics": [{"topic": "a"}, {"topic": "a"}]}'), /duplicate entries: \[a\]/);
});
