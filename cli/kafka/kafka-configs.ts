/** `bin/kafka-configs.sh`: shows and changes configs. */

import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { alter, readChanges } from './configs/alter.ts';
import { showCredentials } from './configs/credentials.ts';
import { program, readTask, type Task } from './configs/options.ts';
import { describeQuotas } from './configs/quotas.ts';
import { describeResources, isResource } from './configs/resources.ts';

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const task = await readTask(options);
  const changes = task.action === 'alter' ? readChanges(options) : null;
  const servers = serversOf(options);
  try {
    await using client = await connectTool(servers, options.value('command-config'), { stderr });
    if (changes === null) await describe(client, task, options.has('all'), (text) => stdout.write(text));
    else {
      await alter(client, task, changes);
      stdout.write(`${completionText(task)}\n`);
    }
    return 0;
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    throw new CommandError(
      `Error while executing config command with args '${parameters.join(' ')}'\n${thrownText(error)}`,
    );
  }
};

async function describe(
  client: Client,
  { entities }: Task,
  showsAll: boolean,
  write: (text: string) => void,
): Promise<void> {
  const [first, second] = entities;
  if (isResource(first)) return describeResources(client, first, showsAll, write);
  await describeQuotas(client, entities, write);
  if (first.type === 'users' && second === undefined && first.name !== '') {
    await showCredentials(client, first.name, write);
  }
}

function completionText({ entities: [{ type, name }] }: Task): string {
  if (name === '') return `Completed updating default config for ${type} in the cluster.`;
  return `Completed updating config for ${type.replace(/s$/, '')} ${name}.`;
}
