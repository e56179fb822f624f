import assert from 'node:assert/strict';
import { test } from 'node:test';
import { metadataLogLimits } from '#engine/base/metadata-limits.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { type DeliveryOptions, RaftDelivery } from '#engine/quorum/raft-delivery.ts';
import { checksum } from '#native/checksum.ts';

/** The events after the high watermark has reached the end of a log that returns one batch of `count` offsets. */
function delivered(count: number, baseOffset = 0): string[] {
  const builder = new BatchBuilder({ baseOffset, isControl: true });
  for (let offset = 0; offset < count; offset++) builder.append(0, null, null);
  const events: string[] = [];
  const deferred: (() => void)[] = [];
  const read = (_from: number, _to: number, _max: number, done: (error: null, bytes: Uint8Array) => void) =>
    done(null, builder.build(checksum));
  const failed = ({ message }: Error) => events.push(message);
  const later = (run: () => void) => deferred.push(run);
  const delivery = new RaftDelivery({ log: { read }, checksum, failed, later } as unknown as DeliveryOptions);
  delivery.register({ committed: (offset: number) => events.push(`committed ${offset}`) } as never);
  delivery.highWatermark(count);
  for (const run of deferred) {
    events.push('next turn');
    run();
  }
  return events;
}

test('a commit follows its replay in the same turn, unless that has replayed many records', () => {
  const max = metadataLogLimits.recordsPerCommit;
  assert.deepEqual(delivered(max), [`committed ${max}`]);
  assert.deepEqual(delivered(max + 1), ['next turn', `committed ${max + 1}`]);
});

test('a gap in the metadata log stops the delivery', () => {
  assert.deepEqual(delivered(2, 1), ['the metadata log is corrupt at offset 0']);
});

test("a leader that resigns before its first commit delivers its successor's batch instead of its own", () => {
  const batchOf = (partitionLeaderEpoch: number) =>
    new BatchBuilder({ partitionLeaderEpoch, isControl: true }).append(0, null, null).build(checksum);
  const read = (_from: number, _to: number, _max: number, done: (error: null, bytes: Uint8Array) => void) =>
    done(null, batchOf(2));
  const log = { read, end: () => ({ offset: 1, epoch: 1 }) };
  const delivery = new RaftDelivery({ log, checksum, failed: assert.ifError } as unknown as DeliveryOptions);
  delivery.writtenControl(batchOf(1));
  delivery.becameLeader(1);
  delivery.resigned();
  delivery.highWatermark(1);
  assert.deepEqual([delivery.committed, delivery.committedEpoch, delivery.leads], [1, 2, null]);
});
