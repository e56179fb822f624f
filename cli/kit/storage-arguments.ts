/** The command line of `kafka-storage.sh`. */

import type { FormatFlags } from '#features/common/storage/format-plan.ts';
import { type Argument, type Program, parseProgram } from './argument-parser.ts';

export type CommandName = 'info' | 'format' | 'version-mapping' | 'feature-dependencies' | 'random-uuid';

export interface StorageArguments extends FormatFlags {
  readonly command: CommandName;
  readonly config: string;
  readonly ignoreFormatted: boolean;
}

const config: Argument = {
  name: 'config',
  short: 'c',
  value: 'CONFIG',
  required: true,
  help: 'The properties file of the node.',
};
const release: Argument = {
  name: 'release-version',
  short: 'r',
  value: 'RELEASE_VERSION',
  help: 'A release (4.4) or one of its levels (4.4-IV2); the lowest is 3.3-IV3, the default 4.4-IV2.',
};

const feature: Argument = {
  name: 'feature',
  short: 'f',
  value: 'FEATURE',
  multiple: true,
  help: 'A feature and its level, as feature=level; may be given several times.',
};

const program: Program<CommandName> = {
  name: 'kafka-storage',
  summary: 'Prepares the log directories of a node.',
  commands: {
    info: { summary: 'Show information about the log directories of a node.', arguments: [config] },
    format: {
      summary: 'Format the log directories of a node.',
      arguments: [
        config,
        { name: 'cluster-id', short: 't', value: 'CLUSTER_ID', required: true, help: 'The id of the cluster.' },
        {
          name: 'add-scram',
          short: 'S',
          value: 'ADD_SCRAM',
          multiple: true,
          help: 'A user, as SCRAM-SHA-256=[name=alice,password=secret] (or SCRAM-SHA-512); may be given several times.',
        },
        { name: 'ignore-formatted', short: 'g', help: 'Skip directories that are already formatted.' },
        release,
        feature,
        { name: 'standalone', short: 's', help: 'Initialize the quorum with this node as its only voter.' },
        {
          name: 'no-initial-controllers',
          short: 'N',
          help: 'Format the node without initial voters, to join an existing quorum.',
        },
        {
          name: 'initial-controllers',
          short: 'I',
          value: 'INITIAL_CONTROLLERS',
          help: 'The initial voters of the quorum, as id@host:port:directory separated by commas; the same on all nodes.',
        },
      ],
      exclusive: [{ names: ['standalone', 'no-initial-controllers', 'initial-controllers'] }],
    },
    'version-mapping': { summary: 'Show the default feature levels of a release.', arguments: [release] },
    'feature-dependencies': {
      summary: 'Show the dependencies of a feature level.',
      arguments: [{ ...feature, required: true }],
    },
    'random-uuid': { summary: 'Print a random uuid.', arguments: [] },
  },
};

/** Throws UsageError and TextRequested. */
export function parseStorageArguments(parameters: readonly string[]): StorageArguments {
  const parsed = parseProgram(program, parameters);
  const { command, arguments: given } = parsed;
  return {
    command,
    config: given.value('config') ?? '',
    clusterId: given.value('cluster-id') ?? '',
    scram: given.values('add-scram'),
    ignoreFormatted: given.has('ignore-formatted'),
    release: given.value('release-version'),
    features: given.values('feature'),
    standalone: given.has('standalone'),
    noInitialControllers: given.has('no-initial-controllers'),
    initialControllers: given.value('initial-controllers'),
  };
}
