/** `--reset-offsets`: computes a group's new start offsets, and applies them with `--execute`. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { PartitionOffset } from '#client/delete-records.ts';
import { KafkaError } from '#client/errors.ts';
import { describeShareGroup, setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Output } from '#features/common/print-line.ts';
import type { ParsedOptions } from '../../kit/option-parser.ts';
import { GroupCommandFailure } from '../consumer-groups/failure.ts';
import { offsetsToCsv, readOffsetsFile } from '../consumer-groups/offsets-csv.ts';
import { showPlans } from '../consumer-groups/reset.ts';
import { clampToLog, planReset, type ResetRequest } from '../consumer-groups/reset-plan.ts';
import { partitionsToReset, requirePartitions } from '../consumer-groups/scope.ts';

/** Throws CommandError. */
export async function resetShareOffsets(
  client: Client,
  group: string,
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  await requireEmpty(client, group);
  try {
    const offsets = await planOf({ client, group, parsed, output });
    if (parsed.has('execute') && offsets.length > 0) await setShareGroupOffsets(client, group, offsets);
    const plans = new Map([[group, offsets]]);
    if (parsed.has('export')) output.say(offsetsToCsv(plans));
    else if (offsets.length === 0) output.say('');
    else showPlans(plans, output);
  } catch (error) {
    throw error instanceof KafkaError ? new GroupCommandFailure(error.text) : error;
  }
}

/** Offsets can also be reset for a group that does not exist yet. */
async function requireEmpty(client: Client, group: string): Promise<void> {
  try {
    const { members } = await describeShareGroup(client, group);
    if (members.length > 0) throw new CommandError(`Share group '${group}' is not empty.`);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (error.code !== errorCode.GROUP_ID_NOT_FOUND) throw new CommandError(error.text);
  }
}

async function planOf(request: Omit<ResetRequest, 'partitions'>): Promise<readonly PartitionOffset[]> {
  const { client, group, parsed, output } = request;
  const file = parsed.value('from-file');
  if (file !== undefined) {
    const plan = readOffsetsFile(file, [group]).get(group) ?? [];
    if (plan.length === 0) output.say(`\nError: No reset plan for group ${group} found.`);
    await requirePartitions(client, plan);
    return clampToLog(request, plan);
  }
  const partitions = parsed.has('topic')
    ? await partitionsToReset(client, parsed.values('topic'))
    : await shareGroupOffsets(client, group);
  if (!parsed.has('to-current')) return planReset({ ...request, partitions });
  await requirePartitions(client, partitions);
  const starts = new Map(
    (await shareGroupOffsets(client, group)).map((each) => [partitionName(each), each.startOffset]),
  );
  const ends = await client.admin.offsets(
    partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
  );
  return ends.map((end) => ({ ...end, offset: starts.get(partitionName(end)) ?? end.offset }));
}
