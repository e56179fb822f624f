/** `--delete`. */

import type { Client } from '#client/client.ts';
import { deleteGroup } from '#client/groups.ts';
import { describeStreamsGroup } from '#client/streams-groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Output } from '#features/common/print-line.ts';
import { exceptionText, thrownText } from '../../kit/exception-text.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { groupStates } from '../share-groups/describe.ts';
import { deletableTopics, deleteTopics } from './internal-topics.ts';

const quoted = (names: Iterable<string>): string => `'${[...names].join("', '")}'`;

export async function deleteStreamsGroups(
  client: Client,
  names: readonly string[],
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  const { say } = output;
  const states = await groupStates(client, 'streams');
  const failures: string[] = [];
  /** Maps each deleted group to the topics to delete. */
  const deleted = new Map<string, readonly string[]>();
  for (const name of names) {
    let failure = stateError(name, states.get(name));
    if (failure === null) {
      const isWhole = parsed.has('delete-all-internal-topics');
      const topics = isWhole ? deletableTopics(await describeStreamsGroup(client, name), output) : [];
      const error = await deleteGroup(client, name);
      if (error === null) deleted.set(name, topics);
      else failure = thrownText(error);
    }
    if (failure !== null) failures.push(`* Group '${name}' could not be deleted due to: ${failure}`);
  }
  const outcome = await deleteTopicsOf(client, deleted, output);
  if (failures.length === 0) say(`Deletion of requested streams groups (${quoted(deleted.keys())}) was successful.`);
  else {
    say(`\nError: Deletion of some streams groups failed:\n${failures.join('\n')}`);
    if (deleted.size > 0) say(`\nThese streams groups were deleted successfully: ${quoted(deleted.keys())}.`);
  }
  if (outcome !== null) say(outcome);
}

/** DeleteGroups would delete a group of any kind. */
function stateError(name: string, state: string | undefined): string | null {
  if (state === undefined)
    return `java.lang.IllegalArgumentException: Group '${name}' does not exist or is not a streams group.`;
  return state === 'Empty' ? null : exceptionText(errorCode.NON_EMPTY_GROUP, `Streams group '${name}' is not EMPTY.`);
}

/** Returns the message to print, or null if there were no topics. */
async function deleteTopicsOf(
  client: Client,
  groups: ReadonlyMap<string, readonly string[]>,
  { say }: Output,
): Promise<string | null> {
  const having = [...groups.keys()].filter((name) => groups.get(name)!.length > 0);
  const failures: string[] = [];
  for (const name of having) {
    const errors = await deleteTopics(client, groups.get(name)!);
    for (const topic of errors.keys()) say(`Failed to delete internal topic: ${topic}`);
    const [first] = errors.values();
    if (first !== undefined)
      failures.push(
        `* Internal topics of the streams group '${name}' could not be deleted due to: ${thrownText(first)}`,
      );
  }
  if (failures.length > 0) return `Deletion of some associated internal topics failed:\n${failures.join('\n')}`;
  if (having.length === 0) return null;
  return `Deletion of associated internal topics of the streams groups (${quoted(having)}) was successful.`;
}
