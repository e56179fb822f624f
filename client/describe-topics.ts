import { zeroUuid } from '#engine/base/brands.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type {
  Cursor,
  DescribeTopicPartitionsResponse,
  DescribeTopicPartitionsResponseTopic,
} from '#engine/protocol/generated/describe-topic-partitions-response.js';
import type { MetadataResponseTopic } from '#engine/protocol/generated/metadata-response.js';
import type { Client } from './client.ts';
import { KafkaError, throwIfError } from './errors.ts';

export interface DescribedPartition {
  readonly partition: number;
  /** Node id; -1 where the partition has no leader. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  /** Replicas outside the ISR that hold all committed records (KIP-966). Null if the broker does not report them. */
  readonly eligibleLeaders: readonly number[] | null;
  readonly lastEligibleLeaders: readonly number[] | null;
}

export interface DescribedTopic {
  readonly name: string;
  readonly id: string;
  readonly isInternal: boolean;
  /** Sorted by partition number. */
  readonly partitions: readonly DescribedPartition[];
}

/** Limited because all names are resent for each page. */
const namesPerRequest = 1000;
const defaultPageSize = 2000;

/**
 * Streams topic descriptions, sorted by name within each batch of 1,000. Unknown topics are omitted. Throws KafkaError.
 *
 * @param pageSize the number of partitions per response.
 */
export async function* describeTopics(
  client: Client,
  names: readonly string[],
  pageSize = defaultPageSize,
): AsyncGenerator<DescribedTopic> {
  for (let start = 0; start < names.length; start += namesPerRequest) {
    const some = names.slice(start, start + namesPerRequest);
    try {
      yield* describeInPages(client, some, pageSize);
    } catch (error) {
      if (!(error instanceof KafkaError && error.code === errorCode.UNSUPPORTED_VERSION)) throw error;
      yield* (await readTopics(client, some)).filter(({ errorCode: code }) => code === 0).map(fromMetadata);
    }
  }
}

/** All topics that the client may see, by name. Throws KafkaError. */
export async function* describeAllTopics(client: Client): AsyncGenerator<DescribedTopic> {
  try {
    yield* describeInPages(client, [], defaultPageSize);
  } catch (error) {
    if (!(error instanceof KafkaError && error.code === errorCode.UNSUPPORTED_VERSION)) throw error;
    yield* (await readTopics(client, null)).filter(({ errorCode: code }) => code === 0).map(fromMetadata);
  }
}

/** Returns null for an unknown topic ID. Throws KafkaError. */
export async function describeTopicById(client: Client, topicId: string): Promise<DescribedTopic | null> {
  const { topics } = await client.call(apiKey.Metadata, { topics: [{ topicId, name: null }] });
  const [found] = topics;
  if (found === undefined || found.errorCode === errorCode.UNKNOWN_TOPIC_ID) return null;
  throwIfError(found.errorCode, `topic ${topicId}`);
  return fromMetadata(found);
}

/** Throws KafkaError. */
async function readTopics(client: Client, names: readonly string[] | null): Promise<MetadataResponseTopic[]> {
  const topics = names?.map((name) => ({ name, topicId: zeroUuid })) ?? null;
  const response = await client.call(apiKey.Metadata, { topics, allowAutoTopicCreation: false });
  throwIfError(response.errorCode, 'Metadata');
  return response.topics;
}

async function* describeInPages(
  client: Client,
  names: readonly string[],
  pageSize: number,
): AsyncGenerator<DescribedTopic> {
  const topics = names.map((name) => ({ name }));
  let cursor: Cursor | null = null;
  /** A page's last topic may continue on the next page. */
  let last: readonly DescribedTopic[] = [];
  do {
    const request = { topics, cursor, responsePartitionLimit: pageSize };
    const page: DescribeTopicPartitionsResponse = await client.call(apiKey.DescribeTopicPartitions, request);
    const known = page.topics.filter((topic) => topic.errorCode !== errorCode.UNKNOWN_TOPIC_OR_PARTITION);
    for (const { errorCode: code, name } of known) throwIfError(code, `topic ${name}`);
    const described = mergeFirstTwo([...last, ...known.map(fromPage)]);
    yield* described.slice(0, -1);
    last = described.slice(-1);
    cursor = page.nextCursor;
  } while (cursor !== null);
  yield* last;
}

/** Merges the first two entries if they belong to the same topic. */
function mergeFirstTwo([first, second, ...rest]: readonly DescribedTopic[]): readonly DescribedTopic[] {
  if (first === undefined) return [];
  if (second === undefined) return [first];
  if (first.name !== second.name) return [first, second, ...rest];
  return [{ ...first, partitions: [...first.partitions, ...second.partitions] }, ...rest];
}

function fromPage({ name, topicId, isInternal, partitions }: DescribeTopicPartitionsResponseTopic): DescribedTopic {
  const all = partitions.map((each) => ({
    ...partitionOf(each),
    eligibleLeaders: each.eligibleLeaderReplicas ?? [],
    lastEligibleLeaders: each.lastKnownElr ?? [],
  }));
  return { name: name ?? '', id: topicId, isInternal, partitions: all };
}

function fromMetadata({ name, topicId, isInternal, partitions }: MetadataResponseTopic): DescribedTopic {
  const all = partitions.map(partitionOf).sort((a, b) => a.partition - b.partition);
  return { name: name ?? '', id: topicId, isInternal, partitions: all };
}

/** Converts the partition fields common to Metadata and DescribeTopicPartitions. */
function partitionOf(told: MetadataResponseTopic['partitions'][number]): DescribedPartition {
  const { partitionIndex: partition, leaderId: leader, replicaNodes: replicas, isrNodes: inSyncReplicas } = told;
  return { partition, leader, replicas, inSyncReplicas, eligibleLeaders: null, lastEligibleLeaders: null };
}
