/** `--reset-offsets`: computes each group's new offsets, and commits them with `--execute`. */

import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { CommittedOffset } from '#client/group-member.ts';
import { describeGroup, groupOffsets, setGroupOffsets } from '#client/groups.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Output } from '#features/common/print-line.ts';
import { OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { type GroupPlans, offsetsToCsv, readOffsetsFile } from './offsets-csv.ts';
import { clampToLog, planReset } from './reset-plan.ts';
import { partitionsToReset, requirePartitions } from './scope.ts';
import { columnWidth, tableRow } from './table.ts';

/** Throws OptionError, GroupCommandFailure and KafkaError. */
export async function resetOffsets(
  client: Client,
  groups: readonly string[],
  parsed: ParsedOptions,
  output: Output,
): Promise<void> {
  const file = parsed.value('from-file');
  const fromFile = file === undefined ? null : readOffsetsFile(file, groups);
  const plans = new Map<string, readonly CommittedOffset[]>();
  for (const group of groups) {
    const state = await stateOf(client, group);
    if (state !== 'Empty' && state !== 'Dead') {
      output.say(
        `\nError: Assignments can only be reset if the group '${group}' is inactive, but the current state is ${state}.`,
      );
      continue;
    }
    const request = { client, parsed, output, group };
    const plan =
      fromFile === null
        ? await planReset({ ...request, partitions: await partitionsOf(client, group, parsed) })
        : await fromPlans(client, fromFile, group, output);
    if (parsed.has('execute') && plan.length > 0) await setGroupOffsets(client, group, plan);
    plans.set(group, plan);
  }
  if (parsed.has('export')) output.say(offsetsToCsv(plans));
  else showPlans(plans, output);
}

/** Offsets can also be reset for a group that does not exist yet. */
async function stateOf(client: Client, group: string): Promise<string> {
  try {
    return (await describeGroup(client, group)).state;
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.GROUP_ID_NOT_FOUND) return 'Dead';
    throw error;
  }
}

async function partitionsOf(client: Client, group: string, parsed: ParsedOptions) {
  if (parsed.has('all-topics')) return groupOffsets(client, group);
  if (parsed.has('topic')) return partitionsToReset(client, parsed.values('topic'));
  throw new OptionError('One of the reset scopes should be defined: --all-topics, --topic.');
}

export async function fromPlans(client: Client, plans: GroupPlans, group: string, output: Output) {
  const plan = plans.get(group);
  if (plan === undefined) {
    output.say(`\nError: No reset plan for group ${group} found.`);
    return [];
  }
  await requirePartitions(client, plan);
  return clampToLog({ client, output }, plan);
}

export function showPlans(plans: GroupPlans, { say }: Output): void {
  const rows = [...plans].flatMap(([group, offsets]) => offsets.map((each) => ({ group, ...each })));
  const widths = [columnWidth(plans.keys()), columnWidth(rows.map(({ topic }) => topic)), 10];
  const lines = rows.map(({ group, topic, partition, offset }) => [group, topic, partition, offset]);
  const table = [['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET'], ...lines];
  say(`\n${table.map((cells) => tableRow(cells, widths)).join('\n')}`);
}
