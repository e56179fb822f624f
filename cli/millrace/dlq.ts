import { isUtf8 } from 'node:buffer';
import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { purgeDeadLetters, replayDeadLetters } from '../../client/dead-letter-replay.ts';
import {
  type DeadLetter,
  deadLetterTopics,
  type LetterPlace,
  listDeadLetters,
  readDeadLetter,
} from '../../client/dead-letters.ts';
import { CommandError } from '../kit/command-error.ts';
import { type CommonOptions, type Context, type Row, wholeNumber } from './context.ts';

interface ListOptions {
  readonly group?: string;
  readonly limit: number;
  readonly from?: string;
}

interface ReplayOptions {
  readonly all?: true;
  readonly group?: string;
  readonly to?: string;
  readonly again?: true;
}

interface PurgeOptions {
  readonly all?: true;
  readonly replayed?: true;
}

type Format = CommonOptions['format'];

/** A table shows so much of a message. */
const messageLength = 80;

export function addDlq(program: Command, context: Context): void {
  const dlq = program.command('dlq').description('dead letters of share groups and retry topics');

  dlq
    .command('list [topic]')
    .description('the dead-letter topics, or the letters of one: what failed, why and how often')
    .option('-g, --group <group>', 'only the letters of this group')
    .option('-n, --limit <count>', 'at most so many letters', wholeNumber(1), 100)
    .option('--from <partition:offset>', 'begin with this letter')
    .action(async (topic: string | undefined, options: ListOptions, command: Command) => {
      const from = options.from === undefined ? undefined : placeOf(options.from);
      await context.withClient(command, async (client, { format }) => {
        if (topic === undefined) return context.print(await deadLetterTopics(client), format);
        const { letters, next } = await listDeadLetters(client, topic, { ...options, from });
        context.print(
          letters.map((letter) => letterRow(letter, format === 'table')),
          format,
        );
        if (next !== null) context.streams.stderr.write(`there are more: --from ${placeText(next)}\n`);
      });
    });

  dlq
    .command('show <topic> <partition:offset>')
    .description('one letter with its record; a record that the letter lacks is read from its source')
    .action(async (topic: string, text: string, _options: object, command: Command) => {
      const place = placeOf(text);
      await context.withClient(command, (client, { format }) => show(client, topic, place, format, context));
    });

  dlq
    .command('replay <topic> [partition:offset...]')
    .description('send letters back, each once: to their retry topic, or to the partition of their share group')
    .option('--all', 'all letters that were not sent back yet')
    .option('-g, --group <group>', 'only the letters of this group')
    .option('--to <topic>', 'send them to this topic')
    .option('--again', 'also letters that were sent back before')
    .action(async (topic: string, places: string[], options: ReplayOptions, command: Command) => {
      if (places.length > 0 === (options.all === true)) throw new CommandError('name either some letters or --all');
      const only = options.all === true ? undefined : places.map(placeOf);
      await context.withClient(command, async (client, { format }) => {
        const { replayed, alreadyReplayed, gone } = await replayDeadLetters(client, topic, { ...options, only });
        context.print([{ replayed, alreadyReplayed, gone: gone.length }], format);
        if (gone.length === 0) return;
        const some = gone.slice(0, 20).map(placeText).join(' ');
        context.streams.stderr.write(`not sent back, because the record is gone or its topic is not named: ${some}\n`);
        context.status = 1;
      });
    });

  dlq
    .command('purge <topic>')
    .description('delete letters')
    .option('--all', 'all letters')
    .option('--replayed', 'in each partition, the letters before the first one that was not sent back')
    .action(async (topic: string, { all, replayed }: PurgeOptions, command: Command) => {
      if (all === replayed) throw new CommandError('name either --all or --replayed');
      await context.withClient(command, async (client, { format }) => {
        context.print([{ deleted: await purgeDeadLetters(client, topic, { onlyReplayed: replayed }) }], format);
      });
    });
}

async function show(client: Client, topic: string, place: LetterPlace, format: Format, context: Context) {
  const { letter, record } = await readDeadLetter(client, topic, place);
  const row = {
    ...letterRow(letter, false),
    retryTopic: letter.retryTopic,
    record: record === null ? 'gone' : letter.hasRecord ? 'in the letter' : 'at its source',
    ...bytesCell('key', record?.key ?? null),
    ...bytesCell('value', record?.value ?? null),
    headers: (record?.headers ?? []).map(({ key, value }) => `${key}=${Buffer.from(value ?? []).toString()}`),
  };
  const rows = format === 'json' ? [row] : Object.entries(row).map(([field, value]) => ({ field, value }));
  context.print(rows, format);
}

function bytesCell(name: string, bytes: Uint8Array | null): Row {
  if (bytes === null) return { [name]: null };
  const buffer = Buffer.from(bytes);
  return isUtf8(buffer) ? { [name]: buffer.toString() } : { [`${name}Base64`]: buffer.toString('base64') };
}

function letterRow(letter: DeadLetter, isShort: boolean): Row {
  const { source, message } = letter;
  const isCut = isShort && message !== null && message.length > messageLength;
  return {
    letter: placeText(letter),
    time: timeText(letter.timestampMs),
    group: letter.group,
    source: source === null ? null : `${source.topic} ${placeText(source)}`,
    deliveries: letter.deliveryCount,
    replayed: letter.replayedMs === null ? null : timeText(letter.replayedMs),
    message: isCut ? `${message.slice(0, messageLength - 1)}…` : message,
  };
}

/** Null for a timestamp that is no date. */
const timeText = (ms: number): string | null => (ms < 0 ? null : new Date(ms).toJSON());
const placeText = ({ partition, offset }: LetterPlace): string => `${partition}:${offset}`;

function placeOf(text: string): LetterPlace {
  const match = /^(\d{1,9}):(\d{1,15})$/.exec(text.trim());
  if (match === null) throw new CommandError(`"${text}" names no letter: PARTITION:OFFSET is expected, such as 0:17`);
  return { partition: Number(match[1]), offset: Number(match[2]) };
}
