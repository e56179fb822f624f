/** `--reset-offsets` and `--delete-offsets`. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import { groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { describeStreamsGroup, inputTopicsOf } from '#client/streams-groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedGroup } from '#engine/protocol/generated/streams-group-describe-response.js';
import type { Output } from '#features/common/print-line.ts';
import { thrownText } from '../../kit/exception-text.ts';
import { OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { deleteOffsets } from '../consumer-groups/delete.ts';
import { type GroupPlans, offsetsToCsv, readOffsetsFile } from '../consumer-groups/offsets-csv.ts';
import { fromPlans } from '../consumer-groups/reset.ts';
import { planReset } from '../consumer-groups/reset-plan.ts';
import { partitionsToReset, requirePartitions } from '../consumer-groups/scope.ts';
import { tableRow } from '../consumer-groups/table.ts';
import { deletableTopics, deleteTopics } from './internal-topics.ts';

async function inputOffsets(client: Client, group: DescribedGroup): Promise<CommittedOffset[]> {
  const inputs = inputTopicsOf(group);
  return (await groupOffsets(client, group.groupId)).filter(({ topic }) => inputs.has(topic));
}

export async function deleteStreamsOffsets(client: Client, name: string, parsed: ParsedOptions, { say }: Output) {
  const all = parsed.has('all-input-topics')
    ? await inputOffsets(client, await describeStreamsGroup(client, name))
    : null;
  const topics = all?.map(({ topic, partition }) => `${topic}:${partition}`) ?? parsed.values('input-topic');
  await deleteOffsets(client, name, topics, say);
}

/** Throws OptionError, GroupCommandFailure and KafkaError. */
export async function resetStreamsOffsets(
  client: Client,
  names: readonly string[],
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  const file = parsed.value('from-file');
  const fromFile = file === undefined ? null : readOffsetsFile(file, names);
  const plans = new Map<string, readonly CommittedOffset[]>();
  for (const name of names) {
    const group = await describeStreamsGroup(client, name);
    const plan = await planFor(client, group, { parsed, output, fromFile });
    plans.set(name, plan ?? []);
    // Without the reset, an application that has lost its state would resume in the middle of its input.
    if (plan === null || !parsed.has('execute')) continue;
    if (plan.length > 0) await setGroupOffsets(client, name, plan);
    await deleteInternalTopics(client, group, parsed, output);
  }
  if (parsed.has('export')) return output.say(offsetsToCsv(plans));
  const rows = [...plans].flatMap(([name, plan]) =>
    plan.map((each) => [name, each.topic, each.partition, each.offset]),
  );
  const table = plans.size === 0 ? [] : [['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET'], ...rows];
  output.say(table.map((cells) => `\n${tableRow(cells, [30, 30, 10, 15])}`).join(''));
}

interface ResetOptions {
  readonly parsed: ParsedOptions;
  readonly output: Output;
  readonly fromFile: GroupPlans | null;
}

/** Returns null, after printing the reason, if the group cannot be reset as requested. */
async function planFor(client: Client, group: DescribedGroup, asked: ResetOptions): Promise<CommittedOffset[] | null> {
  const { parsed, output, fromFile } = asked;
  const { groupId: name, groupState: state } = group;
  if (state !== 'Empty') {
    output.say(
      `\nError: Assignments can only be reset if the group '${name}' is inactive, but the current state is ${state}.`,
    );
    return null;
  }
  if (fromFile !== null) {
    const plan = await fromPlans(client, fromFile, name, output);
    return fromFile.has(name) ? plan : null;
  }
  const partitions = await partitionsOf(client, group, parsed);
  if (partitions !== null) return planReset({ client, parsed, output, group: name, partitions });
  output.say(`\nError: One or more topics are not part of the group '${name}'.`);
  return null;
}

/** Returns null if the group has no offset for one of the partitions. */
async function partitionsOf(
  client: Client,
  group: DescribedGroup,
  parsed: ParsedOptions,
): Promise<TopicPartition[] | null> {
  if (parsed.has('all-input-topics')) return inputOffsets(client, group);
  if (!parsed.has('input-topic'))
    throw new OptionError('One of the reset scopes should be defined: --all-input-topics, --input-topic.');
  const partitions = await partitionsToReset(client, parsed.values('input-topic'));
  await requirePartitions(client, partitions);
  const known = new Set((await groupOffsets(client, group.groupId)).map(partitionName));
  return partitions.every((each) => known.has(partitionName(each))) ? partitions : null;
}

async function deleteInternalTopics(client: Client, group: DescribedGroup, parsed: ParsedOptions, output: Output) {
  const isWhole = parsed.has('delete-all-internal-topics');
  const topics = isWhole ? deletableTopics(group, output) : parsed.values('delete-internal-topic');
  const [error] = (await deleteTopics(client, topics)).values();
  if (error === undefined) return;
  const isUnknown = error.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const reason = isUnknown ? 'because the topics do not exist.' : `due to ${thrownText(error)}`;
  output.say(`\nError: Deleting internal topics for group '${group.groupId}' failed ${reason}`);
}
