/** `bin/kafka-cluster.sh`: shows the cluster ID, and lists and unregisters nodes. */

import type { Client } from '#client/client.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Servers } from '#features/common/connect.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { apiVersionsText } from '../kit/api-versions-text.ts';
import { type Argument, type Arguments, type Program, parseProgram, type Subcommand } from '../kit/argument-parser.ts';
import { unregisterController } from '../kit/change-voters.ts';
import type { Command } from '../kit/command.ts';
import { bootstrapServer, commandConfig, serversOf } from '../kit/connection-options.ts';
import { describeCluster } from '../kit/describe-cluster.ts';
import { withClient } from '../kit/with-client.ts';

const connectionArguments: readonly Argument[] = [
  { ...bootstrapServer, short: 'b' },
  {
    name: 'bootstrap-controller',
    short: 'C',
    value: 'host:port',
    help: 'Controllers to connect to, separated by commas.',
  },
  { ...commandConfig, short: 'c' },
  { name: 'config', value: 'file', help: 'Deprecated alias of --command-config.' },
];

function subcommand(summary: string, ...more: readonly Argument[]): Subcommand {
  const exclusive = [{ names: ['bootstrap-server', 'bootstrap-controller'], required: true }] as const;
  return { summary, arguments: [...connectionArguments, ...more], exclusive };
}

const id: Argument = { name: 'id', short: 'i', value: 'id', required: true, help: 'The node ID.' };

const program: Program<'cluster-id' | 'unregister' | 'unregister-controller' | 'list-endpoints' | 'api-versions'> = {
  name: 'kafka-cluster',
  summary: 'Describe a cluster, or unregister nodes.',
  commands: {
    'cluster-id': subcommand('Show the id of the cluster.'),
    unregister: subcommand('Unregister a broker that has been removed.', id),
    'unregister-controller': subcommand('Unregister a controller that has been removed.', id),
    'list-endpoints': subcommand('List the endpoints of brokers or controllers.', {
      name: 'include-fenced-brokers',
      help: 'Include fenced brokers.',
    }),
    'api-versions': subcommand('Show the API versions that each node supports.'),
  },
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const { command, arguments: given } = parseProgram(program, parameters);
  const servers = serversOf(given);
  const isWithFenced = given.has('include-fenced-brokers');
  if (isWithFenced && servers.bootstrap === undefined) {
    throw new CommandError('The option --include-fenced-brokers is only supported with --bootstrap-server option');
  }
  await withClient(servers, configFile(given, say), { stderr }, async (client) => {
    switch (command) {
      case 'cluster-id':
        say(`Cluster ID: ${(await describeCluster(client, servers)).clusterId}`);
        return;
      case 'list-endpoints':
        say(await endpointTable(client, servers, isWithFenced));
        return;
      case 'api-versions':
        for (const { brokerId, ...node } of (await describeCluster(client, servers)).brokers) {
          say(await apiVersionsText(client, { ...node, id: brokerId }));
        }
        return;
      default:
        say(await unregister(client, command === 'unregister' ? 'Broker' : 'Controller', nodeId(given)));
    }
  });
  return 0;
};

/** Throws CommandError. */
function configFile(given: Arguments, say: (text: string) => void): string | undefined {
  const old = given.value('config');
  if (old === undefined) return given.value('command-config');
  if (given.has('command-config'))
    throw new CommandError('--config and --command-config cannot be specified together.');
  say('Option --config has been deprecated and will be removed in a future version. Use --command-config instead.');
  return old;
}

function nodeId(given: Arguments): number {
  const text = given.value('id')!;
  if (!/^[+-]?\d{1,10}$/.test(text)) throw new CommandError(`argument --id/-i: could not convert '${text}' to Integer`);
  return Number(text);
}

/** Throws KafkaError. */
async function unregister(client: Client, kind: 'Broker' | 'Controller', node: number): Promise<string> {
  try {
    if (kind === 'Controller') await unregisterController(client, node);
    else {
      const response = await client.call(apiKey.UnregisterBroker, { brokerId: node }, { controller: true });
      throwIfError(response.errorCode, `broker ${node}`, response.errorMessage);
    }
    return `${kind} ${node} is no longer registered.`;
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== errorCode.UNSUPPORTED_VERSION) throw error;
    return `The target cluster does not support the ${kind.toLowerCase()} unregistration API.`;
  }
}

/** Formats the endpoints as a table. Controllers are never fenced, so their table omits the state column. */
async function endpointTable(client: Client, servers: Servers, isWithFenced: boolean): Promise<string> {
  const isOfBrokers = servers.bootstrap !== undefined;
  const { brokers } = await describeCluster(client, servers, isWithFenced);
  const racks = brokers.flatMap(({ rack }) => rack ?? []);
  const state = (text: string) => (isOfBrokers ? [text] : []);
  const rows = [
    ['ID', 'HOST', 'PORT', 'RACK', ...state('STATE'), 'ENDPOINT_TYPE'],
    ...brokers.map(({ brokerId, host, port, rack, isFenced }) => [
      String(brokerId),
      host,
      String(port),
      String(rack),
      ...state(isFenced ? 'fenced' : 'unfenced'),
      isOfBrokers ? 'broker' : 'controller',
    ]),
  ];
  const widths = [
    10,
    Math.max(...brokers.map(({ host }) => host.length)),
    10,
    racks.length === 0 ? 10 : Math.max(...racks.map((rack) => rack.length)),
    ...(isOfBrokers ? [10] : []),
    15,
  ];
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)).join(' ')).join('\n');
}
