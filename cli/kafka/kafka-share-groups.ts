/** `bin/kafka-share-groups.sh`: lists, describes and deletes share groups, and changes their start offsets. */
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { type Output, outputTo } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { GroupCommandFailure } from './consumer-groups/failure.ts';
import { deleteShareGroups, deleteShareOffsets } from './share-groups/delete.ts';
import { describeShareGroups, groupStates, listGroupsInStates } from './share-groups/describe.ts';
import { parseShareGroupsOptions, type ShareGroupsOptions } from './share-groups/options.ts';
import { resetShareOffsets } from './share-groups/reset.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const output = outputTo({ stdout, stderr });
  const options = parseShareGroupsOptions(parameters);
  const { parsed } = options;
  const more = { stderr, callTimeoutMs: parsed.integer('timeout') ?? 30_000 };
  await using client = await connectTool(serversOf(parsed), parsed.value('command-config'), more);
  try {
    await runAction(client, options, output);
  } catch (error) {
    const isOwn = error instanceof GroupCommandFailure;
    if (!(isOwn || error instanceof KafkaError || error instanceof NoResponse)) throw error;
    // The exit status is 0, as in Apache Kafka's command.
    output.say(`\nError: Executing share group command failed due to ${isOwn ? error.message : thrownText(error)}`);
  }
  return 0;
};

async function runAction(client: Client, { action, parsed }: ShareGroupsOptions, output: Output): Promise<void> {
  if (action === 'list') return listGroupsInStates(client, parsed, output);
  if (action === 'reset-offsets') return resetShareOffsets(client, parsed.value('group')!, parsed, output);
  if (action === 'delete-offsets') {
    return deleteShareOffsets(client, parsed.value('group')!, parsed.values('topic'), output);
  }
  const groups = parsed.has('all-groups') ? (await groupStates(client)).keys() : new Set(parsed.values('group'));
  if (action === 'delete') return deleteShareGroups(client, [...groups], output);
  return describeShareGroups(client, [...groups].sort(), parsed, output);
}
