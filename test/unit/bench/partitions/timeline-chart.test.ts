import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timelineChart } from '../../../../bench/partitions/timeline-chart.ts';

test('the timeline of a run is drawn to scale, with a mark for each step', () => {
  const moments = [0, 500, 1000].map((atMs) => ({ atMs, residentMb: atMs, files: 10, cores: 1 }));
  const svg = timelineChart('a < b', {
    moments,
    holds: [{ atMs: 500, thread: 'node thread 0', ms: 100 }],
    steps: [
      { name: 'create', fromMs: 0 },
      { name: 'stop', fromMs: 500 },
    ],
  });
  assert.match(svg, /<title>a &lt; b<\/title>/);
  assert.match(svg, />create<.*>stop</s);
  const [memory] = [...svg.matchAll(/points="([^"]+)"/g)].map(([, points]) =>
    points!.split(' ').map((p) => p.split(',').map(Number)),
  );
  const [[left, bottom], [middle, half], [right, top]] = memory as [number[], number[], number[]];
  assert.ok(Math.abs(middle! - (left! + right!) / 2) < 0.2);
  assert.ok(Math.abs(half! - (bottom! + top!) / 2) < 0.2 && top! < bottom!);
  assert.match(svg, />node thread 0</);
});

test('a run that ended before anything was measured has a picture too', () => {
  assert.doesNotMatch(timelineChart('none', { moments: [], holds: [], steps: [] }), /NaN|Infinity/);
});
