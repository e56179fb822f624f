/** `bin/kafka-get-offsets.sh`: looks up partition offsets by position or timestamp. */

import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import type { OffsetRequest, OffsetSpec } from '#client/list-offsets.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Streams } from '#features/common/streams.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { OptionError, type ParsedOptions, requireOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { type PartitionFilter, partitionFilter } from './get-offsets/partition-filter.ts';

/** The numbers are the special timestamps of ListOffsets. */
const places: Readonly<Record<string, OffsetSpec>> = {
  '-1': 'latest',
  '-2': 'earliest',
  '-3': 'max-timestamp',
  '-4': 'earliest-local',
  '-5': 'latest-tiered',
  '-6': 'earliest-pending-upload',
};
const placeNames = Object.entries(places).sort(([a], [b]) => Number(b) - Number(a));

const program: OptionProgram = {
  summary: 'Show offsets of partitions, as topic:partition:offset.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    { name: 'topic', value: 'pattern', help: 'Regular expressions for names of topics, separated by commas.' },
    { name: 'partitions', value: 'ids', help: 'Partition numbers, separated by commas.' },
    {
      name: 'topic-partitions',
      value: 'patterns',
      help: 'Instead of --topic and --partitions: topic, topic:3, topic:2-5 (excluding 5), topic:2- or topic:-5, separated by commas.',
    },
    {
      name: 'time',
      value: 'time',
      help: `The first record at or after this timestamp, in milliseconds since 1970, or one of ${placeNames.map(([, name]) => name).join(', ')}. Default: latest.`,
    },
    { name: 'exclude-internal-topics', help: 'Exclude internal topics.' },
  ],
};

export const run: Command = async (parameters, streams) => {
  const options = parseOptionProgram(program, parameters);
  requireOptions(options, 'bootstrap-server');
  try {
    await printOffsets(options, streams);
    return 0;
  } catch (error) {
    const text = error instanceof CommandError ? error.message : thrownText(error);
    throw new CommandError(`Error occurred: ${text}`);
  }
};

/** Throws CommandError, KafkaError or NoResponse. */
async function printOffsets(options: ParsedOptions, { stdout, stderr }: Streams): Promise<void> {
  const at = parseTime(options.value('time') ?? 'latest');
  const filter = partitionFilter(options);
  await using client = await connectTool(serversOf(options), options.value('command-config'), { stderr });
  const requests = await choosePartitions(client, filter, options.has('exclude-internal-topics'), at);
  if (requests.length === 0) throw new CommandError('Could not match any topic-partitions with the specified filters');
  const lines: string[] = [];
  for (const [index, outcome] of (await client.admin.tryOffsets(requests)).entries()) {
    const { topic, partition } = requests[index]!;
    if (isError(outcome)) {
      const name = partitionName({ topic, partition });
      stderr.write(`Skip getting offsets for topic-partition ${name} due to error: ${thrownText(outcome)}\n`);
    } else if (outcome.offset >= 0) lines.push(`${topic}:${partition}:${outcome.offset}\n`);
  }
  stdout.write(lines.join(''));
}

function parseTime(text: string): OffsetSpec {
  const named = places[text] ?? placeNames.find(([, name]) => name === text)?.[1];
  if (named !== undefined) return named;
  const timestampMs = Number(text);
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(timestampMs)) return { timestampMs };
  const names = placeNames.map(([number, name]) => `${number} or ${name}`).join(' / ');
  throw new OptionError(`Malformed time argument ${text}. Please use ${names}, or a specified long format timestamp`);
}

/** Sorted by topic and partition. Throws KafkaError. */
async function choosePartitions(
  client: Client,
  filter: PartitionFilter,
  skipsInternal: boolean,
  at: OffsetSpec,
): Promise<OffsetRequest[]> {
  const response = await client.call(apiKey.Metadata, { topics: null, allowAutoTopicCreation: false });
  throwIfError(response.errorCode, 'Metadata');
  const chosen = response.topics.flatMap(({ name, isInternal, partitions }) => {
    if (name === null || (skipsInternal && isInternal)) return [];
    const own = partitions.map(({ partitionIndex }) => partitionIndex).filter((partition) => filter(name, partition));
    return own.map((partition) => ({ topic: name, partition, at }));
  });
  return chosen.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}
