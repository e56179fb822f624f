/** `bin/kafka-features.sh`: shows the feature levels of a cluster, and changes them. */
import { featureRow } from '#engine/protocol/features.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { featureDependencies, parseFeatureLevel, versionMapping } from '#features/common/storage/feature-levels.ts';
import { type Argument, type Arguments, type Parsed, type Program, parseProgram } from '../kit/argument-parser.ts';
import type { Command } from '../kit/command.ts';
import { bootstrapServer, commandConfig, serversOf } from '../kit/connection-options.ts';
import { UsageError } from '../kit/usage-error.ts';
import { withClient } from '../kit/with-client.ts';
import { featureLines } from './features/describe-features.ts';
import { newLevels, updateFeatures } from './features/update-features.ts';

const feature: Argument = {
  name: 'feature',
  value: 'name=level',
  multiple: true,
  help: 'A feature with its level, such as metadata.version=5. May be given several times.',
};
const changes: readonly Argument[] = [
  {
    name: 'metadata',
    value: 'version',
    help: 'A level of metadata.version by its name. Use --release-version instead.',
  },
  { name: 'release-version', value: 'version', help: 'Set all features to the default levels of this release.' },
  feature,
  { name: 'dry-run', help: 'Validate the change without applying it.' },
];
const unsafe: Argument = { name: 'unsafe', help: 'Proceed even if metadata may be lost.' };

type Name = 'describe' | 'upgrade' | 'downgrade' | 'disable' | 'version-mapping' | 'feature-dependencies';

const program: Program<Name> = {
  name: 'kafka-features',
  summary: 'Describe the features of a cluster, or change their levels.',
  common: [
    bootstrapServer,
    { name: 'bootstrap-controller', value: 'host:port', help: 'Controllers to connect to, separated by commas.' },
    commandConfig,
  ],
  exclusive: [{ names: ['bootstrap-server', 'bootstrap-controller'] }],
  commands: {
    describe: {
      summary: 'Show the features, and their levels.',
      arguments: [{ name: 'node-id', value: 'id', help: 'The node to query; any node by default.' }],
    },
    upgrade: { summary: 'Upgrade features.', arguments: changes },
    downgrade: { summary: 'Downgrade features.', arguments: [...changes, unsafe] },
    disable: {
      summary: 'Disable features by setting their levels to 0.',
      arguments: [
        { ...feature, value: 'name', help: 'A feature. May be given several times.' },
        unsafe,
        changes.at(-1)!,
      ],
    },
    'version-mapping': {
      summary: 'Show the default feature levels of a release.',
      arguments: [
        { name: 'release-version', value: 'version', help: 'The release, such as 4.1; the latest by default.' },
      ],
    },
    'feature-dependencies': {
      summary: 'Show the dependencies of a feature level.',
      arguments: [{ ...feature, required: true }],
    },
  },
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const { command, arguments: given } = parse(parameters);
  if (command === 'version-mapping') {
    versionMapping(given.value('release-version')).forEach(say);
    return 0;
  }
  if (command === 'feature-dependencies') {
    for (const text of given.values('feature')) dependencies(text).forEach(say);
    return 0;
  }
  const servers = serversOf(given);
  if (servers.bootstrap === undefined && servers.bootstrapControllers === undefined) {
    throw commandLineError('You must specify either --bootstrap-controller or --bootstrap-server.');
  }
  const node = command === 'describe' ? nodeId(given) : undefined;
  await withClient(servers, given.value('command-config'), { stderr }, async (client) => {
    if (command === 'describe') {
      for (const line of await featureLines(client, node)) say(line);
      return;
    }
    if (given.has('metadata')) say(' `metadata` flag is deprecated and may be removed in a future release.');
    const flags = { isDryRun: given.has('dry-run'), isUnsafe: given.has('unsafe') };
    await updateFeatures(client, command, newLevels(command, given), flags, say);
  });
  return 0;
};

/** Throws CommandError. */
function dependencies(text: string): readonly string[] {
  const { name, level } = parseFeatureLevel(text);
  // kafka-storage.sh uses a different message for this error.
  if (featureRow(name)?.levels.every((each) => each.level !== level) === true) {
    throw new CommandError(`No feature:${name} with feature level ${level}`);
  }
  return featureDependencies({ name, level });
}

/** Throws CommandError: this command shows no usage with its errors. */
function parse(parameters: readonly string[]): Parsed<Name> {
  try {
    return parseProgram(program, parameters);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw commandLineError(error.message.replace(/^kafka-features: error: /, ''));
  }
}

function commandLineError(why: string): CommandError {
  return new CommandError(`Command line error: ${why}. Type --help for help.`);
}

function nodeId(given: Arguments): number | undefined {
  const text = given.value('node-id');
  if (text === undefined) return undefined;
  if (!/^[+-]?\d{1,10}$/.test(text))
    throw commandLineError(`argument --node-id: could not convert '${text}' to Integer`);
  if (Number(text) < 0) throw new CommandError(`Invalid node id ${text}: must be non-negative.`);
  return Number(text);
}
