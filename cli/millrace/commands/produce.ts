import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { type Command, InvalidArgumentError } from 'commander';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { ProducerRecord } from '#client/producer.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';
import { keyAndValue } from '#features/common/text/key-and-value.ts';
import { inputLines } from '../../kit/input-lines.ts';
import { type Context, collect, wholeNumber } from '../context.ts';
import { Progress } from '../progress.ts';
import { recordOf } from './record-json.ts';

interface ProduceOptions {
  readonly file?: string;
  readonly json?: true;
  readonly key?: string;
  readonly keySeparator?: string;
  readonly partition?: number | typeof byKey;
  readonly header?: readonly string[];
  readonly compression?: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
}

type Content = Omit<ProducerRecord, 'topic'>;
/** Null for a line without a record. */
type ReadLine = (line: string, lineNumber: number) => Content | null;

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const byKey = 'by-key';

export function addProduce(program: Command, context: Context): void {
  program
    .command('produce <topic>')
    .description('produce each input line as a value, or with --json as a whole record')
    .option('-f, --file <file>', 'read this file instead of standard input')
    .option('-j, --json', 'parse each line as a record in the format of `consume --format json`')
    .option('-k, --key <key>', 'the key of every record')
    .option('-K, --key-separator <text>', 'the separator between key and value in each line')
    .option(
      '-p, --partition <number>',
      `the partition of every record, or ${byKey} to ignore the partitions in the input`,
      readPartition,
    )
    .option('-H, --header <key=value>', 'a header to add to every record; repeatable', collect)
    .addOption(program.createOption('-z, --compression <codec>', 'the compression codec').choices(codecs))
    .action(async (topic: string, options: ProduceOptions, command: Command) => {
      const read = lineReader(options);
      const { stdin, stderr } = context.streams;
      const progress = new Progress(stderr, 'records written');
      await context.withClient(command, async (client) => {
        if (options.file === undefined && 'isTTY' in stdin && stdin.isTTY === true) {
          stderr.write('Each line that you type is a record; Ctrl-D ends the input.\n');
        }
        const input = options.file === undefined ? stdin : createReadStream(options.file);
        let isDone = false;
        try {
          await writeLines(client, topic, { input, read, options, progress });
          isDone = true;
        } finally {
          progress.end();
          const { count } = progress;
          // After a failure, the count tells the user where to resume.
          if (isDone || count > 0) stderr.write(`${count} ${count === 1 ? 'record' : 'records'} written\n`);
        }
      });
    });
}

function readPartition(text: string): number | typeof byKey {
  if (text === byKey) return text;
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError(`"${text}" is neither a number nor ${byKey}.`);
  return wholeNumber(0)(text);
}

/** Throws CommandError for options that contradict each other. */
export function lineReader(options: ProduceOptions): ReadLine {
  const { json, key, keySeparator, partition, header = [] } = options;
  const headers = header.map(keyAndValue).map(([name, value]) => ({ key: name, value }));
  if (key !== undefined && keySeparator !== undefined) {
    throw new CommandError('--key and --key-separator cannot be used together');
  }
  if (json === true && (key !== undefined || keySeparator !== undefined)) {
    throw new CommandError('with --json each line has its own key: --key and --key-separator cannot be used');
  }
  const content = json === true ? jsonContent : textContent(key ?? null, keySeparator);
  return (line, lineNumber) => {
    const read = content(line, lineNumber);
    if (read === null) return null;
    const { partition: own, headers: ownHeaders = [], ...rest } = read;
    const chosen = partition ?? own;
    return {
      ...rest,
      headers: [...ownHeaders, ...headers],
      ...(chosen === undefined || chosen === byKey ? {} : { partition: chosen }),
    };
  };
}

const bytesOf = (latin1: string): Buffer => Buffer.from(latin1, 'latin1');

const jsonContent: ReadLine = (line, lineNumber) => {
  return line.trim() === '' ? null : recordOf(bytesOf(line).toString(), lineNumber);
};

function textContent(key: string | null, separator: string | undefined): ReadLine {
  if (separator === undefined) return (line) => ({ key, value: bytesOf(line) });
  const between = Buffer.from(separator).toString('latin1');
  return (line, lineNumber) => {
    const at = line.indexOf(between);
    if (at < 0) throw new CommandError(`line ${lineNumber} has no "${separator}": ${bytesOf(line.slice(0, 80))}`);
    return { key: bytesOf(line.slice(0, at)), value: bytesOf(line.slice(at + between.length)) };
  };
}

interface WriteContext {
  readonly input: Readable;
  readonly read: ReadLine;
  readonly options: ProduceOptions;
  readonly progress: Progress;
}

/** Throws CommandError for an invalid line, and propagates broker errors. */
async function writeLines(
  client: Client,
  topic: string,
  { input, read, options, progress }: WriteContext,
): Promise<void> {
  const { compression = 'none' } = options;
  await using producer = client.producer({ compression, lingerMs: 5 });
  let failure: unknown = null;
  let lineNumber = 0;
  let partitions: number | undefined;
  for await (const line of inputLines(input)) {
    const record = read(line, ++lineNumber);
    if (record === null) continue;
    if (record.partition !== undefined) {
      partitions ??= await countPartitions(client, topic);
      if (record.partition >= partitions) throw unknownPartitionError(topic, record.partition, partitions);
    }
    producer.send({ topic, ...record }).then(
      () => progress.add(1),
      (error: unknown) => {
        failure ??= error;
      },
    );
    await producer.room();
    if (failure !== null) break;
  }
  await producer.flush();
  if (isUnknownTopic(failure))
    throw new CommandError(`${failure.message} If the topic is new, run \`millrace topic create\` first.`);
  if (failure !== null) throw failure;
}

function isUnknownTopic(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.code === errorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** The count is unknown for a topic that the first record will auto-create. */
async function countPartitions(client: Client, topic: string): Promise<number> {
  try {
    return (await client.admin.topic(topic)).partitions.length;
  } catch (error) {
    if (isUnknownTopic(error)) return Infinity;
    throw error;
  }
}

function unknownPartitionError(topic: string, partition: number, count: number): CommandError {
  const advice = `--partition ${byKey} partitions the records by key`;
  return new CommandError(`${topic} has no partition ${partition}: it has 0 to ${count - 1}; ${advice}`);
}
