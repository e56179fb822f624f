/** `--delete` and `--delete-offsets`. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { type DeletedOffset, deleteGroup, deleteGroupOffsets } from '#client/groups.ts';
import { errorCode, errorMessage } from '#engine/protocol/errors.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { exceptionText } from '../../kit/exception-text.ts';
import { parseTopicArgument } from './scope.ts';
import { absent, columnWidth, tableRow } from './table.ts';

export async function deleteGroups(client: Client, groups: readonly string[], say: PrintLine): Promise<void> {
  const names = [...new Set(groups)];
  const results = await Promise.all(names.map(async (group) => ({ group, error: await tryDelete(client, group) })));
  const quoted = (some: typeof results): string => some.map(({ group }) => `'${group}'`).join(', ');
  const deleted = results.filter(({ error }) => error === null);
  if (deleted.length === results.length) {
    say(`Deletion of requested consumer groups (${quoted(deleted)}) was successful.`);
    return;
  }
  say('\nError: Deletion of some consumer groups failed:');
  for (const { group, error } of results) {
    if (error !== null) say(`* Group '${group}' could not be deleted due to: ${exceptionText(error.code, error.text)}`);
  }
  if (deleted.length > 0) say(`\nThese consumer groups were deleted successfully: ${quoted(deleted)}`);
}

async function tryDelete(client: Client, group: string): Promise<KafkaError | null> {
  try {
    return await deleteGroup(client, group);
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  }
}

/** Partition-level error codes. */
const partitionErrorCodes: ReadonlySet<number> = new Set([
  errorCode.GROUP_SUBSCRIBED_TO_TOPIC,
  errorCode.TOPIC_AUTHORIZATION_FAILED,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

/** `partition` is null for a topic that does not exist. */
interface Outcome {
  readonly topic: string;
  readonly partition: number | null;
  readonly code: number;
}

export async function deleteOffsets(
  client: Client,
  group: string,
  topics: readonly string[],
  say: PrintLine,
): Promise<void> {
  const { partitions, missing } = await findPartitions(client, topics);
  let groupError: number = errorCode.NONE;
  let deleted: DeletedOffset[] = [];
  try {
    if (partitions.length > 0) deleted = await deleteGroupOffsets(client, group, partitions);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    groupError = error.code;
  }
  const codes = new Map(deleted.map((each) => [partitionName(each), each.errorCode]));
  const outcomes: Outcome[] = [
    ...partitions.map((each) => ({ ...each, code: codes.get(partitionName(each)) ?? groupError })),
    ...missing.map((topic) => ({ topic, partition: null, code: errorCode.UNKNOWN_TOPIC_OR_PARTITION })),
  ];
  const code =
    groupError === errorCode.NONE ? (deleted.find((each) => each.errorCode !== 0)?.errorCode ?? 0) : groupError;
  if (code === errorCode.NONE) say(`Request succeeded for deleting offsets from group ${group}.`);
  else if (partitionErrorCodes.has(code)) {
    say('\nError: Encountered some partition-level error, see the follow-up details.');
  } else say(`\nError: ${errorMessage(code)}`);
  const widths = [columnWidth(outcomes.map(({ topic }) => topic)), 10, 15];
  const rows = outcomes.map((each) => [each.topic, each.partition ?? absent, statusText(each.code)]);
  say(`\n${[['TOPIC', 'PARTITION', 'STATUS'], ...rows].map((cells) => tableRow(cells, widths)).join('\n')}`);
}

function statusText(code: number): string {
  return code === errorCode.NONE ? 'Successful' : `Error: ${exceptionText(code)}`;
}

async function findPartitions(
  client: Client,
  topics: readonly string[],
): Promise<{ readonly partitions: TopicPartition[]; readonly missing: string[] }> {
  const asked = topics.map(parseTopicArgument);
  const known = new Map((await client.admin.listTopics()).visible.map((topic) => [topic.name, topic.partitions]));
  const missing = asked.filter(({ topic, partitions }) => partitions === null && !known.has(topic));
  return {
    partitions: asked.flatMap(({ topic, partitions }) => {
      const numbers = partitions ?? known.get(topic)?.map(({ partition }) => partition) ?? [];
      return numbers.map((partition) => ({ topic, partition }));
    }),
    missing: missing.map(({ topic }) => topic),
  };
}
