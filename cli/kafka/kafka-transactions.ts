/** `bin/kafka-transactions.sh`: inspects transactions and producers, and aborts hanging transactions. */

import type { Writable } from 'node:stream';
import type { Client } from '#client/client.ts';
import type { KafkaError } from '#client/errors.ts';
import { defaultSettings } from '#client/settings.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { abort } from '#features/common/transactions/abort.ts';
import {
  coordinatorOfTransaction,
  describeTransaction,
  listTransactions,
  terminateTransaction,
} from '#features/common/transactions/coordinated.ts';
import { explain } from '#features/common/transactions/explain.ts';
import { findHanging, type Search } from '#features/common/transactions/find-hanging.ts';
import { type Argument, type Arguments, type Program, parseProgram } from '../kit/argument-parser.ts';
import type { Command } from '../kit/command.ts';
import { bootstrapServer, commandConfig, serversOf } from '../kit/connection-options.ts';
import { withClient } from '../kit/with-client.ts';
import { parseAbortSpec, parseSearch } from './transactions/arguments.ts';
import { integerArgument, longArgument } from './transactions/numbers.ts';

const topic: Argument = { name: 'topic', value: 'topic', required: true, help: 'The topic.' };
const partition: Argument = { name: 'partition', value: 'number', required: true, help: 'The partition.' };

type Name = 'list' | 'describe' | 'describe-producers' | 'abort' | 'find-hanging' | 'forceTerminateTransaction';

const program: Program<Name> = {
  name: 'kafka-transactions.sh',
  summary: 'Inspect transactions and their producers, and abort hanging transactions.',
  common: [commandConfig, { ...bootstrapServer, required: true }],
  commands: {
    list: {
      summary: 'List transactional ids and their transaction states.',
      arguments: [
        { name: 'duration-filter', value: 'ms', help: 'Only transactions that have been open for longer than this.' },
        {
          name: 'transactional-id-pattern',
          value: 'regex',
          help: 'Only transactional ids that fully match this pattern.',
        },
      ],
    },
    describe: {
      summary: 'Show the transaction of one transactional id.',
      arguments: [{ name: 'transactional-id', value: 'id', required: true, help: 'The transactional id.' }],
    },
    'describe-producers': {
      summary: 'Show the active producers of a partition.',
      arguments: [
        { name: 'broker-id', value: 'id', help: 'Query the replica on this broker instead of the leader.' },
        topic,
        partition,
      ],
    },
    abort: {
      summary: 'Abort a hanging transaction in one partition.',
      arguments: [
        topic,
        partition,
        { name: 'start-offset', value: 'offset', help: "The transaction's start offset, as shown by find-hanging." },
        {
          name: 'producer-id',
          value: 'id',
          help: 'Use with --producer-epoch and --coordinator-epoch, instead of --start-offset.',
        },
        { name: 'producer-epoch', value: 'epoch', help: "The producer's epoch." },
        { name: 'coordinator-epoch', value: 'epoch', help: "The coordinator's epoch." },
      ],
    },
    'find-hanging': {
      summary: 'Find transactions that no coordinator will end.',
      arguments: [
        { name: 'broker-id', value: 'id', help: 'Search the replicas on this broker.' },
        {
          name: 'max-transaction-timeout',
          value: 'minutes',
          help: 'Only transactions whose last record is older than this; 15 minutes by default.',
        },
        { name: 'topic', value: 'topic', help: 'Search this topic.' },
        { name: 'partition', value: 'number', help: 'Search this partition of --topic.' },
      ],
    },
    forceTerminateTransaction: {
      summary: 'Fence the producer of a transactional id and abort its transaction.',
      arguments: [{ name: 'transactionalId', value: 'id', required: true, help: 'The transactional id.' }],
    },
  },
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const asksForVersion = parameters.length === 1 && parameters[0] === '-v';
  const { command, arguments: given } = parseProgram(program, asksForVersion ? ['--version'] : parameters);
  const work = prepare[command](given);
  const text = await withClient(serversOf(given), given.value('command-config'), { stderr }, (client) =>
    work(client, stderr),
  );
  if (text !== undefined) stdout.write(`${text}\n`);
  return 0;
};

/** Runs once the client is connected, and returns the text to print. */
type Work = (client: Client, stderr: Writable) => Promise<string | undefined>;

/** Each function throws CommandError for invalid arguments before any request is sent. */
const prepare: Readonly<Record<Name, (given: Arguments) => Work>> = {
  list(given) {
    const durationFilter = longArgument(given, 'duration-filter') ?? -1n;
    const transactionalIdPattern = given.value('transactional-id-pattern') ?? null;
    return (client) => listText(client, { durationFilter, transactionalIdPattern });
  },
  describe: (given) => (client) => transactionText(client, given.value('transactional-id')!),
  'describe-producers'(given) {
    const at = partitionOf(given);
    const broker = integerArgument(given, 'broker-id');
    return (client) => producersText(client, at, broker);
  },
  abort(given) {
    const at = partitionOf(given);
    const abortion = parseAbortSpec(given);
    return async (client) => {
      await abort(client, at, abortion);
      return undefined;
    };
  },
  'find-hanging'(given) {
    const search = parseSearch(given);
    return (client, stderr) => hangingText(client, search, stderr);
  },
  forceTerminateTransaction(given) {
    const id = given.value('transactionalId')!;
    const config = given.value('command-config');
    const settings = {
      ...defaultSettings,
      ...(config === undefined ? {} : clientSettings(readPropertiesFile(config))),
    };
    return async (client) => {
      const what = `Failed to force terminate transactionalId \`${id}\``;
      await explain(what, terminateTransaction(client, id, settings));
      return undefined;
    };
  },
};

function partitionOf(given: Arguments) {
  return { topic: given.value('topic')!, partition: integerArgument(given, 'partition')! };
}

async function listText(client: Client, filters: Parameters<typeof listTransactions>[1]): Promise<string> {
  const { visible: listed } = await explain('Failed to list transactions', listTransactions(client, filters));
  return tableText(
    ['TransactionalId', 'Coordinator', 'ProducerId', 'TransactionState'],
    listed.map((each) => [each.transactionalId, each.coordinator, each.producerId, each.transactionState]),
  );
}

async function transactionText(client: Client, id: string): Promise<string> {
  const reasonOf = ({ code, text }: KafkaError): string => {
    if (code !== errorCode.TRANSACTIONAL_ID_NOT_FOUND) return text;
    return `DescribeTransactions request for transactionalId \`${id}\` failed because the ID could not be found`;
  };
  const what = `Failed to describe transaction state of transactional-id \`${id}\``;
  const state = await explain(what, describeTransaction(client, id), reasonOf);
  const coordinator = await explain(what, coordinatorOfTransaction(client, id));
  const startMs = state.transactionStartTimeMs;
  const isOpen = startMs >= 0n;
  const partitions = state.topics.flatMap((each) => each.partitions.map((index) => `${each.topic}-${index}`));
  const columns = {
    CoordinatorId: coordinator,
    TransactionalId: id,
    ProducerId: state.producerId,
    ProducerEpoch: state.producerEpoch,
    TransactionState: state.transactionState,
    TransactionTimeoutMs: state.transactionTimeoutMs,
    CurrentTransactionStartTimeMs: isOpen ? startMs : 'None',
    TransactionDurationMs: isOpen ? BigInt(Date.now()) - startMs : 'None',
    TopicPartitions: partitions.join(','),
  };
  return tableText(Object.keys(columns), [Object.values(columns)]);
}

async function producersText(client: Client, at: ReturnType<typeof partitionOf>, broker?: number): Promise<string> {
  const where = broker === undefined ? 'leader' : `broker ${broker}`;
  const what = `Failed to describe producers for partition ${at.topic}-${at.partition} on ${where}`;
  const [found] = await explain(what, client.admin.producers([at], broker));
  const headers = ['ProducerId', 'ProducerEpoch', 'LatestCoordinatorEpoch', 'LastSequence', 'LastTimestamp'];
  const rows = (found?.producers ?? []).map((each) => [
    each.producerId,
    each.producerEpoch,
    each.coordinatorEpoch,
    each.lastSequence,
    each.lastTimestamp,
    each.currentTxnStartOffset < 0n ? 'None' : each.currentTxnStartOffset,
  ]);
  return tableText([...headers, 'CurrentTransactionStartOffset'], rows);
}

async function hangingText(client: Client, search: Search, stderr: Writable): Promise<string> {
  const hanging = await findHanging(client, search);
  for (const doubt of new Set(hanging.flatMap(({ doubts }) => doubts)))
    stderr.write(`Warning: these transactions may be live, and aborting a live one breaks its atomicity. ${doubt}\n`);
  const rows = hanging.map(({ producer, ...at }) => [
    at.topic,
    at.partition,
    producer.producerId,
    producer.producerEpoch,
    producer.coordinatorEpoch,
    producer.currentTxnStartOffset,
    producer.lastTimestamp,
    (BigInt(Date.now()) - producer.lastTimestamp) / 60_000n,
  ]);
  const headers = ['Topic', 'Partition', 'ProducerId', 'ProducerEpoch', 'CoordinatorEpoch', 'StartOffset'];
  return tableText([...headers, 'LastTimestamp', 'Duration(min)'], rows);
}

/** Columns as wide as their widest cell, each with a tab after it. */
function tableText(headers: readonly string[], rows: readonly (readonly unknown[])[]): string {
  const cells = [headers, ...rows.map((row) => row.map(String))];
  const widths = headers.map((_, column) => cells.reduce((width, row) => Math.max(width, row[column]!.length), 0));
  return cells.map((row) => row.map((cell, column) => `${cell.padEnd(widths[column]!)}\t`).join('')).join('\n');
}
