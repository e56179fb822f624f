/** `bin/kafka-consumer-groups.sh`: lists, describes and deletes consumer groups, and changes their offsets. */
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { type Output, outputTo } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { deleteGroups, deleteOffsets } from './consumer-groups/delete.ts';
import { describeGroups } from './consumer-groups/describe.ts';
import { failureText, GroupCommandFailure } from './consumer-groups/failure.ts';
import { consumerGroups, listGroups } from './consumer-groups/list.ts';
import { type GroupsOptions, parseGroupsOptions } from './consumer-groups/options.ts';
import { resetOffsets } from './consumer-groups/reset.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const output = outputTo({ stdout, stderr });
  const options = parseGroupsOptions(parameters, output.warn);
  const { action, parsed } = options;
  if (action === 'validate-regex') {
    output.say(await validateRegex(parsed.value('validate-regex')!));
    return 0;
  }
  const callTimeoutMs = parsed.integer('timeout');
  const more = { stderr, ...(callTimeoutMs === undefined ? {} : { callTimeoutMs }) };
  await using client = await connectTool(serversOf(parsed), parsed.value('command-config'), more);
  try {
    await runAction(client, options, output);
  } catch (error) {
    if (!(error instanceof GroupCommandFailure || error instanceof KafkaError || error instanceof NoResponse))
      throw error;
    output.say(failureText(error));
  }
  return 0;
};

async function runAction(client: Client, { action, parsed }: GroupsOptions, output: Output): Promise<void> {
  if (action === 'list') return listGroups(client, parsed, output.say);
  const groups = parsed.has('all-groups')
    ? (await consumerGroups(client)).map(({ group }) => group)
    : parsed.values('group');
  if (action === 'describe') return describeGroups(client, groups, parsed, output);
  if (action === 'delete') return deleteGroups(client, groups, output.say);
  if (action === 'reset-offsets') return resetOffsets(client, groups, parsed, output);
  return deleteOffsets(client, parsed.value('group')!, parsed.values('topic'), output.say);
}

/** Compiles the pattern with RE2, as brokers do. */
async function validateRegex(pattern: string): Promise<string> {
  const { RE2JS, RE2JSSyntaxException } = await import('re2js');
  try {
    RE2JS.compile(pattern);
    return `The regular expression \`${pattern}\` is valid.`;
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    return `The regular expression \`${pattern}\` is invalid: ${error.getDescription()}.`;
  }
}
