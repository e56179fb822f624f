/** `bin/kafka-topics.sh`: creates, deletes, describes and lists topics. */
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { alterTopics, createTopic, deleteTopics } from './topics/change.ts';
import { describe } from './topics/describe.ts';
import { matchingTopics } from './topics/matching-topics.ts';
import { checkOptions, program } from './topics/options.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const say = linePrinter(stdout);
  const action = checkOptions(options);
  if (options.has('delete-config')) {
    stderr.write('--delete-config has no effect since Kafka 4.0: use kafka-configs.sh --alter --delete-config.\n');
  }
  if (options.has('topic') && options.has('topic-id') && options.has('if-exists')) {
    say('Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID');
  }
  try {
    await using client = await connectTool(serversOf(options), options.value('command-config'), { stderr });
    if (action === 'list') say((await matchingTopics(client, options)).map(({ name }) => name).join('\n'));
    else if (action === 'describe') await describe(client, options, (text) => stdout.write(text));
    else if (action === 'create') await createTopic(client, options, say);
    else if (action === 'alter') await alterTopics(client, options);
    else await deleteTopics(client, options);
    return 0;
  } catch (error) {
    const isForUser = error instanceof CommandError || error instanceof KafkaError || error instanceof NoResponse;
    if (!isForUser || error instanceof SettingsError) throw error;
    // Scripts expect the error on standard output, where Apache Kafka's command writes it.
    say(`Error while executing topic command : ${error instanceof KafkaError ? error.text : error.message}`);
    return 1;
  }
};
