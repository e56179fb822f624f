/** Acknowledged offset commits survive process and shard crashes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import type { OffsetFetchResponse } from '#engine/protocol/generated/offset-fetch-response.js';
import { awaitCoordinator, RecordingClient } from '../support/apache/group-listener.ts';
import { createTopic } from '../support/clients/calls.ts';
import { TestConnection, wasClosed } from '../support/clients/test-connection.ts';
import { EmbeddedNode } from '../support/nodes/embedded-node.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { until } from '../support/nodes/until.ts';
import { scaled } from '../support/samples/seeds.ts';

const groups = ['one', 'two', 'three', 'four', 'five', 'six'];
const properties = { 'offsets.topic.num.partitions': '4', 'offsets.topic.replication.factor': '1' };

/** The transient errors while a coordinator is loading or after it has died. */
const passing: readonly number[] = [
  errorCode.COORDINATOR_LOAD_IN_PROGRESS,
  errorCode.COORDINATOR_NOT_AVAILABLE,
  errorCode.NOT_COORDINATOR,
];

/** Commits increasing offsets until the connection breaks, and stores the last acknowledged one in `acknowledged`. */
async function commit(
  port: number,
  groupId: string,
  acknowledged: Map<string, bigint>,
  isOver: () => boolean = () => false,
): Promise<void> {
  const client = await TestConnection.connect(port);
  try {
    for (let offset = (acknowledged.get(groupId) ?? 0n) + 1n; !isOver(); offset++) {
      const partitions = [{ partitionIndex: 0, committedOffset: offset, committedMetadata: '' }];
      const request = { groupId, topics: [{ name: 't', partitions }] };
      const response = (await client.call(apiKey.OffsetCommit, 8, request)) as OffsetCommitResponse;
      const code = response.topics[0]!.partitions[0]!.errorCode;
      if (code === 0) acknowledged.set(groupId, offset);
      else assert.ok(passing.includes(code), `code ${code}`);
    }
  } catch (error) {
    if (!wasClosed(error)) throw error;
  } finally {
    client.close();
  }
}

async function offsets(port: number): Promise<Map<string, bigint>> {
  const listener = new RecordingClient(port, new Map());
  try {
    for (;;) {
      const asked = groups.map((groupId) => ({ groupId, topics: [{ name: 't', partitionIndexes: [0] }] }));
      const response = (await listener.ask(apiKey.OffsetFetch, 8, { groups: asked })) as OffsetFetchResponse;
      if (response.groups.every((group) => group.errorCode === 0)) {
        return new Map(
          response.groups.map(({ groupId, topics }) => [groupId, topics[0]!.partitions[0]!.committedOffset]),
        );
      }
      await delay(20);
    }
  } finally {
    listener.close();
  }
}

async function prepare(node: { readonly port: number }): Promise<void> {
  const listener = new RecordingClient(node.port, new Map());
  const topics = [{ name: 't', numPartitions: 1, replicationFactor: 1 }];
  await listener.ask(apiKey.CreateTopics, 7, { topics, timeoutMs: 30_000 });
  await awaitCoordinator(listener);
  listener.close();
}

test('kill -9 during offset commits loses no acknowledged commit', async (t) => {
  const node = await startMillrace({ properties }, t);
  await prepare(node);
  const acknowledged = new Map<string, bigint>();
  for (let round = 0; round < scaled(4); round++) {
    const load = groups.map((groupId) => commit(node.port, groupId, acknowledged));
    const before = new Map(acknowledged);
    await until(() => groups.every((groupId) => (acknowledged.get(groupId) ?? 0n) > (before.get(groupId) ?? 0n) + 5n));
    await node.kill();
    await Promise.all(load);
    await node.restart();
    const found = await offsets(node.port);
    for (const groupId of groups) {
      const [there, known] = [found.get(groupId)!, acknowledged.get(groupId) ?? 0n];
      assert.ok(known > 0n && there >= known && there <= known + 1n, `${groupId}: ${there}, acknowledged ${known}`);
      acknowledged.set(groupId, there);
    }
  }
});

test('shard crashes during offset commits affect no other shard, and lose no acknowledged commit', async (t) => {
  const node = await EmbeddedNode.start(t, { shardDeathsAllowed: 100, properties });
  await prepare(node);
  const acknowledged = new Map<string, bigint>();
  let isOver = false;
  const load = groups.map((groupId) => commitOnAndOn(node.port, groupId, acknowledged, () => isOver));
  const sum = (): bigint => [...acknowledged.values()].reduce((all, offset) => all + offset, 0n);
  const untilMoreAcknowledged = async (): Promise<void> => {
    const before = sum();
    await until(() => sum() > before + 200n);
  };
  try {
    for (let death = 0; death < scaled(4); death++) {
      await untilMoreAcknowledged();
      await node.inflict({ shard: death % 2, kind: 'throw' });
      await until(() => node.deaths() > death);
    }
    await untilMoreAcknowledged();
  } finally {
    isOver = true;
    await Promise.all(load);
  }
  const found = await offsets(node.port);
  for (const groupId of groups) assert.ok(found.get(groupId)! >= acknowledged.get(groupId)!, groupId);
  assert.deepEqual(node.fatal, []);
});

/** Keeps committing, and reconnects when a connection dies with its shard. */
async function commitOnAndOn(
  port: number,
  groupId: string,
  acknowledged: Map<string, bigint>,
  isOver: () => boolean,
): Promise<void> {
  while (!isOver()) {
    try {
      await commit(port, groupId, acknowledged, isOver);
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (!['ECONNREFUSED', 'ECONNRESET'].includes(code)) throw error;
      await delay(20);
    }
  }
}

test('a commit that fits max.message.bytes only when compressed is accepted, and reloaded after a restart', async (t) => {
  const settings = { ...properties, 'offsets.topic.compression.codec': '4' };
  const node = await startMillrace({ properties: settings }, t);
  const count = 600;
  await createTopic(node.port, 't', count);
  const partitions = Array.from({ length: count }, (_, partitionIndex) => {
    return { partitionIndex, committedOffset: BigInt(partitionIndex + 1), committedMetadata: 'm'.repeat(4000) };
  });
  const first = new RecordingClient(node.port, new Map());
  await awaitCoordinator(first);
  first.close();
  const client = await TestConnection.connect(node.port);
  const request = { groupId: 'large', topics: [{ name: 't', partitions }] };
  let codes: number[] = [];
  await until(async () => {
    const response = (await client.call(apiKey.OffsetCommit, 8, request)) as OffsetCommitResponse;
    codes = response.topics[0]!.partitions.map(({ errorCode: code }) => code);
    return !codes.some((code) => passing.includes(code));
  });
  assert.deepEqual(codes, Array<number>(count).fill(0));
  client.close();
  await node.stop();
  await node.restart();
  const listener = new RecordingClient(node.port, new Map());
  const partitionIndexes = partitions.map(({ partitionIndex }) => partitionIndex);
  const asked = { groups: [{ groupId: 'large', topics: [{ name: 't', partitionIndexes }] }] };
  let read: OffsetFetchResponse['groups'][number] | undefined;
  await until(async () => {
    [read] = ((await listener.ask(apiKey.OffsetFetch, 8, asked)) as OffsetFetchResponse).groups;
    return read!.errorCode === 0;
  });
  assert.deepEqual(
    read!.topics[0]!.partitions.map(({ committedOffset }) => committedOffset),
    partitions.map(({ committedOffset }) => committedOffset),
  );
  listener.close();
  await node.stop();
});
