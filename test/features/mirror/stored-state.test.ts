/** `stored-state.json` has records in the format of 78d0e867, which every later release must read. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { mirrorStartKey } from '#engine/base/mirror.ts';
import { MirroredPartition } from '#features/mirror/fetch/partition.ts';
import { StoredProgress } from '#features/mirror/fetch/stored-progress.ts';
import { fetchedTopic } from '#features/mirror/fetch/topic-settings.ts';
import { StateLog } from '#features/mirror/state-log.ts';
import { fencesIn } from '#features/mirror/sync/fence.ts';
import { CopiedOffsets } from '#features/mirror/sync/offset-plan.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { OperatedSite } from './site.ts';

test('the stored example of the state topic restores progress, copied offsets and fences', async () => {
  const stored: Record<string, string> = JSON.parse(
    readFileSync(new URL('stored-state.json', import.meta.url), 'utf8'),
  );
  await using site = await OperatedSite.start();
  const topic = '__millrace_mirror_state';
  await site.client.admin.createTopic({ name: topic, partitions: 1 });
  await site.cluster.produce(
    topic,
    Object.entries(stored).map(([key, value]) => ({ key, value })),
  );
  const store = new StateLog(site.client, 1, new MemoryLogger()).storeOf('old');
  const { topicId: id, startMs, leaderEpoch, ...progress } = JSON.parse(stored['old/partitions/orders-0']);
  const configs = new Map([[mirrorStartKey, String(startMs)]]);
  const orders = fetchedTopic({ name: 'orders', id, partitionCount: 1, configs, led: new Map() });
  const partition = new MirroredPartition(orders, 0, leaderEpoch, startMs + 60_000);
  assert.equal(await new StoredProgress(store).restore([partition]), null);
  assert.deepEqual(partition.progress(startMs + 60_000), progress);
  const position = { topic: 'orders', partition: 0, offset: 3, metadata: '' };
  assert.deepEqual(new CopiedOffsets(store).changedIn('billing', [position]), []);
  assert.deepEqual(fencesIn(store).get('orders'), {});
});
