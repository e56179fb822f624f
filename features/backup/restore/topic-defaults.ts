import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { topicSynonyms } from '#engine/metadata/config/synonyms.ts';
import { errorCode } from '#engine/protocol/errors.ts';

/**
 * The topic configs on whose defaults all these brokers agree; none if the user may not describe their configs. A
 * dedicated controller cannot tell, because it does not have the brokers' files. Throws KafkaError.
 */
export async function readTopicDefaults(client: Client, nodes: readonly number[]): Promise<Map<string, string>> {
  const read = async (node: number) => {
    const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    return topicDefaultsOf(new Map(configs!.map(({ name, value }) => [name, value])));
  };
  try {
    const [first, ...others] = await Promise.all(nodes.map(read));
    return new Map([...first!].filter(([key, value]) => others.every((other) => other.get(key) === value)));
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return new Map();
    throw error;
  }
}

function topicDefaultsOf(broker: ReadonlyMap<string, string | null>): Map<string, string> {
  const defaults = new Map<string, string>();
  for (const [key, synonyms] of topicSynonyms) {
    const synonym = synonyms.find(({ name }) => typeof broker.get(name) === 'string');
    if (synonym === undefined) continue;
    const text = broker.get(synonym.name)!;
    const isScaled = synonym.factor !== 1 && /^\d+$/.test(text);
    defaults.set(key, isScaled ? String(BigInt(text) * BigInt(synonym.factor)) : text);
  }
  return defaults;
}
