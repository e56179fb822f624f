import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isLongEnough, minRunBeats, problemsOf, seriesOf } from '#bench/soak/stability.ts';
import { simulateSoak } from './simulated-stage.ts';

test('a soak test runs every task and samples every internal topic, and a long run shows no growth', async () => {
  const beats = minRunBeats + 180;
  const scenario = await simulateSoak({ seed: 1, beatMs: 1000, forMs: beats * 1000 });
  assert.deepEqual(problemsOf(scenario), []);
  assert.ok(isLongEnough(scenario));
  const names = seriesOf(scenario).map(({ name }) => name);
  for (const topic of ['__consumer_offsets', '__transaction_state', '__share_group_state']) {
    assert.ok(names.includes(`${topic}, KB`), `${topic} is not among ${names}`);
  }
});
