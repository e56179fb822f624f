import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { deleteGroup, setGroupOffsets } from '#client/groups.ts';
import { loadRates, readLoad } from '#client/load.ts';
import { setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { unreadTime } from '#engine/protocol/unread-times.ts';
import { clusterId } from '../../../support/nodes/cluster.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { client, coordinatorOf, createTopic, scrapeUntil } from './cluster.ts';

const topic = 'orders';
const startMs = Date.now();
/** Each partition has ten records, a minute apart; the last one is a minute old. */
const timeOf = (offset: number): number => startMs - (10 - offset) * 60_000;

test('the coordinator reports lag in records and seconds, whichever broker and shard leads the partition', async () => {
  await createTopic(topic, [
    [1, 2],
    [1, 3],
    [2, 1],
    [3, 1],
    [3, 2],
  ]);
  await using producer = client.producer();
  for (let offset = 0; offset < 10; offset++) {
    const records = [0, 1, 2, 3].map((partition) => ({ topic, partition, value: 'x', timestampMs: timeOf(offset) }));
    await Promise.all(records.map((record) => producer.send(record)));
  }
  const committed = [0, 4, 9, 10, 0];
  // These groups have three different coordinators.
  const groups = ['a', 'b', 'c'];
  for (const group of groups) {
    await setGroupOffsets(
      client,
      group,
      committed.map((offset, partition) => ({ topic, partition, offset, metadata: '' })),
    );
  }
  assert.deepEqual((await Promise.all(groups.map(coordinatorOf))).sort(), [1, 2, 3]);
  for (const consumergroup of groups) {
    const node = await coordinatorOf(consumergroup);
    const page = await scrapeUntil(
      node,
      (one) =>
        one.sum('kafka_consumergroup_lag', { consumergroup }) === 17 && one.value('millrace_lag_offsets_unknown') === 0,
    );
    const each = (name: string) =>
      committed.map((_, partition) => page.value(name, { consumergroup, topic, partition: String(partition) })!);
    assert.deepEqual(each('kafka_consumergroup_lag'), [10, 6, 1, 0, 0]);
    assert.deepEqual(each('kafka_consumergroup_current_offset'), committed);
    const [oldest, ...others] = each('kafka_consumergroup_lag_seconds');
    assert.ok(oldest >= 600 && oldest <= (Date.now() - timeOf(0)) / 1000);
    assert.deepEqual(
      others.map((age) => age && Math.round(oldest - age)),
      [240, 540, 0, 0],
    );
    assert.equal(page.value('kafka_consumergroup_max_lag_seconds', { consumergroup }), oldest);
    assert.equal(page.value('kafka_consumergroup_lag_sum', { consumergroup, topic }), 17);
    assert.equal(page.value('kafka_consumergroup_members', { consumergroup }), 0);
    assert.equal(
      page.value('burrow_kafka_consumer_lag_total', { cluster: clusterId, consumer_group: consumergroup }),
      17,
    );
    assert.equal(page.samples.filter(({ name }) => name === 'kafka_consumergroup_members').length, 1);
  }
});

test('lag drops to zero once a member has read everything, and a deleted group has no metrics', async () => {
  const node = await coordinatorOf('a');
  await using reader = client.reader({ topics: [topic], group: 'a', autoCommitMs: null });
  for (let left = 17; left > 0; ) left -= (await reader.read()).length;
  await reader.commit();
  const page = await scrapeUntil(
    node,
    (one) => one.value('kafka_consumergroup_lag_sum', { consumergroup: 'a', topic }) === 0,
  );
  assert.equal(page.value('kafka_consumergroup_max_lag_seconds', { consumergroup: 'a' }), 0);
  assert.equal(page.value('kafka_consumergroup_members', { consumergroup: 'a' }), 1);
  for (const group of ['b', 'c']) assert.equal(await deleteGroup(client, group), null);
  await scrapeUntil(await coordinatorOf('b'), (one) => !one.types.has('kafka_consumergroup_lag'));
});

test('a leader reports out-of-range offsets and unknown partitions per partition', async () => {
  const asked = [0, 2, 77].map((partitionIndex) => ({
    partitionIndex,
    timestamp: -1n,
    unreadOffsets: [-5n, 3n, 2n ** 62n],
  }));
  const response = await client.call(apiKey.ListOffsets, { topics: [{ name: topic, partitions: asked }] }, { node: 1 });
  assert.deepEqual(
    response.topics[0].partitions.map((one) => [one.errorCode, one.offset, (one.unreadTimestamps ?? []).map(Number)]),
    [
      [0, 10n, [timeOf(0), timeOf(3), unreadTime.none]],
      [errorCode.NOT_LEADER_OR_FOLLOWER, -1n, []],
      [errorCode.UNKNOWN_TOPIC_OR_PARTITION, -1n, []],
    ],
  );
});

test('share group lag matches DescribeShareGroupOffsets, with the age of the first unfinished record', async () => {
  const sharegroup = 'workers';
  const offsets = [2, 4, 10, 10].map((offset, partition) => ({ topic, partition, offset }));
  await setShareGroupOffsets(client, sharegroup, offsets);
  const lagsOf = async (): Promise<number[]> => {
    const pages = await Promise.all([1, 2, 3].map((id) => scrapeUntil(id, () => true)));
    const sum = (name: string, labels = {}) =>
      pages.reduce((all, page) => all + page.sum(name, { sharegroup, ...labels }), 0);
    const minutes = (partition: string) => sum('kafka_sharegroup_lag_seconds', { partition }) / 60;
    assert.ok(
      pages.every((page) => page.value('kafka_consumergroup_members', { consumergroup: sharegroup }) === undefined),
    );
    await sleep(300);
    return [
      sum('kafka_sharegroup_lag', { partition: '0' }),
      sum('kafka_sharegroup_lag_sum'),
      minutes('0'),
      minutes('1'),
    ];
  };
  const [, , older, newer] = await eventually(async () => {
    const lags = await lagsOf();
    return lags[0] === 8 && lags[1] === 14 && lags;
  });
  assert.ok(older >= 8 && newer >= 6 && newer <= (Date.now() - timeOf(4)) / 60_000);
  await using consumer = client.shareConsumer({ group: sharegroup, topics: [topic] });
  const before = (await readLoad(client, 1))!;
  const records = [];
  while (records.length < 14) records.push(...(await consumer.read()));
  for (const record of records) if (record.partition === 0 && [3, 4, 5].includes(record.offset)) record.accept();
  await consumer.commit();
  assert.ok(loadRates(before, (await readLoad(client, 1))!).bytesOut > 0);
  await eventually(async () => (await lagsOf())[0] === 5);
  assert.equal((await shareGroupOffsets(client, sharegroup)).find(({ partition }) => partition === 0)?.lag, 5);
});
