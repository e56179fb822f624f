/** `bin/kafka-metadata-quorum.sh`: describes the controller quorum, and adds and removes voters. */

import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { type Arguments, type Program, parseProgram } from '../kit/argument-parser.ts';
import { addController, removeController } from '../kit/change-voters.ts';
import type { Command } from '../kit/command.ts';
import { bootstrapServer, serversOf } from '../kit/connection-options.ts';
import { withClient } from '../kit/with-client.ts';
import { replicationText, statusText } from './metadata-quorum/describe-quorum.ts';

const dryRun = { name: 'dry-run', help: 'Show what would be done, without doing it.' } as const;

const program: Program<'describe' | 'add-controller' | 'remove-controller'> = {
  name: 'kafka-metadata-quorum',
  summary: 'Describe the controller quorum, or change its voters.',
  common: [
    bootstrapServer,
    { name: 'bootstrap-controller', value: 'host:port', help: 'Controllers to connect to, separated by commas.' },
    {
      name: 'command-config',
      value: 'file',
      help: "A file of client properties. For add-controller, use the new controller's properties file.",
    },
  ],
  exclusive: [{ names: ['bootstrap-server', 'bootstrap-controller'], required: true }],
  commands: {
    describe: {
      summary: 'Show the quorum.',
      arguments: [
        { name: 'status', help: 'Show the leader, epoch, maximum lag, voters and observers.' },
        { name: 'replication', help: 'Show the replication progress of each node.' },
        { name: 'human-readable', help: 'With --replication: show relative times.' },
      ],
    },
    'add-controller': { summary: 'Add a controller as a voter.', arguments: [dryRun] },
    'remove-controller': {
      summary: 'Remove a controller from the voters.',
      arguments: [
        { name: 'controller-id', short: 'i', value: 'id', required: true, help: 'The node ID.' },
        {
          name: 'controller-directory-id',
          short: 'd',
          value: 'uuid',
          required: true,
          help: "The controller's directory.id.",
        },
        dryRun,
        { name: 'unregister', help: 'Also unregister the controller.' },
      ],
    },
  },
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const { command, arguments: given } = parseProgram(program, parameters);
  if (command === 'describe') checkDescribe(given);
  const config = given.value('command-config');
  if (command === 'add-controller' && config === undefined) {
    throw new CommandError(
      'You must supply the configuration file of the controller you are adding when using add-controller.',
    );
  }
  const servers = serversOf(given);
  await withClient(servers, config, { stderr }, async (client) => {
    if (command === 'describe') {
      const isReplication = given.has('replication');
      say(await (isReplication ? replicationText(client, given.has('human-readable')) : statusText(client, servers)));
    } else if (command === 'add-controller') {
      say(await addController(client, readPropertiesFile(config!), given.has('dry-run')));
    } else {
      const removal = {
        id: integer(given, 'controller-id'),
        directoryId: given.value('controller-directory-id')!,
        isDryRun: given.has('dry-run'),
        unregisters: given.has('unregister'),
      };
      for await (const line of removeController(client, removal)) say(line);
    }
  });
  return 0;
};

/** Throws CommandError. */
function checkDescribe(given: Arguments): void {
  const wants = ['status', 'replication'].filter((name) => given.has(name));
  if (wants.length > 1) {
    throw new CommandError('Only one of --status or --replication should be specified with describe sub-command');
  }
  if (wants.length === 0) {
    throw new CommandError('One of --status or --replication must be specified with describe sub-command');
  }
  if (given.has('human-readable') && !given.has('replication')) {
    throw new CommandError('The option --human-readable is only supported along with --replication');
  }
}

function integer(given: Arguments, name: string): number {
  const text = given.value(name)!;
  if (!/^[+-]?\d{1,10}$/.test(text))
    throw new CommandError(`argument --${name}: could not convert '${text}' to Integer`);
  return Number(text);
}
