import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskWaitOf, diskWaitsLine } from '#bench/harness/results/disk-waits.ts';

test('only a broker that knows write caching waits without flush.messages=1', () => {
  const [cached, durable] = [true, false].map((value) => ({ 'millrace.write.caching': String(value) }));
  assert.deepEqual([diskWaitOf(true, durable), diskWaitOf(true, cached, durable)], ['acks=all', 'acks=all']);
  assert.deepEqual([diskWaitOf(false, durable), diskWaitOf(true, durable, cached)], ['never', 'never']);
  assert.equal(diskWaitOf(false, {}, { 'flush.messages': '1' }), 'always');
  assert.equal(diskWaitOf(true, { ...cached, 'log.flush.interval.messages': '1' }), 'always');
});

test('a report says which side waits for the disk in which workload, and what it does not know', () => {
  const of = { clusterId: '', brokers: 1 };
  const clusters = [
    { ...of, name: 'ours', diskWait: 'acks=all' as const },
    { ...of, name: 'peer', diskWait: 'never' as const },
    { ...of, name: 'other' },
  ];
  const plain = { cluster: 'ours', workload: '', rounds: [], warnings: [] };
  const measurements = [
    { ...plain, name: 'keyed' },
    { ...plain, name: 'durable', diskWait: 'always' as const },
  ];
  assert.equal(
    diskWaitsLine({ clusters, measurements }),
    'Waits for the disk: ours with acks=all (keyed), and for every write (durable); peer never; other unknown',
  );
});
