/** Hands partitions off between real threads under load, which must be invisible to clients. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '#client/client.ts';
import { ClientConnection } from '#client/connection.ts';
import { commitOffsets } from '#client/groups.ts';
import { defaultSettings } from '#client/settings.ts';
import { withRetries } from '#client/with-retries.ts';
import { canMoveConnections } from '#engine/coordinator/can-move-connections.ts';
import { topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ListOffsetsResponse } from '#engine/protocol/generated/list-offsets-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import { aclOperation, aclResource } from '#engine/security/acl-codes.ts';
import { brokerConditions } from '#features/health/conditions.ts';
import { createTopic, readAll } from '../support/clients/calls.ts';
import { underOrderedLoad } from '../support/clients/loads.ts';
import { batchOf, produceMessage, versions } from '../support/clients/messages.ts';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { TieredTopic, tieredAtOnce, tieringProperties } from '../support/nodes/tiered-topic.ts';
import { until, waitTimeoutMs } from '../support/nodes/until.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';
import { type BundledNode, bundleEmbeddedNode } from './bundled.ts';

const { EmbeddedNode, resourcesInUse } = await bundleEmbeddedNode();
const partitions = [0, 1, 2];
const shards = 3;
const skip = canMoveConnections(parseBrokerConfig(builtInProperties())) ? false : 'this system has no native code';
const smallSegments = { configs: { 'segment.bytes': '1048576' } };

function open({ port }: BundledNode): Promise<ClientConnection> {
  const options = {
    ...defaultSettings,
    clientId: 'handoffs',
    requestTimeoutMs: waitTimeoutMs,
    maxResponseBytes: 2 ** 30,
  };
  return ClientConnection.open({ host: '127.0.0.1', port }, options);
}

function slotOf({ node }: BundledNode, topic: string, partition: number): number {
  return node.placement!.slotOf(topicNameHashOfString(topic), partition);
}

/** Hands a partition to another shard. Resolves with the number of slots that moved. */
function handOff(embedded: BundledNode, slot: number, random: SeededRandom): Promise<number> {
  const { placement, handoffs } = embedded.node;
  const from = placement!.ownerOf(slot);
  return new Promise((resolve) =>
    handoffs!.begin(from, (from + 1 + random.below(shards - 1)) % shards, [slot], resolve),
  );
}

/** Runs a producer, a consumer and a client that asks for offsets until `meanwhile` has ended. */
async function underLoad(node: BundledNode, topic: string, meanwhile: () => Promise<void>): Promise<string[]> {
  await using producing = await open(node);
  await using consuming = await open(node);
  await using asker = await open(node);
  const ask = async (isStopping: () => boolean): Promise<void> => {
    const asked = partitions.map((partitionIndex) => ({ partitionIndex, currentLeaderEpoch: 0, timestamp: -1n }));
    const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions: asked }] };
    for (let last = 0; !isStopping(); await sleep(1)) {
      const response: ListOffsetsResponse = await asker.call(apiKey.ListOffsets, 7, request);
      const responses = response.topics[0]!.partitions;
      for (const { errorCode, leaderEpoch } of responses) assert.deepEqual([errorCode, leaderEpoch], [0, 0]);
      assert.ok(Number(responses[0]!.offset) >= last);
      last = Number(responses[0]!.offset);
    }
  };
  return await underOrderedLoad(
    { topic, partitions, producing, consuming, random: new SeededRandom(7) },
    ask,
    meanwhile,
  );
}

async function assertHasRecords({ port }: BundledNode, topic: string, produced: readonly string[]): Promise<void> {
  for (const partition of partitions) {
    const values = (await readAll(port, topic, partition)).map((value) => String(value).trimEnd());
    assert.deepEqual(values, produced);
  }
}

test('partitions are handed off between threads', async (t) => {
  const node = await EmbeddedNode.start(t, { properties: { 'num.io.threads': `${shards}` }, shardDeathsAllowed: 100 });
  const random = new SeededRandom(freshSeed);
  let produced: readonly string[] = [];

  await t.test('no request fails, and no record is lost or reordered', async () => {
    await createTopic(node.port, 'moved', partitions.length, smallSegments);
    const before = resourcesInUse(await node.quietStats());
    produced = await underLoad(node, 'moved', async () => {
      for (let moved = 0; moved < scaled(200); await sleep(random.below(4))) {
        moved += await handOff(node, slotOf(node, 'moved', random.below(partitions.length)), random);
      }
    });
    assert.deepEqual(resourcesInUse(await node.quietStats()), before);
    assert.deepEqual([node.deaths(), node.fatal], [0, []]);
  });

  await t.test('a shard that dies during a handoff loses nothing that was acknowledged', async () => {
    for (let round = 0; round < scaled(6); round++) {
      const deaths = node.deaths();
      await node.inflict({ shard: random.below(shards), kind: 'throw' });
      while (node.deaths() === deaths)
        await handOff(node, slotOf(node, 'moved', random.below(partitions.length)), random).then(() => sleep(0));
      await node.quietStats();
    }
    await assertHasRecords(node, 'moved', produced);
    assert.deepEqual(node.fatal, []);
  });

  await t.test('a clean shutdown flushes and closes logs that were handed off', async () => {
    await node.stop();
    const again = await EmbeddedNode.start(t, { directory: node.directory });
    await assertHasRecords(again, 'moved', produced);
    await again.stop();
  });
});

test('a node starts with one shard, and adds more when that shard is busy', { skip }, async (t) => {
  const node = await EmbeddedNode.start(t, {
    properties: { 'num.io.threads': `${shards}`, 'millrace.shards.min': '1' },
  });
  const placement = node.node.placement!;
  await node.inflict({ shard: 0, kind: 'load', load: 0 });
  await createTopic(node.port, 'grown', partitions.length);
  const owners = (): number[] => partitions.map((partition) => placement.ownerOf(slotOf(node, 'grown', partition)));
  assert.deepEqual([placement.shardsInUse, owners()], [1, [0, 0, 0]]);
  await underLoad(node, 'grown', async () => {
    await node.inflict({ shard: 0, kind: 'load', load: 0.9 });
    await until(() => owners().includes(1), 'a partition is on the second shard');
    await createTopic(node.port, 'later', 3000);
    await node.inflict({ shard: 0, kind: 'load', load: 0 });
  });
  assert.ok(placement.shardsInUse >= 2 && placement.handoffs >= 1);
  assert.deepEqual([node.deaths(), node.fatal], [0, []]);
});

test('status recommends millrace.shards.min when commits saturate the first shard', { skip }, async (t) => {
  const node = await EmbeddedNode.start(t, {
    properties: { 'num.io.threads': `${shards}`, 'millrace.shards.min': '1' },
  });
  await createTopic(node.port, 'read', 1);
  await using client = await Client.connect({ bootstrap: `127.0.0.1:${node.port}` });
  const offsets = [{ topic: 'read', partition: 0, offset: 0, leaderEpoch: -1, metadata: '' }];
  await withRetries(() => commitOffsets(client, 'readers', offsets));
  assert.deepEqual(await brokerConditions(client), []);
  await node.inflict({ shard: 0, kind: 'load', load: 0.9 });
  await until(async () => {
    for (let count = 0; count < 20; count++) await commitOffsets(client, 'readers', offsets).then(() => sleep(5));
    return node.node.placement!.saturatedShard === 0;
  }, 'the shard is reported');
  assert.deepEqual(await brokerConditions(client), [
    {
      what: 'On broker 1, shard 0 has been saturated by groups, transactions or queues, which cannot move to another shard.',
      advice: 'Set millrace.shards.min=2 and restart the broker, to spread them over more shards.',
      broker: 1,
      isAdvanceNotice: true,
    },
  ]);
});

test('an existing ACL is enforced on a new shard, even during the handoff', { skip }, async (t) => {
  const node = await EmbeddedNode.start(t, {
    properties: {
      'num.io.threads': `${shards}`,
      'millrace.shards.min': '1',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  });
  const placement = node.node.placement!;
  await node.inflict({ shard: 0, kind: 'load', load: 0 });
  for (const topic of ['open', 'guarded']) await createTopic(node.port, topic, partitions.length);
  await using connection = await open(node);
  const resource = { resourceType: aclResource.Topic, resourceName: 'guarded', resourcePatternType: 3 };
  const entry = { principal: 'User:other', host: '*', operation: aclOperation.Write, permissionType: 3 };
  await connection.call(apiKey.CreateAcls, 3, { creations: [{ ...resource, ...entry }] });
  const assertDenied = async (client: ClientConnection): Promise<void> => {
    const message = produceMessage([{ topic: 'guarded', partition: 0, records: batchOf([Buffer.from('x')]) }]);
    const response: ProduceResponse = await client.call(apiKey.Produce, versions.produce, message);
    assert.equal(response.responses[0]!.partitionResponses[0]!.errorCode, errorCode.TOPIC_AUTHORIZATION_FAILED);
  };
  await underLoad(node, 'open', async () => {
    await node.inflict({ shard: 0, kind: 'load', load: 0.9 });
    await until(async () => {
      await assertDenied(connection);
      return placement.handoffs > 0;
    }, 'a partition is handed off');
    await node.inflict({ shard: 0, kind: 'load', load: 0 });
  });
  const clients = await Promise.all(Array.from({ length: 4 * shards }, () => open(node)));
  for (const client of clients) await assertDenied(client);
  const connections = (await node.quietStats()).map((stats) => stats.connections);
  for (const client of clients) await client[Symbol.asyncDispose]();
  assert.ok(connections[1]! > 0, 'the added shard served some of these clients');
});

test('a node with tiered storage scales by load, and uploads and reads follow handoffs', { skip }, async (t) => {
  const store = makeTempDir('millrace-tier-');
  const properties = { ...tieringProperties(store), 'num.io.threads': '2', 'millrace.shards.min': '1' };
  const node = await EmbeddedNode.start(t, { properties });
  t.after(() => removeTempDir(store));
  const placement = node.node.placement!;
  assert.equal(placement.homeShards, 1);
  await using client = await Client.connect({ bootstrap: `127.0.0.1:${node.port}` });
  await createTopic(node.port, 'tiered', 1, { configs: tieredAtOnce });
  const topic = new TieredTopic(client, 'tiered', store);
  await node.inflict({ shard: 0, kind: 'load', load: 0.5 });
  await until(() => placement.runningShards === 2, 'a second shard has started');
  await node.inflict({ shard: 1, kind: 'load', load: 0.5 });
  const slot = slotOf(node, 'tiered', 0);
  const keepMoving = setInterval(() => {
    const [handoffs, from] = [node.node.handoffs!, placement.ownerOf(slot)];
    if (!handoffs.isInProgress) handoffs.begin(from, 1 - from, [slot], () => {});
  }, 30);
  try {
    for (let round = 0; round < scaled(4) || placement.handoffs < 10; round++) {
      await topic.write(100);
      await topic.untilOnlyRemote();
    }
  } finally {
    clearInterval(keepMoving);
  }
  await topic.assertReadable();
  await topic.tidy();
  assert.deepEqual([node.deaths(), node.fatal], [0, []]);
});
