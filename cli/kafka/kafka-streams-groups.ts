/** `bin/kafka-streams-groups.sh`: lists, describes and deletes streams groups, and changes their offsets. */
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { type Output, outputTo } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { GroupCommandFailure } from './consumer-groups/failure.ts';
import { groupStates, listGroupsInStates } from './share-groups/describe.ts';
import { deleteStreamsGroups } from './streams-groups/delete.ts';
import { describeStreamsGroups } from './streams-groups/describe.ts';
import { deleteStreamsOffsets, resetStreamsOffsets } from './streams-groups/offsets.ts';
import { parseStreamsGroupsOptions, type StreamsGroupsOptions } from './streams-groups/options.ts';

const states = ['Stable', 'Dead', 'Empty', 'Assigning', 'Reconciling', 'NotReady'];

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseStreamsGroupsOptions(parameters);
  const output = outputTo({ stdout, stderr });
  const { parsed } = options;
  const more = { stderr, callTimeoutMs: parsed.integer('timeout') ?? 30_000 };
  await using client = await connectTool(serversOf(parsed), parsed.value('command-config'), more);
  try {
    return await runAction(client, options, output);
  } catch (error) {
    if (!(error instanceof GroupCommandFailure || error instanceof KafkaError || error instanceof NoResponse))
      throw error;
    const reason = error instanceof GroupCommandFailure ? error.message : thrownText(error);
    output.say(`\nError: Executing streams group command failed due to ${reason}`);
    return 1;
  }
};

/** Returns the exit status. */
async function runAction(client: Client, { action, parsed }: StreamsGroupsOptions, output: Output): Promise<number> {
  const groups = [
    ...(parsed.has('all-groups') ? (await groupStates(client, 'streams')).keys() : parsed.values('group')),
  ];
  if (action === 'describe') return describeStreamsGroups(client, groups, parsed, output);
  if (action === 'list') await listGroupsInStates(client, parsed, output, { type: 'streams', states });
  else if (action === 'delete') await deleteStreamsGroups(client, [...new Set(groups)], parsed, output);
  else if (action === 'reset-offsets') await resetStreamsOffsets(client, [...new Set(groups)], parsed, output);
  else await deleteStreamsOffsets(client, groups[0]!, parsed, output);
  return 0;
}
