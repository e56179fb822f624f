/** Loads that repeat one kind of request as fast as the broker responds. */
import { createAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { connectTo } from '#features/common/connect.ts';
import { checksum } from '#native/checksum.ts';
import { textValue } from '../harness/load/payloads.ts';
import { monitorCpu } from '../shards/thread-cpu.ts';
import { type EverydayLoad, type LoadStage, scaled, timed, topicPrefix } from './deployments.ts';
import { byName, type EventCodec, EventTopic, eventBatch, firstNode, randomBelow } from './event-topic.ts';

const lowRetention = { 'segment.bytes': `${32 << 20}`, 'retention.bytes': '1' };

export async function repeated(
  stage: LoadStage,
  send: (client: Client, index: number) => Promise<unknown>,
  connectionCount = 8,
) {
  const { nodes, cleanup, options } = stage;
  const connect = async () => cleanup.use(await connectTo({ bootstrap: nodes.bootstrap }, nodes.security?.clientFile));
  const clients = await Promise.all(Array.from({ length: connectionCount }, connect));
  return async () => {
    const endMs = performance.now() + 1000 * options.seconds;
    let count = 0;
    const sendAll = async (client: Client, index: number) => {
      for (; performance.now() < endMs; count++) await send(client, index);
    };
    const usage = monitorCpu(nodes.pidOf(firstNode)!);
    const { 'broker CPU ms': cpuMs, 'elapsed ms': elapsedMs } = await timed(stage, () =>
      Promise.all(clients.map(sendAll)),
    );
    return {
      'broker CPU µs/request': (1000 * cpuMs) / count,
      'busiest thread CPU µs/request': (1e6 * usage().busiestThread) / count,
      'requests/s': (1000 * count) / elapsedMs,
    };
  };
}

/** Each request has one batch for each partition. */
export function producing(
  codec: EventCodec,
  batchCount: number,
  recordCount: number,
  configs = {},
  connectionCount?: number,
): EverydayLoad {
  return async (stage) => {
    const topic = stage.cleanup.use(await EventTopic.create(stage.admin, batchCount, { ...lowRetention, ...configs }));
    const batches = await Promise.all(topic.partitions.map(() => eventBatch(codec, recordCount)));
    return repeated(stage, (client) => topic.produce(batches, client), connectionCount);
  };
}

/** Fetches from a random offset below `endOffset` in each partition. */
async function fetchOld(client: Client, topic: EventTopic, endOffset: number, partitionMaxBytes: number) {
  const partitions = topic.partitions.map(({ partition }) => ({
    partition,
    partitionMaxBytes,
    fetchOffset: BigInt(randomBelow(endOffset)),
  }));
  const request = { topics: [{ topic: topic.name, partitions }], minBytes: 1, maxWaitMs: 500, maxBytes: 50 << 20 };
  const { responses } = await client.call(apiKey.Fetch, request, byName);
  for (const { errorCode, records } of responses[0].partitions) {
    throwIfError(errorCode, topic.name);
    if ((records?.length ?? 0) < partitionMaxBytes / 2)
      throw new Error(`a fetch from ${topic.name} returned too little`);
  }
}

export function fetching(partitionCount: number, maxBytes: number): EverydayLoad {
  return async (stage) => {
    const topic = stage.cleanup.use(await EventTopic.create(stage.admin, partitionCount));
    const [batch, batchCount] = [await eventBatch('none', 45), scaled(stage, 6000 / partitionCount)];
    await topic.fill(Array(batchCount + Math.ceil(maxBytes / batch.length)).fill(batch));
    return repeated(stage, (client) => fetchOld(client, topic, 45 * batchCount, maxBytes));
  };
}

/** Produces a record of 10 MB, and fetches one. */
export const largeRecords: EverydayLoad = async (stage) => {
  const { admin, cleanup } = stage;
  const configs = { 'max.message.bytes': '11000000' };
  const batch = new BatchBuilder().append(Date.now(), null, textValue(1e7, 1)).build(checksum);
  const written = cleanup.use(await EventTopic.create(admin, 1, { ...configs, ...lowRetention }));
  const read = cleanup.use(await EventTopic.create(admin, 1, configs));
  const count = scaled(stage, 10);
  await read.fill(Array(count).fill(batch));
  return repeated(stage, (client) =>
    written.produce([batch], client).then(() => fetchOld(client, read, count, 1 << 20)),
  );
};

/** Lists 200 topics and produces to one, while other users have 10,000 ACLs on similar names. */
export const manyAcls: EverydayLoad = async (stage) => {
  const { admin, cleanup } = stage;
  const acls = Array.from({ length: scaled(stage, 10_000) }, (_, index) => ({
    resourceType: aclResource.Topic,
    resourceName: `${topicPrefix}-${index % 2000}`,
    patternType: index % 7 === 0 ? aclPattern.prefixed : aclPattern.literal,
    principal: `User:application-${index}`,
    host: '*',
    operation: index % 2 === 0 ? aclOperation.Read : aclOperation.Write,
    permissionType: aclPermission.allow,
  }));
  for (let at = 0; at < acls.length; at += 1000) await createAcls(admin, acls.slice(at, at + 1000));
  const create = async () => cleanup.use(await EventTopic.create(admin, 1, lowRetention));
  const topics = await Promise.all(Array.from({ length: scaled(stage, 200) }, create));
  const batch = await eventBatch('none', 3);
  return repeated(stage, async (client) => {
    const listed = await client.call(apiKey.Metadata, { topics: null }, byName);
    if (listed.topics.length < topics.length) throw new Error('some topics were not listed');
    await topics[randomBelow(topics.length)].produce([batch], client);
  });
};
