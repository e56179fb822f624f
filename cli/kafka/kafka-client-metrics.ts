/** `bin/kafka-client-metrics.sh`: which metrics clients are asked to send (KIP-714). */

import { alterConfigs, type ConfigChanges } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { type ConfigResource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { type ParsedOptions, rejectConflictingOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram, requireOneAction } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';

const program: OptionProgram = {
  summary: 'Show and change which metrics clients are asked to send.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    { name: 'list', help: 'List the names of the subscriptions.' },
    { name: 'describe', help: 'Show subscriptions.' },
    { name: 'alter', help: 'Create or alter a subscription.' },
    { name: 'delete', help: 'Delete a subscription.' },
    { name: 'name', value: 'name', help: 'Name of the subscription.' },
    { name: 'generate-name', help: 'With --alter: create a subscription with a generated name.' },
    { name: 'interval', value: 'ms', help: 'With --alter: the push interval; empty for the default.' },
    {
      name: 'match',
      value: 'k=v,...',
      help: 'With --alter: the clients to match, such as client_id=a; empty for all.',
    },
    {
      name: 'metrics',
      value: 'prefix,...',
      help: 'With --alter: metric name prefixes; empty for none.',
    },
  ],
};

const actions = ['alter', 'delete', 'describe', 'list'] as const;
/** Options of `--alter`, and the configs that they set. */
const configs = { interval: 'interval.ms', match: 'match', metrics: 'metrics' } as const;

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const say = linePrinter(stdout);
  const action = checkOptions(options);
  const name = options.has('generate-name') ? randomUuid(new SystemRandom()) : options.value('name');
  const changes = readChanges(options);
  const resource: ConfigResource = { type: resourceType.clientMetrics, name: name ?? '' };
  try {
    await using client = await connectTool(serversOf(options), options.value('command-config'), { stderr });
    if (action === 'list') say((await subscriptions(client)).join('\n'));
    else if (action === 'describe') await describe(client, name, say);
    else if (action === 'alter') {
      await alterConfigs(client, resource, changes);
      say(`Altered client metrics config for ${name}.`);
    } else {
      await alterConfigs(client, resource, { remove: Object.values(configs) });
      say(`Deleted client metrics config for ${name}.`);
    }
    return 0;
  } catch (error) {
    const isForUser = error instanceof CommandError || error instanceof KafkaError || error instanceof NoResponse;
    if (!isForUser || error instanceof SettingsError) throw error;
    say(`Error while executing client metrics command : ${error instanceof KafkaError ? error.text : error.message}`);
    return 1;
  }
};

/** Throws CommandError for conflicting options. */
function checkOptions(given: ParsedOptions): (typeof actions)[number] {
  const action = requireOneAction(given, actions, '--alter, --delete, --describe or --list.');
  if (!given.has('bootstrap-server')) throw new CommandError('--bootstrap-server must be specified.');
  const others = [...(action === 'list' ? ['name'] : []), 'generate-name', ...Object.keys(configs)];
  if (action !== 'alter') rejectConflictingOptions(given, action, others);
  if (action === 'alter' && given.has('name') === given.has('generate-name')) {
    throw new CommandError('One of --name or --generate-name must be specified with --alter.');
  }
  if (action === 'delete' && !given.has('name')) {
    throw new CommandError('A client metrics resource name must be specified with --delete.');
  }
  if (given.has('interval') && !/^[+-]?\d*$/.test(given.value('interval')!)) {
    throw new CommandError('Invalid interval value. Enter an integer, or leave empty to reset.');
  }
  return action;
}

/** An empty value deletes the config. */
function readChanges(given: ParsedOptions): ConfigChanges {
  const values = Object.entries(configs).flatMap(([option, config]) => {
    const value = given.value(option);
    return value === undefined ? [] : [[config, value] as const];
  });
  const set = new Map(values.filter(([, value]) => value !== ''));
  return { set, remove: values.filter(([, value]) => value === '').map(([config]) => config) };
}

/** Returns the subscription names. Throws KafkaError. */
async function subscriptions(client: Client): Promise<string[]> {
  const response = await client.call(apiKey.ListConfigResources, { resourceTypes: [resourceType.clientMetrics] });
  throwIfError(response.errorCode, 'ListConfigResources');
  return response.configResources.map(({ resourceName }) => resourceName).sort();
}

async function describe(client: Client, asked: string | undefined, say: (line: string) => void): Promise<void> {
  const names = (await subscriptions(client)).filter((name) => asked === undefined || name === asked);
  if (asked !== undefined && names.length === 0) {
    say(`The client metric resource ${asked} doesn't exist and doesn't have dynamic config.`);
    return;
  }
  const all = await describeConfigs(
    client,
    names.map((name) => ({ type: resourceType.clientMetrics, name })),
  );
  for (const [index, name] of names.entries()) {
    say(`Client metrics configs for ${name} are:`);
    const lines = all[index]!.map((config) => `  ${config.name}=${config.value ?? ''}`);
    for (const line of lines.sort()) say(line);
  }
}
