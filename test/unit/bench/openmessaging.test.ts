import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { findBenchmark } from '#bench/openmessaging/installation.ts';
import { figuresOf, parseProgressLine } from '#bench/openmessaging/reports.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

test("the benchmark's ten-second line yields the rate and the publish latency, not the publish delay", () => {
  const line =
    'INFO Pub rate  5012.5 msg/s /  4.9 MB/s | Pub err     0.0 err/s | Cons rate  5011.0 msg/s /  4.9 MB/s | Backlog:  0.0 K | ' +
    'Pub Latency (ms) avg:  2.1 - 50%:  1.4 - 99%: 17.3 - 99.9%: 40.0 - Max: 52.0 | Pub Delay Latency (us) avg: 80.0 - 50%: 60.0 - 99%: 900.0';
  assert.deepEqual(parseProgressLine(line), { 'records/s': 5012.5, 'publish p99 ms': 17.3 });
  assert.equal(parseProgressLine('INFO ----- Aggregated Pub Latency (ms) avg:  2.1 - 50%:  1.4'), null);
});

test('a report yields median rates and CPU time per GB, unless it has errors', () => {
  const report = {
    messageSize: 1000,
    publishRate: [3000, 1000, 990],
    consumeRate: [800, 1000],
    publishErrorRate: [0, 0],
    aggregatedPublishLatency99pct: 5,
    aggregatedEndToEndLatency50pct: 2,
    aggregatedEndToEndLatency99pct: 7,
    aggregatedEndToEndLatency999pct: 9,
  };
  assert.deepEqual(Object.values(figuresOf(report, 0.1)), [1000, 900, 5, 2, 7, 9, 100]);
  assert.throws(() => figuresOf({ ...report, publishErrorRate: [0, 3] }, 0.1), /up to 3\.0 errors a second/);
});

test('an installed benchmark is found by its folders and jars', (t) => {
  const directory = tempDirFor(t);
  assert.throws(() => findBenchmark(undefined), /--source DIR/);
  assert.throws(() => findBenchmark(directory), /has no workloads\//);
  for (const folder of ['workloads', 'driver-kafka', 'lib']) mkdirSync(join(directory, folder));
  assert.throws(() => findBenchmark(directory), /has no jars in lib\//);
  writeFileSync(join(directory, 'lib/a.jar'), '');
  assert.deepEqual(findBenchmark(directory), { directory, classpath: join(directory, 'lib/a.jar') });
});
