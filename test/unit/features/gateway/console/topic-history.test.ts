import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describedTimeline } from '#features/gateway/console/history/routes.ts';
import { TopicHistory, type TopicState } from '#features/gateway/console/history/topic-history.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

const everyMs = 30_000;
const state = (
  written: number,
  behind: Record<string, number> = {},
  leaders: readonly number[] = [1, 2],
): TopicState => ({ written, behind: new Map(Object.entries(behind)), leaders });

test('the timeline of a topic shows rates, lags and changes of leaders', () => {
  const history = new TopicHistory();
  const other = ['other', state(7)] as const;
  const orders = [
    null,
    state(0, { billing: 0 }),
    state(300, { billing: 300, secret: 5 }),
    state(300, { billing: 100 }, [1, -1]),
    state(330, {}, [1, 3]),
  ];
  for (const [index, each] of orders.entries())
    history.note(index * everyMs, new Map(each === null ? [other] : [other, ['orders', each]]));
  const scenario = describedTimeline(history.of('orders'), new Set(['billing']));
  assert.deepEqual(scenario.written, [null, null, 10, 0, 1]);
  assert.deepEqual(scenario.groups, [{ name: 'billing', behind: [null, 0, 300, 100, null] }]);
  assert.deepEqual(
    scenario.nodes.map(({ node }) => node),
    [-1, 1, 2, 3],
  );
  assert.deepEqual(scenario.nodes[0]!.leads, [0, 0, 0, 1, 0]);
  assert.deepEqual(scenario.changes, [
    { atMs: 3 * everyMs, partition: 1, from: 2, to: -1 },
    { atMs: 4 * everyMs, partition: 1, from: -1, to: 3 },
  ]);
  assert.deepEqual(describedTimeline(history.of('unknown'), new Set()).atMs, []);
});

test('a recreated topic shows no negative write rate', () => {
  const history = new TopicHistory();
  for (const [index, written] of [1000, 0, 30].entries())
    history.note(index * everyMs, new Map([['a', state(written)]]));
  assert.deepEqual(describedTimeline(history.of('a'), new Set()).written, [null, 0, 1]);
});

test('memory is bounded with very many busy topics, and the history still covers hours', () => {
  const maxValues = 20_000;
  const history = new TopicHistory({ maxValues });
  const moments = 3000;
  const topics = 50;
  for (let moment = 0; moment < moments; moment++) {
    const states = Array.from({ length: topics }, (_, topic) => [`topic-${topic}`, state(moment * 30)] as const);
    history.note(moment * everyMs, new Map([...states, ['quiet', state(5)]]));
  }
  const { atMs, written } = history.of('topic-7')!;
  assert.ok(atMs.length * topics < 1.5 * maxValues, `${atMs.length} moments are kept`);
  assert.ok(atMs.at(-1)! - atMs[0]! > 11 * 3_600_000, 'the oldest are there, though coarser');
  assert.equal(atMs.at(-1)! - atMs.at(-2)!, everyMs, 'the newest are as fine as before');
  assert.equal(written[0], (atMs[0]! / everyMs) * 30);
  const rates = describedTimeline(history.of('topic-7'), new Set()).written.slice(1);
  assert.deepEqual(new Set(rates), new Set([1]), 'rates are right between moments that were joined, too');
  assert.equal(history.of('quiet')!.written[0], 5, 'what did not change is not forgotten');
});
