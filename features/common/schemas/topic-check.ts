import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';

export interface RegistryWarning {
  readonly what: string;
  readonly advice: string;
}

export interface TopicProblem extends RegistryWarning {
  /** The topic can lose records but has lost none, so the registry still uses it. */
  readonly isIntact?: true;
}

export function problemWarning({ what, advice, isIntact }: TopicProblem): RegistryWarning {
  return {
    what: `${what} The schema registry refuses to use it${isIntact ? ' once a record has expired' : ''}.`,
    advice,
  };
}

const rebuild =
  'Restore the topic from a backup. To continue with the schemas that are left, copy them to a new compacted topic of this name with one partition; the ids of lost schemas may then be assigned again.';

/**
 * Reports whether the topic has lost records or can lose some. A registry that misses a schema would assign its ID to
 * another one. Throws KafkaError and NoResponse.
 */
export async function schemaTopicProblem(client: Client, topic: KnownTopic): Promise<TopicProblem | null> {
  const { name } = topic;
  const others = topic.partitions.filter(({ partition }) => partition > 0);
  const [start, ...ends] = await client.admin.offsets([
    { topic: name, partition: 0, at: 'earliest' },
    ...others.map(({ partition }) => ({ topic: name, partition, at: 'latest' as const })),
  ]);
  // Compaction never advances the log start offset.
  if (start!.offset > 0)
    return { what: `The schema topic ${name} has lost its records before offset ${start!.offset}.`, advice: rebuild };
  const unread = ends.find(({ offset }) => offset > 0);
  if (unread !== undefined) {
    return {
      what: `The schema topic ${name} has records in partition ${unread.partition}, but a registry reads only partition 0.`,
      advice: 'Copy the original topic again, to a compacted topic with one partition.',
    };
  }
  const expiry = await expiringConfig(client, name);
  if (expiry === null) return null;
  return {
    what: `Records of the schema topic ${name} can expire (${expiry}).`,
    advice: `Run: kafka-configs.sh --bootstrap-server HOST:PORT --alter --topic ${name} --add-config cleanup.policy=compact`,
    isIntact: true,
  };
}

export function truncatedTopic(name: string): RegistryWarning {
  return { what: `The schema topic ${name} was truncated and has lost its newest records.`, advice: rebuild };
}

/** The configuration that lets retention delete records; null if there is none, or the client may not see it. */
async function expiringConfig(client: Client, name: string): Promise<string | null> {
  try {
    const [configs] = await describeConfigs(client, [{ type: resourceType.topic, name }]);
    const values = new Map(configs!.map((each) => [each.name, each.value]));
    const policy = values.get('cleanup.policy') ?? '';
    const limit = ['retention.ms', 'retention.bytes'].find((key) => Number(values.get(key)) >= 0);
    return policy.includes('delete') && limit !== undefined
      ? `cleanup.policy=${policy}, ${limit}=${values.get(limit)}`
      : null;
  } catch (error) {
    // The registry does not require DescribeConfigs. Without it, only the log start offset reveals expiry.
    if (error instanceof KafkaError && error.code === errorCode.TOPIC_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}
