/**
 * An in-sync follower has gone silent, so acks=all requests wait until it leaves the ISR. No other request may wait.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { encodeApiVersionsRequest } from '#engine/protocol/generated/api-versions-request.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { decodeProduceResponse, type ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { RpcClient } from '#engine/rpc/rpc-client.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic, type Produced, ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

/** Longer than any wait in these tests, but shorter than the maximum follower lag time. */
const timeoutMs = 25_000;

interface Load {
  readonly producers: number;
  readonly requestsEach: number;
  readonly valueBytes: number;
}

/** Stalls a follower while acks=all producers write to both shards of the leader. */
async function stall(load: Load, properties: ReadonlyMap<string, string> = new Map()) {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 2, partitions: 1, properties });
  assert.equal((await cluster.produceAndWait(1, 0, testBatch()))?.errorCode, 0);
  cluster.network.cut('1', '2');
  const responses: (Produced | null)[] = [];
  const batch = testBatch({ valueBytes: load.valueBytes });
  for (let producer = 0; producer < load.producers; producer++) {
    const client = cluster.newClient(1);
    for (let number = 0; number < load.requestsEach; number++) {
      cluster.produce(1, 0, batch, (response) => responses.push(response), { timeoutMs, client });
    }
  }
  await cluster.run(50);
  return { cluster, responses };
}

/** Asserts that both shards still serve all other requests. */
async function assertServes(cluster: ReplicaCluster, valueBytes: number): Promise<void> {
  for (const client of [cluster.newClient(1), cluster.newClient(1)]) {
    assert.equal(await asksForVersions(cluster, client), true);
    const records = testBatch({ valueBytes });
    let produced: Produced | null | undefined;
    cluster.produce(1, 0, records, (response) => void (produced = response), { acks: 1, timeoutMs, client });
    await cluster.until(() => produced !== undefined, 'acks=1 gets a response', 1000);
    assert.equal(produced?.errorCode, 0);
    assert.equal((await cluster.fetchAndWait(1, 0, 0, '')).errorCode, 0);
  }
}

async function asksForVersions(cluster: ReplicaCluster, client: RpcClient): Promise<boolean> {
  const writer = new Writer();
  encodeApiVersionsRequest(writer, { clientSoftwareName: 'test', clientSoftwareVersion: '1' }, 3);
  let responded: boolean | undefined;
  client.send(apiKey.ApiVersions, 3, writer.toBytes(), timeoutMs, (response) => {
    responded = response !== null;
  });
  await cluster.until(() => responded !== undefined, 'ApiVersions gets a response', 1000);
  return responded === true;
}

async function assertAllCommitted(cluster: ReplicaCluster, responses: (Produced | null)[], load: Load): Promise<void> {
  assert.equal(responses.length, 0, 'the follower is waited for');
  cluster.network.heal();
  const count = load.producers * load.requestsEach;
  await cluster.until(() => responses.length === count, 'all requests complete when the follower is back');
  assert.ok(responses.every((response) => response?.errorCode === 0));
  assert.equal(new Set(responses.map((response) => response?.baseOffset)).size, count);
}

test('each partition of a request has its own result after the replication wait', async () => {
  const cluster = await ReplicaCluster.start({ nodes: 2, shards: 2, partitions: 6 });
  const led = [0, 2, 4];
  for (const partition of led) {
    assert.equal((await cluster.produceAndWait(1, partition, testBatch()))?.errorCode, 0);
  }
  cluster.network.cut('1', '2');
  const partitionData = led.map((index) => ({ index, records: testBatch() }));
  const topicData = [{ name: clusterTopic, partitionData }];
  const writer = new Writer();
  encodeProduceRequest(writer, { acks: -1, timeoutMs, topicData }, 9);
  const results: ProduceResponse[] = [];
  for (let producer = 0; producer < 10; producer++) {
    cluster.newClient(1).send(apiKey.Produce, 9, writer.toBytes(), timeoutMs, (response) => {
      assert.notEqual(response, null);
      results.push(decodeProduceResponse(new Reader(response!), 9));
    });
  }
  await cluster.run(50);
  const { partitions } = cluster.controller.topics[0]!;
  const lost = partitions[2]!;
  partitions[2] = { ...lost, leader: 2, leaderEpoch: lost.leaderEpoch + 1, partitionEpoch: lost.partitionEpoch + 1 };
  cluster.controller.offset += 1;
  cluster.publish();
  await cluster.run(50);
  assert.equal(results.length, 0, 'the others are waited for');
  cluster.network.heal();
  await cluster.until(() => results.length === 10, 'the follower is back');
  for (const { responses } of results) {
    const results = responses[0]!.partitionResponses;
    assert.deepEqual(
      results.map(({ index, errorCode: code, baseOffset }) => [index, code, baseOffset > 0n]),
      [
        [0, 0, true],
        [2, errorCode.NOT_LEADER_OR_FOLLOWER, false],
        [4, 0, true],
      ],
    );
  }
});

test('other requests are served while more than queued.max.requests wait for a follower', async () => {
  const load = { producers: 8, requestsEach: 5, valueBytes: 10 };
  const { cluster, responses } = await stall(load, new Map([['queued.max.requests', '4']]));
  await assertServes(cluster, 10);
  await assertAllCommitted(cluster, responses, load);
});

test('other requests are served while more bytes than fit in memory wait for a follower', async () => {
  const load = { producers: 50, requestsEach: 2, valueBytes: 900_000 };
  const { cluster, responses } = await stall(load);
  await assertServes(cluster, 900_000);
  await assertAllCommitted(cluster, responses, load);
});

test('other requests are served while waiting produce requests exceed the cross-shard limit', async () => {
  const load = { producers: 8, requestsEach: 300, valueBytes: 10 };
  const { cluster, responses } = await stall(load, new Map([['queued.max.requests', '5000']]));
  await assertServes(cluster, 10);
  await assertAllCommitted(cluster, responses, load);
});
