import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { topicMachineLimits } from '#engine/base/coordinator-limits.ts';
import { completed } from '#engine/base/promised.ts';
import { LogError } from '#engine/log/common/log-error.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { partitionOfGroup } from '#engine/protocol/group-partition.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { checksum } from '#native/checksum.ts';
import { readFrom } from '../../../../support/worlds/log-fixture.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import {
  call,
  commitOf,
  offsets,
  ownerOf,
  partitions,
  reloadPartition,
  shards,
  topic,
} from '../groups/sharded-groups.ts';

/** A partition with one committed offset. */
async function withOffset() {
  const group = new ShardGroup(shards, [offsets, topic]);
  const owner = ownerOf(group, 'g');
  const client = group.connect(owner);
  await call(group, client, apiKey.OffsetCommit, 8, commitOf('g', [1], 'kept'));
  const { topics } = group.metadata;
  const row = topics.partitionRow(topics.findByNameString(offsets.name), partitionOfGroup('g', partitions));
  const { log } = [...group.shards[owner]!.replicas.table.live()].find(({ identity }) => identity.row === row)!;
  const fetched = async (): Promise<object> => {
    const request = { groups: [{ groupId: 'g', topics: null }] };
    const { groups } = await call<OffsetFetchResponse>(group, client, apiKey.OffsetFetch, 8, request);
    return groups.map(({ topics: found }) => found[0]?.partitions[0]?.metadata);
  };
  return { group, owner, row, log, fetched };
}

/** Reloads the partition, and makes the first read fail. */
async function readWithFailure(error: Error) {
  const { group, owner, row, log, fetched } = await withOffset();
  const failing: typeof log.reader.readInto = (_location, _target, done) => {
    done(error as LogError, { lengthBytes: 0, nextOffset: -1, requiredBytes: 0 });
  };
  mock.method(log.reader, 'readInto', failing, { times: 1 });
  await reloadPartition(group, owner, row);
  return { group, fetched };
}

test('loading continues past malformed records and batches that are larger than one read', async () => {
  const { group, owner, row, log, fetched } = await withOffset();
  const { bytes: kept } = (await readFrom(log, 0)) as { bytes: Uint8Array };
  const cursor = new RecordCursor();
  cursor.openBatch(kept, 0);
  cursor.next();
  const [key, value] = [cursor.copyKey()!, cursor.copyValue()!];
  const broken = new BatchBuilder({ baseOffset: 1 }).append(0, key, value.subarray(0, 3));
  const large = new BatchBuilder({ baseOffset: 2 })
    .append(0, null, new Uint8Array(2 * topicMachineLimits.loadBytes))
    .append(0, key, Buffer.from(Buffer.from(value).toString('latin1').replace('kept', 'last'), 'latin1'));
  for (const batch of [broken.build(checksum), large.build(checksum)]) log.stage(batch, 0, batch.length);
  await completed((done) => log.submit(done));
  await reloadPartition(group, owner, row);
  assert.deepEqual(await fetched(), ['last']);
  assert.equal(group.logger.lines.filter(({ message }) => message.startsWith('skipping a malformed record')).length, 1);
});

test('cleaning a segment does not abort the loading of its partition', async () => {
  const { fetched } = await readWithFailure(new LogError('gone', 'a cleaned segment has replaced it'));
  assert.deepEqual(await fetched(), ['kept']);
});

test('a failed partition load is retried on a timer', async () => {
  const { group, fetched } = await readWithFailure(new Error('for the test'));
  const loads = (): number => group.logger.lines.filter(({ message }) => message === 'groups are loaded').length;
  assert.equal(loads(), 0);
  assert.deepEqual(await fetched(), [undefined]);
  group.clock.advance(topicMachineLimits.loadRetryMs);
  for (let read = 0; read < 20; read++) {
    await group.settle();
    group.clock.advance(1);
  }
  assert.equal(loads(), 1);
  assert.deepEqual(await fetched(), ['kept']);
});

test('a partition is not closed as idle while it is loading', async () => {
  const { group, owner, row, log, fetched } = await withOffset();
  const { replicas } = group.shards[owner]!;
  const readInto = log.reader.readInto.bind(log.reader);
  const wasIdle: boolean[] = [];
  const watched: typeof log.reader.readInto = (location, target, done) => {
    wasIdle.push(replicas.table.peek(row)!.isIdle);
    readInto(location, target, done);
  };
  mock.method(log.reader, 'readInto', watched, { times: 1 });
  await reloadPartition(group, owner, row);
  assert.deepEqual([wasIdle, await fetched(), replicas.table.peek(row)!.isIdle], [[false], ['kept'], true]);
});
