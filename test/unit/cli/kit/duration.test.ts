import assert from 'node:assert/strict';
import { test } from 'node:test';
import { durationMs } from '#cli/kit/duration.ts';

test('ISO 8601 durations are parsed as in Java', () => {
  const durations: Readonly<Record<string, number>> = {
    PT5M: 300_000,
    P1D: 86_400_000,
    P1DT2H3M4S: 93_784_000,
    'PT0.5S': 500,
    'PT1.001S': 1001,
    'PT1,0019S': 1001,
    'PT-0.5S': -500,
    'PT-1H': -3_600_000,
    '-PT1H': -3_600_000,
    pt1s: 1000,
  };
  for (const [text, ms] of Object.entries(durations)) assert.equal(durationMs(text), ms, text);
  for (const text of ['', 'P', 'PT', 'P1DT', '5M', 'P1Y', 'PT1X']) assert.throws(() => durationMs(text), text);
});
