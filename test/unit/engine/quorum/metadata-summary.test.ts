import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataSummary } from '#engine/quorum/metadata-summary.ts';
import { controlBatch } from '#engine/quorum/raft-records.ts';
import { checksum } from '#native/checksum.ts';
import { metadataCodec } from '../../../support/worlds/metadata-log-fixture.ts';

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
