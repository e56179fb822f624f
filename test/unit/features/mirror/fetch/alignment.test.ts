import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceTopicIdKey } from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { align } from '#features/mirror/fetch/alignment.ts';
import type { FetchEnvironment, SourceConnection } from '#features/mirror/fetch/clusters.ts';
import { MirroredPartition } from '#features/mirror/fetch/partition.ts';
import { fetchedTopic } from '#features/mirror/fetch/topic-settings.ts';

/** Aligns a log of ten records in leader epoch 60,000. */
async function outcomeWith(sourceEpoch: number): Promise<string> {
  const epochs = [{ epoch: 60_000, startOffset: 0 }];
  const log = { errorCode: 0, logStartOffset: 0, endOffset: 10, cleanedOffset: 0, maxTimestampMs: -1, epochs };
  const environment = { clock: { wallMs: () => 0 }, destination: { alter: async () => [log] } };
  const listed = { name: 't', partitions: [{ partitionIndex: 0, errorCode: 0, offset: 10n }] };
  const ends = { topic: 't', partitions: [{ partition: 0, errorCode: 0, leaderEpoch: 60_000, endOffset: 10n }] };
  const connection = { call: async (key: number) => ({ topics: [key === apiKey.ListOffsets ? listed : ends] }) };
  const configs = new Map([[sourceTopicIdKey, 'id']]);
  const topic = fetchedTopic({ name: 't', id: 'id', partitionCount: 1, configs, led: new Map() });
  const [outcome] = await align(
    environment as unknown as FetchEnvironment,
    connection as unknown as SourceConnection,
    [{ partition: new MirroredPartition(topic, 0, 200_000, 0), sourceTopicId: 'id', sourceEpoch }],
    null,
  );
  return outcome.kind === 'failed' ? outcome.reason : outcome.kind;
}

test("a high leader epoch marks records as locally written only if the source's epoch is known", async () => {
  assert.deepEqual(await Promise.all([-1, 60_000, 0].map(outcomeWith)), ['aligned', 'aligned', 'diverged']);
});
