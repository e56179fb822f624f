/** The offsets and the size that other threads see agree with each other, and with the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PublishedLog } from '#engine/replica/partition/published-log.ts';
import { SharedTable } from '#engine/ring/shared-columns.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

function leaderIn(cluster: ReplicaCluster) {
  const node = cluster.nodes.get(1)!;
  const { log, identity } = node.partition(clusterTopic, 0);
  return { log, row: identity.row, runtime: node.shards[0]!.metadata.runtime };
}

test('the published high watermark does not pass the published end while the leader flushes', async () => {
  const cluster = await ReplicaCluster.start({ diskMs: 2, topicConfigs: new Map([['flush.messages', '1']]) });
  await cluster.produceAndWait(1, 0, testBatch());
  const { row, runtime } = leaderIn(cluster);
  for (let ms = 0; ms < 1500; ms++) {
    if (ms % 3 === 0) cluster.produce(1, 0, testBatch(), () => {});
    await cluster.run(1);
    assert.ok(runtime.highWatermark(row) <= runtime.logEndOffset(row));
  }
  assert.ok(runtime.highWatermark(row) > 100);
});

test('an append publishes the true size although a removal of segments has not been announced', async () => {
  const cluster = await ReplicaCluster.start({
    topicConfigs: new Map([
      ['internal.segment.bytes', '100'],
      ['retention.bytes', '1'],
    ]),
  });
  for (let round = 0; round < 4; round++) await cluster.produceAndWait(1, 0, testBatch());
  const { log, row, runtime } = leaderIn(cluster);
  const beforeBytes = log.sizeBytes;
  // Retention and cleaning announce their changes only when they end, and retention only if it succeeds.
  await cluster.finish(new Promise((resolve) => log.retention.apply(cluster.clock.wallMs(), resolve)));
  assert.ok(log.sizeBytes < beforeBytes);
  await cluster.produceAndWait(1, 0, testBatch());
  assert.equal(runtime.sizeBytes(row), log.sizeBytes);
});

test('a log writes nothing to a row that has been given to another partition', async (t) => {
  const cluster = await ReplicaCluster.start();
  await cluster.produceAndWait(1, 0, testBatch());
  const { log, row, runtime } = leaderIn(cluster);
  const setters = (['setInt32', 'setInt64'] as const).map((name) => t.mock.method(SharedTable.prototype, name).mock);
  const writeCount = () => setters.reduce((sum, mock) => sum + mock.callCount(), 0);
  const operations: ((published: PublishedLog) => void)[] = [
    (published) => published.all(0),
    (published) => published.list(0),
    (published) => published.changed('appended'),
    (published) => published.changed('end'),
    (published) => published.changed('start'),
    (published) => published.recoveryPoint(),
    (published) => published.retention(),
    (published) => published.endConfirmed(),
    (published) => published.closing(),
    (published) => published.closed(),
    (published) => published.lost(),
  ];
  for (const operation of operations) {
    for (const isForgotten of [true, false]) {
      const published = new PublishedLog(row, runtime);
      published.begin(log);
      if (isForgotten) published.forget();
      const before = writeCount();
      operation(published);
      assert.equal(writeCount() === before, isForgotten, String(operation));
    }
  }
});
