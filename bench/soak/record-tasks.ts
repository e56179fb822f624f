/** The soak test's produce and consume tasks. Each is a short visit by a client that never returns. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { expectNoError, type PartitionLocation, RetriableFailure, type SoakClient } from './soak-client.ts';
import { keptBeats, lastingNode } from './soak-environment.ts';

const timeoutMs = 5000;
const value = new Uint8Array(200).fill(120);
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

interface TopicSpec {
  readonly partitionCount?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

/** The long-lived topics. */
export function lastingTopics(beatMs: number): Record<string, TopicSpec> {
  const kept = { 'retention.ms': String(keptBeats * beatMs) };
  return {
    events: { partitionCount: 3, configs: kept },
    durable: { partitionCount: 3, configs: { ...kept, 'flush.messages': '1' } },
    table: { configs: { 'cleanup.policy': 'compact' } },
    delayed: { configs: { ...kept, 'millrace.delayed.delivery': 'true' } },
    tiered: { configs: { ...kept, 'remote.storage.enable': 'true', 'local.retention.ms': String(5 * beatMs) } },
  };
}

export async function createTopic(visitor: SoakClient, name: string, spec: TopicSpec): Promise<void> {
  const configs = Object.entries(spec.configs ?? {}).map(([key, text]) => ({ name: key, value: text }));
  const topics = [{ name, numPartitions: spec.partitionCount ?? 1, replicationFactor: 3, configs }];
  const [made] = (await visitor.ask(lastingNode, apiKey.CreateTopics, 7, { topics, timeoutMs })).topics;
  if (made.errorCode !== errorCode.TOPIC_ALREADY_EXISTS) expectNoError(`making ${name}`, made.errorCode);
}

interface RecordSpec {
  readonly key?: string;
  readonly isTombstone?: boolean;
  readonly delayMs?: number;
}

interface ProducerIdentity {
  readonly producerId?: bigint;
  readonly producerEpoch?: number;
  readonly transactionalId?: string | null;
}

/** Returns the offset of the first record. A writer with a producer ID writes only once. */
export async function write(
  visitor: SoakClient,
  { topic, partition, leader }: PartitionLocation,
  records: readonly RecordSpec[],
  { transactionalId = null, ...identity }: ProducerIdentity = {},
): Promise<bigint> {
  const sequence = identity.producerId === undefined ? {} : { ...identity, baseSequence: 0 };
  const builder = new BatchBuilder({ ...sequence, isTransactional: transactionalId !== null });
  for (const { key, isTombstone, delayMs } of records) {
    const headers =
      delayMs === undefined ? [] : [{ key: bytesOf('millrace.deliver-after'), value: bytesOf(`${delayMs}`) }];
    builder.append(
      visitor.stage.wallMs(),
      key === undefined ? null : bytesOf(key),
      isTombstone ? null : value,
      headers,
    );
  }
  const topicData = [{ name: topic, partitionData: [{ index: partition, records: builder.build(checksum) }] }];
  const response = await visitor.ask(leader, apiKey.Produce, 12, { transactionalId, acks: -1, timeoutMs, topicData });
  const result = response.responses[0]?.partitionResponses[0];
  expectNoError(`writing to ${topic}`, result?.errorCode);
  return result.baseOffset;
}

/** Waits for committed records at `fetchOffset`. The default epoch opens a fetch session, which is then abandoned. */
async function read(
  visitor: SoakClient,
  { topic, partition, leader }: PartitionLocation,
  fetchOffset: bigint,
  sessionEpoch = 0,
): Promise<void> {
  const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 65_536 }] }];
  const request = { replicaId: -1, maxWaitMs: 500, minBytes: 1, isolationLevel: 1, sessionEpoch, topics };
  await visitor.until(`records of ${topic}`, async () => {
    const data = (await visitor.ask(leader, apiKey.Fetch, 12, request)).responses[0]?.partitions[0];
    expectNoError(`reading ${topic}`, data?.errorCode);
    return (data.records?.length ?? 0) > 0 ? true : undefined;
  });
}

async function initProducer(
  visitor: SoakClient,
  node: number,
  transactionalId: string | null,
): Promise<Required<ProducerIdentity>> {
  const request = { transactionalId, transactionTimeoutMs: 10_000 };
  const response = await visitor.ask(node, apiKey.InitProducerId, 4, request);
  expectNoError('InitProducerId', response.errorCode);
  return { producerId: response.producerId, producerEpoch: response.producerEpoch, transactionalId };
}

export async function idempotentProducer(visitor: SoakClient, turn: number): Promise<void> {
  const place = await visitor.place('events', turn);
  await read(visitor, place, await write(visitor, place, [{}, {}], await initProducer(visitor, place.leader, null)));
}

/** Writes enough for the journals to wrap around many times in an hour. */
export async function durableProducer(visitor: SoakClient, turn: number): Promise<void> {
  const place = await visitor.place('durable', turn);
  const batch = Array.from({ length: 50 }, () => ({}));
  const offset = await write(visitor, place, batch, await initProducer(visitor, place.leader, null));
  // Abandoned sessions at this rate would still be filling the fetch session cache in a short run's last quarter.
  await read(visitor, place, offset, -1);
}

/** Most transactions commit, some abort, and a few are left to time out. */
export async function transaction(visitor: SoakClient, turn: number): Promise<void> {
  const node = await visitor.coordinator('transaction', visitor.name);
  const writer = { ...(await initProducer(visitor, node, visitor.name)), transactionalId: visitor.name };
  await write(visitor, await visitor.place('table'), [{ key: `account-${turn % 5}` }], writer);
  if (turn % 10 === 9) return;
  const response = await visitor.ask(node, apiKey.EndTxn, 5, { ...writer, committed: turn % 4 !== 3 });
  expectNoError('EndTxn', response.errorCode);
}

/** Some keys are overwritten repeatedly. Others are written once and then deleted. */
export async function compaction(visitor: SoakClient, turn: number): Promise<void> {
  const again = Array.from({ length: 10 }, (_, index) => ({ key: `key-${(turn + index) % 30}` }));
  const once = [{ key: visitor.name }, { key: visitor.name, isTombstone: true }];
  await write(visitor, await visitor.place('table'), [...again, ...once]);
}

export async function delayedRecord(visitor: SoakClient): Promise<void> {
  const place = await visitor.place('delayed');
  const { beatMs } = visitor.stage;
  const offset = await write(visitor, place, [{ delayMs: beatMs }, { delayMs: 15 * beatMs }]);
  await visitor.stage.sleep(beatMs);
  await read(visitor, place, offset + 2n);
}

/** Produces records, and reads one that is old enough to exist only in remote storage. */
export async function tier(visitor: SoakClient): Promise<void> {
  const place = await visitor.place('tiered');
  await write(visitor, place, [{}, {}, {}]);
  const timestamp = BigInt(visitor.stage.wallMs() - (keptBeats - 10) * visitor.stage.beatMs);
  const topics = [{ name: place.topic, partitions: [{ partitionIndex: place.partition, timestamp }] }];
  const response = await visitor.ask(place.leader, apiKey.ListOffsets, 10, { replicaId: -1, topics, timeoutMs });
  const found = response.topics[0]?.partitions[0];
  expectNoError('ListOffsets', found?.errorCode);
  await read(visitor, place, found.offset);
}

/** Creates and uses a topic, and deletes the topics of earlier visits. Every other topic is tiered. */
export async function temporaryTopic(visitor: SoakClient, turn: number): Promise<void> {
  const all = await visitor.ask(lastingNode, apiKey.Metadata, 12, { topics: null });
  const topics = all.topics.filter(({ name }) => name?.startsWith('topic-')).map(({ name }) => ({ name }));
  if (topics.length > 0) {
    const { responses } = await visitor.ask(lastingNode, apiKey.DeleteTopics, 6, { topics, timeoutMs });
    for (const deleted of responses) expectNoError('DeleteTopics', deleted.errorCode);
  }
  await createTopic(visitor, visitor.name, turn % 2 === 0 ? {} : lastingTopics(visitor.stage.beatMs).tiered);
  const place = await visitor.place(visitor.name);
  // The leader may learn of the topic later than the node that handled the request.
  const notYet = (error: unknown): undefined => {
    if (!(error instanceof RetriableFailure)) throw error;
  };
  await read(visitor, place, await visitor.until('first write', () => write(visitor, place, [{}]).catch(notYet)));
}
