import assert from 'node:assert/strict';
import { test } from 'node:test';
import { durationSeconds } from '#engine/base/java-duration.ts';

test('each unit makes a duration by itself, and several units add up', () => {
  const texts = ['P2D', 'PT2H', 'PT2M', 'PT2S', 'P1DT1H', 'P1DT1M', 'P1DT1S', 'p1dt1h1m1.5s'];
  assert.deepEqual(texts.map(durationSeconds), [172_800, 7200, 120, 2, 90_000, 86_460, 86_401, 90_061.5]);
});

test('a sign applies to the whole duration or to one unit, including its fraction', () => {
  assert.deepEqual(['-PT1M30S', 'PT1M-30S', 'PT-0,5S', '-PT-1M'].map(durationSeconds), [-90, 30, -0.5, 60]);
});

test('a duration is invalid without a unit, with an empty time, or with months', () => {
  for (const text of ['', 'P', 'PT', 'P1DT', 'P1M', 'PT1', '5M']) assert.equal(durationSeconds(text), Number.NaN, text);
});
