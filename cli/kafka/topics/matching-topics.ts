import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { MetadataResponseTopic } from '#engine/protocol/generated/metadata-response.js';
import { CommandError } from '#features/common/command-error.ts';
import { namePattern } from '../../kit/name-pattern.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';

type Topic = MetadataResponseTopic & { readonly name: string };

/**
 * The topics matching `--topic`, or all topics, sorted by name. Throws CommandError if none matches, except with
 * `--if-exists` or `--list`.
 */
export async function matchingTopics(client: Client, options: ParsedOptions): Promise<Topic[]> {
  const asked = options.value('topic');
  const pattern = asked === undefined ? null : namePattern(asked);
  const response = await client.call(apiKey.Metadata, { topics: null, allowAutoTopicCreation: false });
  throwIfError(response.errorCode, 'Metadata');
  const skipsInternal = options.has('exclude-internal');
  const matching = response.topics.filter((topic): topic is Topic => {
    const { name, isInternal } = topic;
    return name !== null && !(skipsInternal && isInternal) && (pattern?.test(name) ?? true);
  });
  if (
    asked !== undefined &&
    asked !== '' &&
    matching.length === 0 &&
    !options.has('if-exists') &&
    !options.has('list')
  ) {
    throw new CommandError(`Topic '${asked}' does not exist as expected`);
  }
  return matching.sort((a, b) => (a.name < b.name ? -1 : 1));
}
