/** `--delete` and `--delete-offsets`. */

import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { deleteGroup } from '#client/groups.ts';
import { deleteShareGroupOffsets } from '#client/share-groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Output } from '#features/common/print-line.ts';
import { exceptionText } from '../../kit/exception-text.ts';
import { columnWidth, tableRow } from '../consumer-groups/table.ts';
import { groupStates } from './describe.ts';

/** DeleteGroups deletes groups of any type, so check the type first. */
export async function deleteShareGroups(client: Client, groups: readonly string[], { say }: Output): Promise<void> {
  const states = await groupStates(client);
  const deleted: string[] = [];
  const failures: string[] = [];
  for (const group of groups) {
    const error = groupDeletionError(group, states.get(group)) ?? (await deleteGroup(client, group));
    if (error === null) deleted.push(`'${group}'`);
    else failures.push(`* Group '${group}' could not be deleted due to: ${exceptionText(error.code, error.text)}`);
  }
  if (failures.length === 0) return say(`Deletion of requested share groups (${deleted.join(', ')}) was successful.`);
  say(['\nError: Deletion of some share groups failed:', ...failures].join('\n'));
  if (deleted.length > 0) say(`\nThese share groups were deleted successfully: ${deleted.join(', ')}`);
}

function groupDeletionError(group: string, state: string | undefined): KafkaError | null {
  if (state === 'Empty') return null;
  return state === undefined
    ? new KafkaError(errorCode.GROUP_ID_NOT_FOUND, group, `Group '${group}' is not a share group.`)
    : new KafkaError(errorCode.NON_EMPTY_GROUP, group, `Share group '${group}' is not EMPTY.`);
}

const ofGroups: ReadonlySet<number> = new Set([
  errorCode.INVALID_GROUP_ID,
  errorCode.GROUP_ID_NOT_FOUND,
  errorCode.GROUP_AUTHORIZATION_FAILED,
  errorCode.NON_EMPTY_GROUP,
]);
/** Topic-level errors, which are reported in the table. */
const ofTopics: ReadonlySet<number> = new Set([
  errorCode.TOPIC_AUTHORIZATION_FAILED,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

export async function deleteShareOffsets(
  client: Client,
  group: string,
  given: readonly string[],
  { say }: Output,
): Promise<void> {
  const topics = [...new Set(given)].sort();
  const errors = await deleteShareGroupOffsets(client, group, topics).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    return new Map(topics.map((topic) => [topic, error]));
  });
  const [first] = errors.values();
  if (first !== undefined && !ofTopics.has(first.code)) {
    const unknown = `Encounter some unknown error: ${exceptionText(first.code, first.text)}`;
    say(`\nError: ${ofGroups.has(first.code) ? first.text : unknown}`);
  }
  const rows = topics.map((topic) => [topic, errors.has(topic) ? `Error: ${errors.get(topic)!.text}` : 'Successful']);
  const widths = [columnWidth(topics)];
  say(`\n${[['TOPIC', 'STATUS'], ...rows].map((cells) => tableRow(cells, widths)).join('\n')}`);
}
