/** The partitions that `--topic` names. */
import type { Client } from '#client/client.ts';
import type { KnownTopic, TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { OptionError } from '../../kit/option-parser.ts';
import { GroupCommandFailure } from './failure.ts';

export interface TopicArgument {
  readonly topic: string;
  /** Null for all of the topic's partitions. */
  readonly partitions: readonly number[] | null;
}

/** `orders` or `orders:0,1`. Throws OptionError. */
export function parseTopicArgument(text: string): TopicArgument {
  if (!text.includes(':')) return { topic: text, partitions: null };
  const [topic = '', list = '', ...more] = text.split(':');
  if (topic === '' || list === '' || more.length > 0) {
    throw new OptionError(`Invalid topic arg '${text}', expected topic name and partitions`);
  }
  const partitions = list.split(',').map((part) => {
    if (/^[+-]?\d{1,9}$/.test(part)) return Number(part);
    throw new OptionError(`Invalid partition '${part}' specified in topic arg '${text}''`);
  });
  return { topic, partitions };
}

/** Throws OptionError, or GroupCommandFailure for unknown topics. */
export async function partitionsToReset(client: Client, topics: readonly string[]): Promise<TopicPartition[]> {
  const found = topics.map(parseTopicArgument).map(async ({ topic, partitions }) => {
    const numbers = partitions ?? (await knownTopic(client, topic)).partitions.map(({ partition }) => partition);
    return numbers.map((partition) => ({ topic, partition }));
  });
  return (await Promise.all(found)).flat();
}

async function knownTopic(client: Client, topic: string): Promise<KnownTopic> {
  try {
    return await client.admin.topic(topic);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new GroupCommandFailure(error.text);
  }
}

/** Throws GroupCommandFailure unless all partitions exist and have a leader. */
export async function requirePartitions(client: Client, partitions: readonly TopicPartition[]): Promise<void> {
  const topics = new Map((await client.admin.listTopics()).visible.map((topic) => [topic.name, topic]));
  const leaders = partitions.map(({ topic, partition }) => {
    return topics.get(topic)?.partitions.find((each) => each.partition === partition)?.leader;
  });
  const refuse = (isMissing: (leader: number | undefined) => boolean, what: string): void => {
    const names = partitions.flatMap(({ topic, partition }, index) =>
      isMissing(leaders[index]) ? `${topic}-${partition}` : [],
    );
    if (names.length > 0) throw new GroupCommandFailure(`The partitions "${names.join(',')}" ${what}`);
  };
  refuse((leader) => leader === undefined, 'do not exist');
  refuse((leader) => leader! < 0, 'have no leader');
}
