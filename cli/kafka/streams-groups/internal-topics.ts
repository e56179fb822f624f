import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { internalTopicsOf } from '#client/streams-groups.ts';
import type { DescribedGroup } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Output } from '#features/common/print-line.ts';

const internalEnding =
  /-(changelog|repartition|subscription-(registration|response)-topic|KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;

/**
 * Only internal topics that follow the Kafka Streams naming convention, because others may belong to another
 * application.
 */
export function deletableTopics(group: DescribedGroup, { say }: Output): string[] {
  return [...internalTopicsOf(group)].filter((topic) => {
    if (topic.startsWith(`${group.groupId}-`) && internalEnding.test(topic)) return true;
    say(
      `\nError: The internal topic '${topic}' is not inferred as internal and thus will not be deleted with the group '${group.groupId}'.`,
    );
    return false;
  });
}

/** Returns the topics that could not be deleted, with their errors. */
export async function deleteTopics(client: Client, topics: readonly string[]): Promise<Map<string, KafkaError>> {
  const failures = new Map<string, KafkaError>();
  for (const topic of topics) {
    await client.admin.deleteTopic(topic).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error;
      failures.set(topic, error);
    });
  }
  return failures;
}
