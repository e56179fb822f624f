/** The requests that involve several shards without carrying many records. */
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { commitOffsets } from '#client/groups.ts';
import { backOff, withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import type { EverydayLoad } from '../everyday/deployments.ts';
import { byName, EventTopic, eventBatch } from '../everyday/event-topic.ts';
import { repeated } from '../everyday/requests.ts';

/** Enough groups and transactional IDs to spread over the shards. */
export const connectionCount = 32;
const maxAttempts = 30;
const value = new Uint8Array(330);

export const listingOffsets: EverydayLoad = async (stage) => {
  const topic = stage.cleanup.use(await EventTopic.create(stage.admin, 50));
  await topic.produce([await eventBatch('none', 3)]);
  const partitions = topic.partitions.map(({ partition }) => ({ partitionIndex: partition, timestamp: -1n }));
  const request = { replicaId: -1, topics: [{ name: topic.name, partitions }] };
  const list = async (client: Client): Promise<void> => {
    const { topics } = await client.call(apiKey.ListOffsets, request, byName);
    if (topics[0].partitions.some(({ offset }) => offset !== 3n)) throw new Error('an end offset is wrong');
  };
  return repeated(stage, list, connectionCount);
};

export const committing: EverydayLoad = async (stage) => {
  const { partitions } = stage.cleanup.use(await EventTopic.create(stage.admin, 100));
  const offsets = partitions.map((each) => ({ ...each, offset: 0, leaderEpoch: -1, metadata: '' }));
  const commit = (client: Client, index: number) => withRetries(() => commitOffsets(client, `group-${index}`, offsets));
  return repeated(stage, commit, connectionCount);
};

/** As Java's producer does since KIP-890: one Produce request, which adds its partitions, and then EndTxn. */
export const transacting: EverydayLoad = async (stage) => {
  const topic = stage.cleanup.use(await EventTopic.create(stage.admin, 10));
  const producers: { producerId: bigint; producerEpoch: number }[] = [];
  const transact = async (client: Client, index: number): Promise<void> => {
    const transactionalId = `${topic.name}-${index}`;
    const toCoordinator = { coordinatorOf: { transaction: transactionalId } };
    const init = { transactionalId, transactionTimeoutMs: 60_000 };
    producers[index] ??= await untilAccepted(() => client.call(apiKey.InitProducerId, init, toCoordinator));
    const { producerId, producerEpoch } = producers[index];
    const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence: 0, isTransactional: true });
    const records = builder.append(Date.now(), null, value).build(checksum);
    const partitionData = topic.partitions.map(({ partition }) => ({ index: partition, records }));
    const request = { transactionalId, acks: -1, timeoutMs: 30_000, topicData: [{ name: topic.name, partitionData }] };
    await untilAccepted(async () => {
      const [{ partitionResponses }] = (await client.call(apiKey.Produce, request, byName)).responses;
      return partitionResponses.find((each) => each.errorCode !== 0) ?? partitionResponses[0];
    });
    const end = { transactionalId, producerId, producerEpoch, committed: true };
    producers[index] = await untilAccepted(() => client.call(apiKey.EndTxn, end, toCoordinator));
  };
  return repeated(stage, transact, connectionCount);
};

/** Also retries while the previous transaction completes. */
function untilAccepted<Response extends { errorCode: number }>(call: () => Promise<Response>): Promise<Response> {
  return withRetries(async () => {
    let response = await call();
    for (let attempt = 0; response.errorCode === errorCode.CONCURRENT_TRANSACTIONS && attempt < maxAttempts; attempt++)
      response = await backOff(attempt).then(call);
    throwIfError(response.errorCode, 'a transaction');
    return response;
  });
}
