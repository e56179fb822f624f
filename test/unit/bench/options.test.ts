import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from '#bench/options.ts';

const read = (...args: string[]) => readOptions(args, 'host')!;

test('the default is the short suite with short rounds, seven per workload', () => {
  const options = read();
  assert.deepEqual([options.workloads, options.full], [[], false]);
  assert.deepEqual([options.rounds, options.seconds, options.warmUpSeconds], [7, 1.2, 0.4]);
  assert.equal(options.results, 'results/host.jsonl');
});

test('the full suite and named workloads have longer rounds', () => {
  for (const args of [['--full'], ['--workload', 'fetch']]) {
    const options = read(...args);
    assert.deepEqual([options.rounds, options.seconds, options.warmUpSeconds], [7, 5, 2]);
  }
});

test('the round count and duration options apply to workloads', () => {
  const options = read('--rounds', '2', '--first-rounds', '4', '--seconds', '0.5', '--warm-up', '0');
  assert.deepEqual([options.rounds, options.firstRounds, options.seconds, options.warmUpSeconds], [2, 4, 0.5, 0]);
});

test('workloads and properties may be repeated', () => {
  const options = read(
    ...['--workload', 'fetch', '--workload', 'latency'],
    ...['--property', 'a=b=c', '--property', 'd=e'],
  );
  assert.deepEqual(options.workloads, ['fetch', 'latency']);
  assert.deepEqual(options.properties, { a: 'b=c', d: 'e' });
});

test('--help runs nothing, and unknown options and workloads are rejected', () => {
  assert.equal(readOptions(['--help'], 'host'), null);
  assert.throws(() => read('--speed', '9'), /Unknown option/);
  assert.throws(() => read('--workload', 'nothing'), /there is no workload nothing/);
  assert.throws(() => read('--seconds', 'many'), /seconds is not a number/);
  assert.throws(() => read('--rounds', '0'), /at least one round/);
});

test('brokers are warmed up for explicitly named workloads, unless --first-rounds is given', () => {
  assert.equal(read('--workload', 'fetch').warmSeconds, 60);
  assert.equal(read('--workload', 'fetch', '--first-rounds', '1').warmSeconds, 0);
  assert.equal(read('--workload', 'fetch', '--warm', '5').warmSeconds, 5);
  assert.equal(read('--full').warmSeconds, 0);
});
