import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measureAll, RoundSeries, warmUpAll } from '#bench/harness/scenarios/rounds.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

/** Each round takes ten seconds, and its outcome is its level. */
function series(minWarmUpSeconds: number, run: (round: number) => number, minWarmUpRounds = 0) {
  return new RoundSeries<number>({
    minWarmUpSeconds,
    minWarmUpRounds,
    run: async (round) => run(round),
    secondsOf: () => 10,
    levelOf: (level) => level,
  });
}

test('warm-up lasts its minimum time, and then continues up to a limit until three rounds agree', async () => {
  const sides = [
    series(0, () => 5),
    series(60, () => 5),
    series(60, (round) => Math.min(-round, 7)),
    series(60, (round) => 2 + (round % 2)),
  ];
  await warmUpAll(sides);
  assert.deepEqual(
    sides.map(({ warmUp }) => warmUp),
    [undefined, { seconds: 60, isSteady: true }, { seconds: 90, isSteady: true }, { seconds: 120, isSteady: false }],
  );
});

test('the sides alternate in going first, and warm-up rounds are not measured', async () => {
  const order: string[] = [];
  const sides = ['a', 'b'].map((name) => series(0, (round) => order.push(`${name}${round}`), 1));
  await warmUpAll(sides);
  await measureAll(sides, 2);
  assert.deepEqual([order.join(' '), sides[0].measured], ['a-1 b-1 a0 b0 b1 a1', [3, 6]]);
});
