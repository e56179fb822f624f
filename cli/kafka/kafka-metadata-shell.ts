/** `bin/kafka-metadata-shell.sh`: browses the cluster metadata in a log or snapshot. */

import { CommandError } from '#features/common/command-error.ts';
import { type Argument, parseArguments } from '../kit/argument-parser.ts';
import type { Command } from '../kit/command.ts';
import { kafkaVersion } from '../kit/option-program.ts';
import { TextOutput } from '../kit/text-output.ts';
import { imageTree } from './metadata-shell/image-tree.ts';
import { runInteractive } from './metadata-shell/interactive.ts';
import { directory, file, type MetadataDirectory } from './metadata-shell/metadata-node.ts';
import { metadataSources } from './metadata-shell/metadata-sources.ts';
import { legacyPaths } from './metadata-shell/older-tree.ts';
import { type LoadedMetadata, readMetadata } from './metadata-shell/read-metadata.ts';
import { runShellCommand } from './metadata-shell/shell-commands.ts';

const options: readonly Argument[] = [
  {
    name: 'snapshot',
    short: 's',
    value: 'FILE',
    required: true,
    help: 'A segment or a snapshot of __cluster_metadata-0, or the directory that holds them.',
  },
];

export const run: Command = async (parameters, streams) => {
  const { stdout, stderr } = streams;
  const summary =
    'Inspect cluster metadata. Runs one command, such as "ls /image", or an interactive shell if none is given.';
  const parsed = parseArguments(
    'kafka-metadata-shell',
    { summary, arguments: options, words: '[command ...]' },
    parameters,
  );
  const path = parsed.value('snapshot')!;
  const isInteractive = parsed.words.length === 0;
  if (isInteractive) stdout.write('Loading...\n');
  const metadata = await readMetadata(metadataSources(path));
  for (const problem of metadata.problems) stderr.write(`${problem}\n`);
  if (metadata.offset < 0) throw new CommandError(`${path} holds no metadata`);
  const root = rootOf(metadata);
  if (isInteractive) {
    stdout.write('Starting...\n');
    await runInteractive(root, streams);
    return 0;
  }
  const output = new TextOutput(stdout);
  for (const line of runShellCommand({ root, directory: [], history: null, width: null }, parsed.words)) {
    output.text += `${line}\n`;
    if (output.isFull) await output.flush();
  }
  await output.flush();
  return 0;
};

function rootOf(metadata: LoadedMetadata): MetadataDirectory {
  const local = () => directory({ version: () => file(kafkaVersion), commitId: () => file('unknown') });
  return directory({ image: () => imageTree(metadata), local }, legacyPaths(metadata));
}
