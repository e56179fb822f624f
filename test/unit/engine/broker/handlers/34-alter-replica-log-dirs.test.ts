import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { AlterReplicaLogDirsResponse } from '#engine/protocol/generated/alter-replica-log-dirs-response.js';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { Aborted, FakeBroker } from '../../../../support/worlds/fake-broker-services.ts';

type Dirs = readonly (readonly [path: string, topics: Readonly<Record<string, readonly number[]>>])[];

const directory = (path: string) => ({ path, isOnline: true, totalBytes: 1, usableBytes: 1 });

async function alter(broker: FakeBroker, dirs: Dirs, version = 2): Promise<string[]> {
  const request = {
    dirs: dirs.map(([path, topics]) => ({
      path,
      topics: Object.entries(topics).map(([name, partitions]) => ({ name, partitions })),
    })),
  };
  const response = (await broker.call(apiKey.AlterReplicaLogDirs, version, request)) as AlterReplicaLogDirsResponse;
  return response.results.flatMap(({ topicName, partitions }) =>
    partitions.map(({ partitionIndex, errorCode: code }) => `${topicName}-${partitionIndex} ${code}`),
  );
}

test('partitions are routed to shards by topic name, and an unknown path returns LOG_DIR_NOT_FOUND', async () => {
  const broker = new FakeBroker({ shards: 3 });
  broker.directories = [directory('/one'), directory('/two')];
  broker.addTopic('a', { partitions: 2 });
  for (const version of [1, 2]) {
    broker.requests.length = 0;
    const found = await alter(
      broker,
      [
        ['/two', { a: [0, 1], later: [5] }],
        ['/three', { b: [0] }],
      ],
      version,
    );
    assert.deepEqual(found, ['a-0 0', 'a-1 0', 'later-5 0', `b-0 ${errorCode.LOG_DIR_NOT_FOUND}`]);
    const asked = broker.requests.flatMap(({ owner, request }) => {
      assert.equal(request.kind, 'alterLogDirs');
      return request.items.map((item) => ({ owner, ...item }));
    });
    assert.equal(asked.length, 3);
    for (const { owner, topic, partition, directory: index } of asked) {
      assert.equal(owner, ((topicNameHashOfString(topic) >>> 0) + partition) % 3);
      assert.equal(index, 1);
    }
  }
});

test('the last directory wins for a duplicate partition', async () => {
  const broker = new FakeBroker();
  broker.directories = [directory('/one'), directory('/two')];
  const found = await alter(broker, [
    ['/two', { a: [0, 0] }],
    ['/one', { a: [0] }],
  ]);
  assert.deepEqual(found, ['a-0 0']);
  const [{ request }] = broker.requests as [(typeof broker.requests)[number]];
  assert.deepEqual(request.items, [{ topic: 'a', partition: 0, directory: 0 }]);
});

test('an empty request gets an empty response, and a dead shard causes REQUEST_TIMED_OUT', async () => {
  const broker = new FakeBroker({ respond: () => undefined });
  broker.directories = [directory('/one')];
  assert.deepEqual(await alter(broker, []), []);
  assert.deepEqual(await alter(broker, [['/one', { a: [0] }]]), [`a-0 ${errorCode.REQUEST_TIMED_OUT}`]);
});

test('an invalid partition is not looked up', async () => {
  const broker = new FakeBroker({ shards: 3 });
  broker.directories = [directory('/one')];
  const found = await alter(broker, [['/one', { d: [-2_147_483_648, -1] }]]);
  const code = errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  assert.deepEqual(found, [`d--2147483648 ${code}`, `d--1 ${code}`]);
  assert.equal(broker.requests.length, 0);
});

test('a topic name that is too long for a future log is rejected before the directory lookup', async () => {
  const broker = new FakeBroker();
  broker.directories = [directory('/one')];
  const name = 'x'.repeat(249);
  const found = await alter(broker, [['/nowhere', { [name]: [0] }]]);
  assert.deepEqual(found, [`${name}-0 ${errorCode.INVALID_TOPIC_EXCEPTION}`]);
});

test('a failure after the directory lookup fails the request without crashing the shard', async () => {
  const broker = new FakeBroker({ respond: () => assert.fail('for the test') });
  broker.directories = [directory('/one')];
  await assert.rejects(alter(broker, [['/one', { a: [0] }]]), Aborted);
});
