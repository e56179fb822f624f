import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longWorkloads, readOptions, workloadNames } from '#bench/options.ts';
import { planOf } from '#bench/suite.ts';
import '../../support/nodes/no-cloud-credentials.ts';

const plan = (...args: string[]) => planOf(readOptions(args, 'host')!);
const namesOf = (...args: string[]) => plan(...args).map(({ name }) => name);

test('the short suite includes all workloads except the long ones', () => {
  const steps = plan();
  const names = steps.map(({ name }) => name);
  for (const name of workloadNames) assert.equal(names.includes(name), !longWorkloads.includes(name), name);
});

test('the full suite extends the short suite with more rates, and its names are unique', () => {
  const full = namesOf('--full');
  assert.equal(new Set(full).size, full.length);
  for (const name of namesOf()) assert.ok(full.includes(name), name);
  assert.ok(full.includes('latency rate=20000'));
});

test('only the named workloads are run', () => {
  assert.deepEqual(namesOf('--workload', 'fetch', '--workload', 'start'), ['fetch', 'start']);
  assert.deepEqual(namesOf('--full', '--only', 'share-l'), ['share-latency']);
  assert.deepEqual(namesOf('--workload', 'latency', '--rate', '50'), ['latency rate=50']);
});

test('a non-default load is recorded under its own name', () => {
  const other = ['--connections', '1', '--in-flight', '2', '--acks', '1', '--threads', '1', '--property', 'a.b=c'];
  assert.deepEqual(namesOf(...other, '--workload', 'produce-1'), [
    'produce-1 connections=1 in-flight=2 acks=1 threads=1 a.b=c',
  ]);
  const stored = ['--sink-stores', '--partitions', '12', '--gather', '4'];
  assert.deepEqual(namesOf(...stored, '--workload', 'fetch'), ['fetch partitions=12 gather=4 sink=stores']);
});
