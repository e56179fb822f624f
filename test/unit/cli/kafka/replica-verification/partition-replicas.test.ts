import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OffsetMismatch, PartitionReplicas } from '#cli/kafka/replica-verification/partition-replicas.ts';
import { checksum } from '#native/checksum.ts';
import { builderWith, plainRecords } from '../../../../support/samples/record-samples.ts';

const batch = (baseOffset: number, count: number, valueBytes = 10) =>
  builderWith(plainRecords(count, valueBytes), { baseOffset }).build(checksum);
const log = (...batches: Uint8Array[]) => Uint8Array.from(Buffer.concat(batches));
const whole = log(batch(0, 3), batch(3, 2), batch(5, 1));

const partition = () =>
  new PartitionReplicas({ topic: 'orders', topicId: 'id', partition: 1, replicas: [1, 2], offset: 0 });
const replica = (id: number, highWatermark: number, records: Uint8Array) => ({
  replica: id,
  errorCode: 0,
  highWatermark,
  records,
});

test('replicas are compared up to their common committed offset', () => {
  const table = [
    [replica(1, 6, whole), replica(2, 6, whole), 6, 0],
    [replica(1, 6, whole), replica(2, 5, whole), 5, 1],
    [replica(1, 6, whole), replica(2, 6, log(batch(0, 3))), 3, 3],
  ] as const;
  for (const [first, second, offset, lag] of table) {
    const replicas = partition();
    assert.deepEqual(replicas.compare([first, second]), []);
    assert.deepEqual([replicas.offset, replicas.lag], [offset, lag]);
  }
});

test('a replica that did not respond delays the comparison', () => {
  const replicas = partition();
  assert.deepEqual(replicas.compare([replica(1, 6, whole)]), []);
  assert.deepEqual([replicas.offset, replicas.lag], [0, 6]);
});

test('a content mismatch is reported, and an offset mismatch stops the comparison', () => {
  const other = log(batch(0, 3), batch(3, 2, 11), batch(5, 1));
  const replicas = partition();
  const [difference, ...more] = replicas.compare([replica(1, 6, whole), replica(2, 6, other)]);
  assert.match(
    difference!,
    /^partition orders-1 has unmatched checksum at offset 4; replica 1's checksum \d+; replica 2's/,
  );
  assert.deepEqual([more, replicas.offset], [[], 6]);
  const shifted = log(batch(0, 4));
  assert.throws(
    () => partition().compare([replica(1, 6, whole), replica(2, 6, shifted)]),
    new OffsetMismatch("partition orders-1: replica 1's offset 2 doesn't match replica 2's offset 3"),
  );
});
