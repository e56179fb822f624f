import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explain, rebalanceRows } from '#cli/millrace/commands/rebalances.ts';
import type { PastRebalance } from '#engine/protocol/group-calls.ts';

const id = (client: string, digit: number) => `${client}-${String(digit).repeat(8)}-1234-4234-8234-123456789abc`;
const nobody = { count: 0, names: [] };

function rebalanceOf(minute: number, more: Partial<PastRebalance>): PastRebalance {
  const members = { joined: nobody, left: nobody, timedOut: nobody };
  return { atMs: minute * 60_000, protocol: 'classic', epochOrGeneration: minute, reason: '', ...members, ...more };
}

test('the output names the likely cause and the client that triggers most rebalances', () => {
  const rebalances = [1, 3, 5].flatMap((minute) => [
    rebalanceOf(minute, { timedOut: { count: 1, names: [id('slow', minute)] } }),
    rebalanceOf(minute + 1, { joined: { count: 1, names: [id('slow', minute + 1)] } }),
  ]);
  const [cause, advice] = explain('g', rebalances);
  assert.equal(cause, 'g: 6 rebalances within 5 min, 3 of them because members timed out, most often slow (3 times)');
  assert.match(advice!, /max\.poll\.interval\.ms/);
  assert.match(explain('g', [rebalanceOf(1, {})])[0]!, /^g: 1 rebalance, 1 of them although no member joined or left$/);
  const consumers = ['jsU72NKOQbWzW7wOS3T3Sw', 'x_Y72NKOQbWzW7wO-3T3Sw'].map((uuid, minute) =>
    rebalanceOf(minute, { protocol: 'consumer', left: { count: 1, names: [`some-client-${uuid}`] } }),
  );
  assert.match(explain('g', consumers)[0]!, /most often some-client \(2 times\)$/);
  assert.deepEqual(explain('g', []), ['g: no rebalance since its coordinator was started']);
});

test('the table shortens IDs, and JSON has them in full', () => {
  const joined = { count: 5, names: [id('a', 1), id('b', 2), id('c', 3)] };
  const rebalances = [rebalanceOf(1, { joined, reason: `${id('a', 1)} joins` })];
  assert.deepEqual(rebalanceRows(rebalances, 'table'), [
    {
      time: '1970-01-01T00:01:00.000Z',
      protocol: 'classic',
      generation: 1,
      joined: 'a-11111111, b-22222222 and 3 more',
      left: null,
      timedOut: null,
      reason: 'a-11111111 joins',
    },
  ]);
  const [row] = rebalanceRows(rebalances, 'json');
  assert.deepEqual(row!.joined, joined.names);
  assert.equal(row!.reason, `${id('a', 1)} joins`);
});
