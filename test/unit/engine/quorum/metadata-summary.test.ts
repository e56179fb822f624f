import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordKey } from '#engine/protocol/record-keys.ts';
import { MetadataSummary } from '#engine/quorum/metadata-summary.ts';
import { controlBatch, MetadataBatchWriter } from '#engine/quorum/raft-records.ts';
import { checksum } from '#native/checksum.ts';
import { configRecord, metadataCodec } from '../../../support/worlds/metadata-log-fixture.ts';

const batch = (baseOffset: number, timestampMs: number) =>
  controlBatch(checksum, { baseOffset, epoch: 1, timestampMs }, [{ kind: 'kraft-version', version: 1 }]);

test("a cluster was created at the time of its log's first batch, which a snapshot does not show", () => {
  const whole = new MetadataSummary(metadataCodec);
  whole.add(batch(0, 1000), 0, 'log');
  whole.add(batch(1, 2000), 0, 'log');
  assert.deepEqual([whole.createdMs, whole.changedMs, whole.endOffset], [1000, undefined, 2]);
  const truncated = new MetadataSummary(metadataCodec);
  truncated.add(batch(0, 3000), 0, 'snapshot');
  assert.deepEqual([truncated.createdMs, truncated.endOffset], [undefined, 0]);
});

test("the last change is the log's last lasting record, and never the time at which a snapshot was written", () => {
  const summary = new MetadataSummary(metadataCodec);
  const writer = new MetadataBatchWriter(checksum, metadataCodec);
  const changedMsAfter = (record: ReturnType<typeof configRecord>, timestampMs: number, source: 'snapshot' | 'log') => {
    summary.add(writer.batch({ baseOffset: summary.endOffset, epoch: 1, timestampMs }, [record], 1000)!, 0, source);
    return summary.changedMs;
  };
  assert.equal(changedMsAfter(configRecord('a', '1'), 1000, 'snapshot'), undefined);
  assert.equal(changedMsAfter(configRecord('a', '2'), 2000, 'log'), 2000);
  assert.equal(changedMsAfter({ apiKey: recordKey.noOp, version: 0, message: {} }, 3000, 'log'), 2000);
});

test('a summary has the topics and ACLs that were created and not deleted', () => {
  const [first, second] = ['AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg'];
  const records = (
    [
      [recordKey.topic, { name: 'orders', topicId: first }],
      [recordKey.topic, { name: 'payments', topicId: second }],
      [recordKey.removeTopic, { topicId: first }],
      [recordKey.accessControlEntry, { id: first }],
      [recordKey.accessControlEntry, { id: second }],
      [recordKey.removeAccessControlEntry, { id: first }],
    ] as const
  ).map(([apiKey, message]) => ({ apiKey, version: 0, message }));
  const place = { baseOffset: 0, epoch: 1, timestampMs: 1000 };
  const others = [configRecord('a', '1'), configRecord('a', '2')];
  const summary = new MetadataSummary(metadataCodec);
  summary.add(new MetadataBatchWriter(checksum, metadataCodec).batch(place, [...records, ...others], 1000)!, 0, 'log');
  assert.deepEqual([[...summary.topics.values()], summary.aclCount], [['payments'], 1]);
});
