/** `bin/kafka-delete-records.sh`: deletes the oldest records of partitions. */

import * as v from 'valibot';
import { isError, partitionName } from '#client/call-leaders.ts';
import type { PartitionOffset } from '#client/delete-records.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { duplicatesOf } from '../kit/duplicates-of.ts';
import { thrownText } from '../kit/exception-text.ts';
import { integer, list, long, object, parseJson, readTextFile, string, version } from '../kit/json-fields.ts';
import { requireOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { withClient } from '../kit/with-client.ts';

const program: OptionProgram = {
  summary: 'Delete the records before the given offset of each partition.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    {
      name: 'offset-json-file',
      value: 'file',
      help: 'The partitions and offsets; -1 means the high watermark. Required. {"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}',
    },
  ],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  requireOptions(options, 'bootstrap-server', 'offset-json-file');
  const before = parseOffsets(readTextFile(options.value('offset-json-file')!));
  return withClient(serversOf(options), options.value('command-config'), { stderr }, async (client) => {
    stdout.write('Executing records delete operation\n');
    const outcomes = await client.admin.tryDeleteRecords(before);
    stdout.write('Records delete operation completed:\n');
    for (const [index, outcome] of outcomes.entries()) {
      const result = isError(outcome) ? `error: ${thrownText(outcome)}` : `low_watermark: ${outcome.lowWatermark}`;
      stdout.write(`partition: ${partitionName(before[index]!)}\t${result}\n`);
    }
    return 0;
  });
};

const offsetsFile = object({
  version,
  partitions: v.optional(list(object({ topic: string, partition: integer, offset: long }))),
});

/** Throws CommandError. */
function parseOffsets(text: string): PartitionOffset[] {
  const { partitions: offsets } = parseJson(offsetsFile, text);
  if (offsets === undefined) throw new CommandError('Missing partitions field');
  const twice = duplicatesOf(offsets.map(partitionName));
  if (twice.length > 0)
    throw new CommandError(`Offset json file contains duplicate topic partitions: ${twice.join(',')}`);
  return offsets;
}
