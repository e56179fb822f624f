/** The topics that are read-only because they belong to a mirror. */

import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclOperation } from '#engine/security/acl-codes.ts';
import { CommandError } from '../../common/command-error.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { mirrorsOfTopics } from '../../common/mirrored-topics.ts';
import { namesText } from '../../common/text/names-text.ts';

export interface ReadOnlyTopic extends KnownTopic {
  readonly mirror: string;
}

/** Sorted by name. Topics whose configs the user may not describe are missing. Throws KafkaError and NoResponse. */
export async function readOnlyTopics(client: Client, mirror?: string): Promise<ReadOnlyTopic[]> {
  const topics = (await client.admin.allTopics()).filter(({ isInternal }) => !isInternal);
  const mirrors = await mirrorsOfTopics(
    client,
    topics.map(({ name }) => name),
  );
  return topics.flatMap((topic) => {
    const own = mirrors.get(topic.name);
    return own !== undefined && own === (mirror ?? own) ? { ...topic, mirror: own } : [];
  });
}

/** Throws CommandError if the user may not delete all these topics, or may not see that they are mirrored. */
export async function checkDeleteAccess(client: Client, names: readonly string[]): Promise<void> {
  const needed = (1 << aclOperation.Delete) | (1 << aclOperation.DescribeConfigs);
  const denied: string[] = [];
  for (const piece of inChunks(names)) {
    const request = {
      topics: piece.map((name) => ({ name })),
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    };
    for (const { name, errorCode: code, topicAuthorizedOperations } of (await client.call(apiKey.Metadata, request))
      .topics) {
      const lacksOperation = code === errorCode.NONE && (topicAuthorizedOperations & needed) !== needed;
      if (lacksOperation || code === errorCode.TOPIC_AUTHORIZATION_FAILED) denied.push(name!);
    }
  }
  if (denied.length === 0) return;
  throw new CommandError(
    `Nothing was changed: --delete-topics needs DescribeConfigs and Delete on ${namesText(denied)}`,
  );
}

/** Deletes by ID, in case a topic has been recreated. Throws KafkaError. */
export async function deleteTopics(client: Client, topics: readonly KnownTopic[]): Promise<void> {
  for (const piece of inChunks(topics)) {
    const request = { topics: piece.map(({ id }) => ({ name: null, topicId: id })), timeoutMs: 30_000 };
    const { responses } = await client.call(apiKey.DeleteTopics, request, { controller: true });
    for (const { errorCode: code, errorMessage, topicId } of responses) {
      if (code === errorCode.NONE || code === errorCode.UNKNOWN_TOPIC_ID) continue;
      throwIfError(code, `topic ${piece.find(({ id }) => id === topicId)?.name}`, errorMessage);
    }
  }
}
