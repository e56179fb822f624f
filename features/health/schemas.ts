import type { Client } from '#client/client.ts';
import { problemWarning, type RegistryWarning, schemaTopicProblem } from '../common/schemas/topic-check.ts';

/** Operator warnings about a cluster's schemas. Throws KafkaError or NoResponse. */
export async function registryWarnings(client: Client, name: string): Promise<RegistryWarning[]> {
  const topic = await client.admin.findTopic(name);
  const problem = topic && (await schemaTopicProblem(client, topic));
  return problem === null ? [] : [problemWarning(problem)];
}
