/** `bin/kafka-log-dirs.sh`: describes the brokers' log directories as one line of JSON. */

import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { exceptionClass } from '../kit/exception-text.ts';
import { requireOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { withClient } from '../kit/with-client.ts';

const program: OptionProgram = {
  summary: 'Show the size of partitions in the log directories of brokers.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    { name: 'describe', help: 'Show the log directories. Required.' },
    { name: 'topic-list', value: 'topics', help: 'Only these topics, separated by commas.' },
    { name: 'broker-list', value: 'ids', help: 'Only these brokers, separated by commas.' },
  ],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  requireOptions(options, 'bootstrap-server', 'describe');
  const asked = items(options.value('broker-list')).map(parseId);
  const topics = new Set(items(options.value('topic-list')));
  return withClient(serversOf(options), options.value('command-config'), { stderr }, async (client) => {
    const existing = (await client.admin.nodes()).sort((a, b) => a - b);
    const unknown = asked.filter((id) => !existing.includes(id));
    if (unknown.length > 0) {
      const both = `${unknown.join(',')}. Current existent brokers: ${existing.join(',')}`;
      throw new CommandError(`ERROR: The given brokers do not exist from --broker-list: ${both}`);
    }
    const chosen = asked.length > 0 ? existing.filter((id) => asked.includes(id)) : existing;
    stdout.write('Querying brokers for log directories information\n');
    const brokers = await Promise.all(chosen.map((broker) => describe(client, broker, topics)));
    stdout.write(`Received log directory information from brokers ${chosen.join(',')}\n`);
    stdout.write(`${JSON.stringify({ brokers, version: 1 })}\n`);
    return 0;
  });
};

function items(text: string | undefined): string[] {
  return (text ?? '').split(',').filter((item) => item !== '');
}

function parseId(text: string): number {
  if (/^[+-]?\d{1,9}$/.test(text)) return Number(text);
  throw new CommandError(`For input string: "${text}"`);
}

/** Describes all topics if `topics` is empty. Throws KafkaError. */
async function describe(client: Client, broker: number, topics: ReadonlySet<string>) {
  const response = await client.call(apiKey.DescribeLogDirs, { topics: null }, { node: broker });
  throwIfError(response.errorCode, `log directories of broker ${broker}`);
  const logDirs = response.results.map(({ logDir, errorCode, topics: found }) => {
    const chosen = found
      .filter(({ name }) => topics.size === 0 || topics.has(name))
      .sort(compareBy(({ name }) => name));
    const partitions = chosen.flatMap(({ name, partitions: own }) =>
      own.sort(compareBy(({ partitionIndex }) => partitionIndex)).map((each) => ({
        partition: `${name}-${each.partitionIndex}`,
        size: Number(each.partitionSize),
        offsetLag: Number(each.offsetLag),
        isFuture: each.isFutureKey,
      })),
    );
    return { partitions, error: errorCode === 0 ? null : exceptionClass(errorCode), logDir };
  });
  return { broker, logDirs };
}

function compareBy<Item>(key: (item: Item) => string | number) {
  return (a: Item, b: Item): number => (key(a) < key(b) ? -1 : 1);
}
