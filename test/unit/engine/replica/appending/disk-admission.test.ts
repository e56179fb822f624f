import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoryHealth, directoryCondition } from '#engine/base/directory-health.ts';
import { mirrorStateTopic } from '#engine/base/mirror.ts';
import { remoteMetadataTopic } from '#engine/metadata/image/states.ts';
import { batchAttributes } from '#engine/protocol/batch-layout.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { Append } from '#engine/replica/appending/append.ts';
import {
  diskError,
  diskRejection,
  diskRejectsBytes,
  followerLacksSpace,
} from '#engine/replica/appending/disk-admission.ts';
import type { Partition } from '#engine/replica/partition/partition.ts';
import { checksum } from '#native/checksum.ts';

const mib = 1 << 20;

/** A replica in a directory whose reserve is 256 MiB. */
function replicaOf(topic: string, freeMib: number): Partition {
  const health = new DirectoryHealth(new Int32Array(DirectoryHealth.wordsFor(0)));
  health.beginMeasurement()(freeMib * mib, 256 * mib, freeMib <= 256);
  return { disk: { health }, identity: { topic }, leadership: { isr: [1, 2] } } as unknown as Partition;
}

test('tiered storage and mirror metadata can use more of the disk reserve than other topics', () => {
  for (const topic of ['t', remoteMetadataTopic, mirrorStateTopic]) {
    const replica = replicaOf(topic, 127);
    assert.equal(diskRejectsBytes(replica, 100), topic === 't');
    for (const isInIsr of [true, false]) assert.equal(followerLacksSpace(replica, isInIsr, 100), topic === 't');
    assert.ok(diskRejectsBytes(replicaOf(topic, 63), 100));
  }
});

test('coordinators may use the disk reserve, but deliveries of delayed records may not', () => {
  const isRejected = (marks: number, freeMib: number): boolean => {
    const batch = new BatchBuilder({ marks }).append(0, null, new Uint8Array(1), []).build(checksum);
    const append = new Append(batch, 0, batch.length, 1, { written: () => {}, completed: () => {} }, 0);
    append.origin = 'coordinator';
    return diskError(replicaOf('t', freeMib), append) !== 0;
  };
  const { settles } = batchAttributes;
  assert.deepEqual([isRejected(0, 97), isRejected(settles, 255), isRejected(settles, 400)], [false, true, false]);
});

test('offset commits, then markers and followers stop before the last of the reserve', () => {
  const errorOf = (batch: Uint8Array, freeMib: number): number => {
    const append = new Append(batch, 0, batch.length, 1, { written: () => {}, completed: () => {} }, 0);
    append.origin = 'coordinator';
    return diskError(replicaOf('__consumer_offsets', freeMib), append);
  };
  const commit = new BatchBuilder({}).append(0, null, new Uint8Array(1), []).build(checksum);
  const marker = new BatchBuilder({ producerId: 1n, producerEpoch: 0, isTransactional: true, isControl: true })
    .appendControl(0, 0, new Uint8Array(6))
    .build(checksum);
  const retriable = errorCode.NOT_ENOUGH_REPLICAS;
  assert.deepEqual([errorOf(commit, 95), errorOf(marker, 49), errorOf(marker, 47)], [retriable, 0, retriable]);
  const lacksSpace = (freeMib: number) => followerLacksSpace(replicaOf('__consumer_offsets', freeMib), true, 100);
  assert.deepEqual([lacksSpace(49), lacksSpace(47)], [false, true]);
});

test('the controller is asked to move internal topics once a directory is about to reject them', () => {
  const reported = [200, 100].map((freeMib) => {
    const health = replicaOf('t', freeMib).disk!.health!;
    health.setCondition(directoryCondition.full);
    return health.reportedCondition;
  });
  assert.deepEqual(reported, [directoryCondition.full, directoryCondition.hung]);
});

test('a leader with a hung fsync accepts produce requests as long as its writes complete', () => {
  const replica = replicaOf('t', 1000);
  const health = replica.disk!.health!;
  health.setCondition(directoryCondition.hung);
  assert.ok(!diskRejectsBytes(replica, 100));
  health.setWritesHung(true);
  assert.ok(diskRejectsBytes(replica, 100));
});

test('a storage error is attributed to a full directory only while the log itself works', () => {
  const messageOf = (isOnline: boolean, failure: Error | null) => {
    const partition = { ...replicaOf('t', 10), isOnline, log: { failure }, host: { replication: { nodeId: 1 } } };
    return diskRejection(partition as unknown as Partition)?.message;
  };
  assert.match(messageOf(true, null)!, /of broker 1 is full/);
  assert.deepEqual([messageOf(true, new Error('EIO')), messageOf(false, null)], [undefined, undefined]);
});
