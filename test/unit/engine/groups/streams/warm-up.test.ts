import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lagging, StreamsWorld, shown } from './streams-world.ts';

/** Thread a has processed `offset` records in each of six tasks. Then b joins, with a target of four tasks. */
function scaledOut(offset = 1_000_000n, configs: Record<string, string> = {}, joining = 'b') {
  const world = new StreamsWorld(6, 2);
  for (const [key, value] of Object.entries(configs)) world.configs.set(`streams.${key}`, value);
  const [a, b] = [world.thread('a'), world.thread(joining, 'instance')];
  world.rounds(a);
  world.commit(a, offset);
  return { world, a, b };
}

const all = '0_0 0_1 0_2 0_3 0_4 0_5 1_0 1_1';

test('large tasks move when their warm-up tasks have caught up, two at a time', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  assert.deepEqual([shown(a), shown(b)], [all, 'warmup:0_2 warmup:0_3']);
  assert.equal(world.describe().groupState, 'Stable');
  const { epoch } = b;
  world.beat(b, lagging(10_001, '0_2', '0_3'));
  world.rounds(a, b);
  assert.deepEqual([shown(a), b.epoch], [all, epoch]);
  world.beat(b, lagging(10_000, '0_3'));
  assert.match(shown(b), /warmup:0_3/, 'the warm-up task stays until the task is free');
  world.rounds(a, b);
  assert.deepEqual([shown(a), shown(b)], ['0_0 0_1 0_2 0_4 0_5 1_0 1_1', '0_3 warmup:0_2 warmup:0_4']);
  for (const tasks of [['0_2', '0_4'], ['0_5']]) {
    world.beat(b, lagging(0, ...tasks));
    world.rounds(a, b);
  }
  assert.deepEqual([shown(a), shown(b)], ['0_0 0_1 1_0 1_1', '0_2 0_3 0_4 0_5']);
  assert.ok(world.machine.rebalances.of('g').some(({ reason }) => reason === 'task 0_3 has warmed up'));
});

test('a task moves immediately if its state is small, it stays in the same process, or warm-up is disabled', () => {
  const cases = [
    scaledOut(10_000n),
    scaledOut(undefined, {}, 'a2'),
    scaledOut(undefined, { 'num.warmup.replicas': '0' }),
  ];
  for (const { world, a, b } of cases) {
    world.rounds(b, a);
    assert.equal(shown(b), '0_2 0_3 0_4 0_5');
  }
});

test('a client older than Kafka 4.4 gets its tasks immediately, even from a new coordinator', () => {
  const { world, a, b } = scaledOut();
  world.beat(b, {}, 0);
  assert.equal(shown(b), '');
  world.restart();
  for (let round = 0; round < 5; round++) for (const thread of [a, b]) world.beat(thread, {}, 0);
  assert.equal(shown(b), '0_2 0_3 0_4 0_5');
});

test('a task does not move while its warm-up lag shrinks, but moves after ten minutes without progress', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  const minutes = (count: number, lagOf: (beat: number) => number): void => {
    for (let beat = 0; beat < 2 * count; beat++) {
      world.pass(30_000);
      world.beat(b, lagging(lagOf(beat), '0_2'));
      world.rounds(a, b);
    }
  };
  minutes(9, (beat) => 900_000 - beat);
  assert.equal(shown(b), 'warmup:0_2 warmup:0_3');
  minutes(2, (beat) => 800_000 - beat);
  assert.equal(shown(b), '0_3 warmup:0_2 warmup:0_4');
  minutes(20, () => 950_000);
  assert.equal(shown(b), '0_2 0_3 0_4 0_5');
});

test('a warm-up task with unknown lag is complete once its offset is unchanged for two reports', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  const at = (offset: bigint) => [{ subtopologyId: '0', partition: 2, offset }];
  const halfMinute = (offset: bigint): string => {
    world.pass(30_000);
    world.beat(b, { taskOffsets: at(offset), taskEndOffsets: at(2n ** 63n - 1n) });
    world.rounds(a, b);
    return shown(b);
  };
  for (const offset of [1n, 1n, 2n, 2n, 3n, 3n, 3n, 3n]) assert.equal(halfMinute(offset), 'warmup:0_2 warmup:0_3');
  assert.equal(halfMinute(3n), '0_2 warmup:0_3 warmup:0_4');
});

test('an unknown end offset does not mean that a warm-up task has caught up', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  const unknown = [{ subtopologyId: '0', partition: 2, offset: 2n ** 63n - 1n }];
  world.beat(b, { taskOffsets: unknown, taskEndOffsets: unknown });
  world.rounds(a, b);
  assert.equal(shown(a), all);
});

test('warm-up tasks and task moves in progress survive a coordinator change', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  const { epoch } = b;
  world.restart(true);
  world.rounds(a, b);
  assert.deepEqual([shown(a), shown(b), b.epoch], [all, 'warmup:0_2 warmup:0_3', epoch]);
  world.beat(b, lagging(0, '0_2'));
  world.restart();
  world.beat(a);
  world.beat(b, lagging(0, '0_2'));
  world.rounds(a, b);
  assert.equal(shown(b), '0_2 warmup:0_3 warmup:0_4');
});

test("a warm-up task is promoted if the task's owner leaves, and dropped if its own member leaves", () => {
  for (const leaving of ['a', 'b'] as const) {
    const { world, ...threads } = scaledOut();
    world.rounds(threads.b, threads.a);
    world.beat(threads[leaving], { memberEpoch: -1 });
    const staying = threads[leaving === 'a' ? 'b' : 'a'];
    world.beat(staying);
    assert.equal(shown(staying), all);
  }
});

test('a static member keeps its warm-up tasks over a restart', () => {
  const { world, a, b } = scaledOut();
  world.rounds(b, a);
  world.beat(b, { memberEpoch: -2 });
  const again = world.thread('b-again', 'instance');
  world.rounds(again, a);
  assert.deepEqual([shown(a), shown(again)], [all, 'warmup:0_2 warmup:0_3']);
});

test('the previous owner gets a standby task only after the active task has moved', () => {
  const { world, a, b } = scaledOut(undefined, { 'num.standby.replicas': '1' });
  world.rounds(b, a);
  assert.deepEqual([shown(a), shown(b)], [all, 'standby:0_0 standby:0_1 warmup:0_2 warmup:0_3']);
  world.beat(b, lagging(0, '0_2'));
  world.rounds(a, b);
  assert.equal(shown(a), '0_0 0_1 0_3 0_4 0_5 1_0 1_1 standby:0_2');
});
