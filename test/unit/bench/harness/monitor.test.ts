import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { Monitor } from '#bench/harness/monitor.ts';
import { until } from '../../../support/nodes/until.ts';

test('each step is printed once, with its number, and what happens between steps has none', async () => {
  const out = new PassThrough({ encoding: 'utf8' });
  using monitor = new Monitor(out);
  monitor.expectSteps(2);
  for (const name of ['first', 'second']) {
    monitor.step('starting');
    await monitor.numbered(async () => {
      for (const round of ['round 1', 'round 2']) monitor.step(name, round);
    });
  }
  assert.equal(out.read(), 'starting\nStep 1 of 2: first\nstarting\nStep 2 of 2: second\n');
});

test('a time series that has been stopped gets no further sample or phase', async () => {
  using stopped = new Monitor(new PassThrough());
  using running = new Monitor(new PassThrough());
  for (const monitor of [stopped, running]) monitor.record('series', () => ({ 'records/s': 1 }));
  stopped.stopRecording();
  stopped.endSample();
  stopped.step('cleaning up');
  await until(() => running.timelines[0].samples.length > 0, 'the other monitor takes a sample');
  assert.deepEqual(stopped.timelines, [{ name: 'series', samples: [], phases: [] }]);
});
