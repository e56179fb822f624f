/** `bin/kafka-leader-election.sh`: elects leaders of partitions. */

import * as v from 'valibot';
import { partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { type ElectionType, electionTypes, electLeaders } from '#client/elect-leaders.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { duplicatesOf } from '../kit/duplicates-of.ts';
import { exceptionText } from '../kit/exception-text.ts';
import { integer, list, object, parseJson, readTextFile, string } from '../kit/json-fields.ts';
import { OptionError, type ParsedOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { withClient } from '../kit/with-client.ts';

const program: OptionProgram = {
  summary: 'Trigger a preferred leader election, or an unclean election for partitions with no in-sync replica.',
  options: [
    requiredBootstrapServer,
    { ...commandConfig, aliases: ['admin.config'] },
    {
      name: 'election-type',
      value: 'type',
      help: 'PREFERRED, or UNCLEAN, which may lose records. Required.',
    },
    { name: 'topic', value: 'name', help: 'The topic of --partition.' },
    { name: 'partition', value: 'number', help: 'The partition.' },
    { name: 'all-topic-partitions', help: 'All partitions.' },
    {
      name: 'path-to-json-file',
      value: 'file',
      help: 'Several partitions: {"partitions": [{"topic": "foo", "partition": 1}]}',
    },
  ],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const type = checkOptions(options);
  const partitions = readPartitions(options);
  const outcomes = await withClient(serversOf(options), options.value('command-config'), { stderr }, (client) =>
    electLeaders(client, type, partitions),
  );
  const names = (isChosen: (code: number) => boolean): string[] =>
    outcomes.filter(({ code }) => isChosen(code)).map(partitionName);
  const elected = names((code) => code === 0);
  const needless = names((code) => code === errorCode.ELECTION_NOT_NEEDED);
  const failed = outcomes.filter(({ code }) => code !== 0 && code !== errorCode.ELECTION_NOT_NEEDED);
  if (elected.length > 0) {
    stdout.write(`Successfully completed leader election (${type}) for partitions ${elected.join(', ')}\n`);
  }
  if (needless.length > 0) stdout.write(`Valid replica already elected for partitions ${needless.join(', ')}\n`);
  for (const each of failed) {
    const why = exceptionText(each.code, each.text);
    stdout.write(`Error completing leader election (${type}) for partition: ${partitionName(each)}: ${why}\n`);
  }
  if (failed.length > 0) throw new CommandError(`${failed.length} replica(s) could not be elected`);
  return 0;
};

/** Throws CommandError. */
function checkOptions(given: ParsedOptions): ElectionType {
  const asked = given.value('election-type')?.toUpperCase();
  const type = (Object.keys(electionTypes) as ElectionType[]).find((known) => known === asked);
  if (asked !== undefined && type === undefined) {
    throw new OptionError(`Cannot parse argument '${given.value('election-type')}' of option election-type`);
  }
  const missing = ['bootstrap-server', 'election-type'].filter((name) => !given.has(name));
  if (missing.length === 0 && given.has('topic') && !given.has('partition')) missing.push('partition');
  if (missing.length > 0) throw new CommandError(`Missing required option(s): ${missing.join(', ')}`);
  const sources = ['topic', 'all-topic-partitions', 'path-to-json-file'];
  if (sources.filter((name) => given.has(name)).length !== 1) {
    throw new CommandError(`One and only one of the following options is required: ${sources.join(', ')}`);
  }
  return type!;
}

const electionFile = object({ partitions: v.optional(list(object({ topic: string, partition: integer }))) });

/** Null for all partitions. Throws CommandError. */
function readPartitions(given: ParsedOptions): readonly TopicPartition[] | null {
  if (given.has('all-topic-partitions')) return null;
  const topic = given.value('topic');
  if (topic !== undefined) return [{ topic, partition: given.integer('partition')! }];
  const { partitions } = parseJson(electionFile, readTextFile(given.value('path-to-json-file')!));
  if (partitions === undefined) throw new CommandError('Replica election data is missing "partitions" field');
  const twice = duplicatesOf(partitions.map(partitionName));
  if (twice.length === 0) return partitions;
  throw new CommandError(`Replica election data contains duplicate partitions: [${twice.join(', ')}]`);
}
