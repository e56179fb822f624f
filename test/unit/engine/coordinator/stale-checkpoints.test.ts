import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maintenanceLimits } from '#engine/base/partition-limits.ts';
import { StaleCheckpoints } from '#engine/coordinator/stale-checkpoints.ts';

const none = new Map<string, never>();
const creationDelta = (name: string) => ({
  createdTopics: new Map([[`id-${name}`, { id: `id-${name}`, name }]]),
  removedTopics: none,
});
const removalDelta = (...names: string[]) => ({
  createdTopics: none,
  removedTopics: new Map(names.map((name) => [name, { topic: { id: name, name }, partitions: undefined }])),
});
const never = (): void => assert.fail('nothing is held');

test('a recreated topic waits until the deleted one is removed from the checkpoint files', async () => {
  const written: string[][] = [];
  const stale = new StaleCheckpoints(async (topics) => void written.push([...topics]));
  assert.ok(stale.mayPublish(creationDelta('a'), never));
  assert.ok(stale.mayPublish(removalDelta('a', 'b'), never));
  assert.ok(stale.mayPublish(creationDelta('c'), never));
  const again = creationDelta('a');
  await new Promise<void>((resolve) => assert.equal(stale.mayPublish(again, resolve), false));
  assert.deepEqual(written, [['a']]);
  assert.ok(stale.mayPublish(again, never), 'it goes on when it is asked again');
  assert.ok(stale.mayPublish(creationDelta('a'), never), 'and is not held a second time');
});

test('a topic deleted and recreated within one image also waits', async () => {
  const stale = new StaleCheckpoints(async () => {});
  const both = { ...removalDelta('a'), createdTopics: creationDelta('a').createdTopics };
  await new Promise<void>((resolve) => assert.equal(stale.mayPublish(both, resolve), false));
  assert.ok(stale.mayPublish(both, never));
});

test('the set of deleted topic names is bounded by writing the checkpoint files', async () => {
  const written: number[] = [];
  let finish = (): void => {};
  const stale = new StaleCheckpoints((topics) => {
    written.push(topics.size);
    return new Promise((resolve) => {
      finish = resolve;
    });
  });
  const names = Array.from({ length: maintenanceLimits.removedTopics }, (_, index) => `t${index}`);
  assert.ok(stale.mayPublish(removalDelta(...names), never));
  assert.deepEqual(written, []);
  assert.ok(stale.mayPublish(removalDelta('one-more'), never));
  assert.deepEqual(written, [names.length + 1]);
  assert.ok(stale.mayPublish(removalDelta('another'), never));
  assert.deepEqual(written, [names.length + 1], 'the files are written once for all that go meanwhile');
  finish();
  await new Promise(setImmediate);
  assert.ok(stale.mayPublish(removalDelta(...names), never));
  assert.deepEqual(written, [names.length + 1, names.length + 1]);
});
