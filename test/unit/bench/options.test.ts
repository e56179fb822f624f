import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from '#bench/options.ts';

const read = (...args: string[]) => readOptions(args, 'host')!;

test('the default is the short suite with short rounds: seven per workload and five per point', () => {
  const options = read();
  assert.deepEqual([options.workloads, options.points, options.full], [[], [], false]);
  assert.deepEqual([options.rounds, options.seconds, options.warmUpSeconds], [7, 1.2, 0.4]);
  assert.deepEqual(options.pointTimes, { rounds: 5, firstRounds: 4, seconds: 0.8, warmUpSeconds: 0.3 });
  assert.equal(options.results, 'results/host.jsonl');
});

test('the full suite and named workloads have longer rounds', () => {
  for (const args of [['--full'], ['--workload', 'fetch'], ['--point', 'batch=1']]) {
    const options = read(...args);
    assert.deepEqual([options.rounds, options.seconds, options.warmUpSeconds], [7, 5, 2]);
    assert.deepEqual(options.pointTimes, { rounds: 7, firstRounds: 4, seconds: 2, warmUpSeconds: 0.7 });
  }
});

test('the round count and duration options apply to workloads and points', () => {
  const options = read('--rounds', '2', '--first-rounds', '4', '--seconds', '0.5', '--warm-up', '0');
  const times = { rounds: 2, firstRounds: 4, seconds: 0.5, warmUpSeconds: 0 };
  assert.deepEqual(options.pointTimes, times);
  assert.deepEqual([options.rounds, options.firstRounds, options.seconds, options.warmUpSeconds], [2, 4, 0.5, 0]);
});

test('workloads, points and properties may be repeated', () => {
  const options = read(
    ...['--workload', 'fetch', '--workload', 'latency', '--point', 'batch=1 acks=0', '--point', 'fetch'],
    ...['--property', 'a=b=c', '--property', 'd=e'],
  );
  assert.deepEqual(options.workloads, ['fetch', 'latency']);
  assert.deepEqual(
    options.points.map(({ kind, batch, acks }) => [kind, batch, acks]),
    [
      ['produce', '1', '0'],
      ['fetch', '64k', 'all'],
    ],
  );
  assert.deepEqual(options.properties, { a: 'b=c', d: 'e' });
});

test('--help runs nothing, and unknown options, workloads and axes are rejected', () => {
  assert.equal(readOptions(['--help'], 'host'), null);
  assert.throws(() => read('--speed', '9'), /Unknown option/);
  assert.throws(() => read('--workload', 'nothing'), /there is no workload nothing/);
  assert.throws(() => read('--seconds', 'many'), /seconds is not a number/);
  assert.throws(() => read('--rounds', '0'), /at least one round/);
  assert.throws(() => read('--point', 'colour=red'), /there is no axis colour/);
  assert.throws(() => read('--point', 'codec=brotli'), /codec is one of none, gzip/);
});

test('brokers are warmed up for explicitly named workloads, unless --first-rounds is given', () => {
  assert.equal(read('--workload', 'fetch').warmSeconds, 60);
  assert.equal(read('--workload', 'fetch', '--first-rounds', '1').warmSeconds, 0);
  assert.equal(read('--workload', 'fetch', '--warm', '5').warmSeconds, 5);
  assert.equal(read('--point', 'codec=lz4').warmSeconds, 60);
  assert.equal(read('--full').warmSeconds, 0);
});
