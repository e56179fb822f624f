import { type Command, Option } from 'commander';
import type { Client } from '#client/client.ts';
import type { IsolationLevel, OffsetSpec } from '#client/list-offsets.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordReader } from '#client/reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { ByteOutput } from '../../kit/byte-output.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import { type CommonOptions, type Context, wholeNumber } from '../context.ts';
import { RangeGuard } from './consume-range.ts';
import { recordJson } from './record-json.ts';

interface ConsumeOptions {
  readonly from: string;
  readonly partition?: number;
  readonly count?: number;
  readonly follow?: true;
  readonly group?: string;
  readonly keys?: true;
  readonly committed?: true;
  readonly uncommitted?: true;
}

/** The poll timeout, after which the command checks whether it has reached the end. */
const waitMs = 200;
/** Warn after this long without an assignment: other members may own all partitions, or groups may be unavailable. */
const slowGroupMs = 10_000;
/** Warn after this long behind an open transaction. Most end much sooner. */
const slowTransactionMs = 2000;

export function addConsume(program: Command, context: Context): void {
  program
    .command('consume <topic>')
    .description('print the committed records of a topic, one per line, up to the current log end offset')
    .option('--from <position>', 'earliest, latest, an offset, or a time such as 2026-12-23T10:00:00Z', 'earliest')
    .option('-p, --partition <number>', 'consume only this partition', wholeNumber(0))
    .option('-n, --count <number>', 'exit after this many records', wholeNumber(1))
    .option('-f, --follow', 'keep consuming new records until Ctrl-C')
    .option('-g, --group <name>', 'join this consumer group and start from its committed offsets')
    .option('-k, --keys', 'print each key and a tab before the value')
    .option('--committed', 'stop at the first open transaction instead of waiting for its end')
    .addOption(
      new Option('--uncommitted', 'print the records of aborted and open transactions too').conflicts('committed'),
    )
    .action(async (topic: string, options: ConsumeOptions, command: Command) => {
      await context.withClient(command, (client, common) => consume(client, topic, options, common, context));
    });
}

async function consume(
  client: Client,
  topic: string,
  options: ConsumeOptions,
  { format }: CommonOptions,
  context: Context,
): Promise<void> {
  await using reader = await openReader(client, topic, options);
  using output = new ByteOutput(context.streams.stdout);
  const encode = encoder(format, options.keys === true);
  using stop = new CommandSignals(['SIGINT']);
  // Committed records may follow an open transaction, so an export that ended at the last stable offset would omit them.
  const endIsolation = options.committed === true ? 'read_committed' : 'read_uncommitted';
  const ends = options.follow === true ? null : await endOffsets(client, topic, endIsolation);
  let transactionCheckMs =
    endIsolation === isolationOf(options) ? Number.POSITIVE_INFINITY : performance.now() + slowTransactionMs;
  let left = options.count ?? Number.POSITIVE_INFINITY;
  const lateMs = performance.now() + slowGroupMs;
  let isTold = options.group === undefined;
  const guard = new RangeGuard(client, reader, ends, context.streams.stderr);
  const isStartGiven = options.group !== undefined || typeof parseStartPosition(options.from) === 'number';
  if (isStartGiven) guard.allowEarlierStart(await client.admin.topic(topic));
  /** By partition, the first offset that was read but not printed. */
  const unprinted = new Map<number, number>();
  const commit = async (): Promise<void> => {
    if (options.group === undefined || ends === null || output.isClosed) return;
    const { positions } = reader;
    await reader.commit(positions.map((each) => ({ ...each, offset: unprinted.get(each.partition) ?? each.offset })));
  };
  while (left > 0 && !stop.signal.aborted && !output.isClosed && !(ends !== null && hasReached(reader, ends))) {
    const records = await guard.read({ maxWaitMs: waitMs, maxRecords: Math.min(left, 500) });
    if (!isTold && reader.assigned.length === 0 && performance.now() > lateMs) {
      isTold = true;
      context.streams.stderr.write(
        `group ${options.group} has not assigned this consumer any partitions yet; still waiting\n`,
      );
    }
    if (ends !== null && records.length === 0 && performance.now() > transactionCheckMs) {
      transactionCheckMs = Number.POSITIVE_INFINITY;
      context.streams.stderr.write(await openTransactionNotice(client, topic, reader, ends));
    }
    // Records produced after the command started are left for the next run.
    const { due = [], later = [] } = Object.groupBy(records, ({ partition, offset }) =>
      ends === null || offset < (ends.get(partition) ?? 0) ? 'due' : 'later',
    );
    for (const { partition, offset } of later) if (!unprinted.has(partition)) unprinted.set(partition, offset);
    await output.write(due.flatMap(encode));
    left -= due.length;
    // The next read may rejoin the group, which then resumes from the committed offsets.
    if (due.length > 0) await commit();
  }
  await commit();
}

async function openReader(client: Client, topic: string, options: ConsumeOptions): Promise<RecordReader> {
  const { group, partition, from: start } = options;
  const isolation = isolationOf(options);
  const { partitions } = await client.admin.topic(topic);
  if (partition !== undefined && !partitions.some((each) => each.partition === partition)) {
    throw new CommandError(`${topic} has no partition ${partition}: it has 0 to ${partitions.length - 1}`);
  }
  const place = parseStartPosition(start);
  if (group !== undefined) {
    if (typeof place === 'number')
      throw new CommandError('--group resumes from its committed offsets, so --from cannot be an offset');
    // Auto-commit would include the records beyond the end offsets, which are read but not printed.
    const commits = options.follow === true ? {} : { autoCommitMs: null };
    return client.reader({ topics: [topic], group, from: place, isolation, outOfRange: null, ...commits });
  }
  const own = partitions.filter((each) => partition === undefined || each.partition === partition);
  const from = own.map((each) => ({ topic, partition: each.partition, from: place }));
  return client.reader({ partitions: from, isolation, outOfRange: null });
}

/** Throws CommandError. */
export function parseStartPosition(text: string): OffsetSpec | number {
  if (text === 'earliest' || text === 'latest') return text;
  if (/^\d+$/.test(text)) return Number(text);
  const timestampMs = Date.parse(text);
  if (Number.isNaN(timestampMs)) {
    throw new CommandError(`"${text}" is not a valid position: earliest, latest, an offset or a time is expected`);
  }
  return { timestampMs };
}

function isolationOf({ uncommitted }: ConsumeOptions): IsolationLevel {
  return uncommitted === true ? 'read_uncommitted' : 'read_committed';
}

/** Empty unless an open transaction keeps the reader from reaching `ends`. */
async function openTransactionNotice(
  client: Client,
  topic: string,
  { assigned }: RecordReader,
  ends: ReadonlyMap<number, number>,
): Promise<string> {
  const stable = await endOffsets(client, topic, 'read_committed');
  const held = assigned.find(({ partition }) => stable.get(partition)! < ends.get(partition)!);
  if (held === undefined) return '';
  return `waiting for an open transaction in ${topic}-${held.partition} to end; --committed stops before it\n`;
}

async function endOffsets(
  client: Client,
  topic: string,
  isolation: IsolationLevel,
): Promise<ReadonlyMap<number, number>> {
  const { partitions } = await client.admin.topic(topic);
  const requests = partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const }));
  return new Map((await client.admin.offsets(requests, isolation)).map(({ partition, offset }) => [partition, offset]));
}

function hasReached(reader: RecordReader, ends: ReadonlyMap<number, number>): boolean {
  const { assigned, positions } = reader;
  if (assigned.length === 0 || positions.length < assigned.length) return false;
  return positions.every(({ partition, offset }) => offset >= (ends.get(partition) ?? 0));
}

type Encode = (record: ConsumerRecord) => readonly Uint8Array[];

const newline = Buffer.from('\n');
const tab = Buffer.from('\t');
const nothing = Buffer.alloc(0);

function encoder(format: CommonOptions['format'], withKeys: boolean): Encode {
  if (format === 'json') return (record) => [Buffer.from(`${recordJson(record)}\n`)];
  return ({ key, value }) => [...(withKeys ? [key ?? nothing, tab] : []), value ?? nothing, newline];
}
