/** `millrace dlq`. */

import { isUtf8 } from 'node:buffer';
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { deniedTopics, listingGaps } from '#client/listing.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { type CommandContext, type CommonOptions, type Row, wholeNumber } from '../common/command-context.ts';
import { CommandError } from '../common/command-error.ts';
import { printable } from '../common/text/printable.ts';
import type { DeadLetterPosition } from './format.ts';
import { type ConsumedDeadLetter, deadLetterTopics, listDeadLetters, readDeadLetter } from './letters.ts';
import { purgeDeadLetters, replayDeadLetters, type SkippedLetter } from './replay.ts';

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
  readonly ignoreTimestamps?: true;
  readonly dryRun?: true;
}

interface PurgeOptions {
  readonly all?: true;
  readonly replayed?: true;
}

type Format = CommonOptions['format'];

/** Messages are truncated to this length in tables. */
const messageLength = 80;
/** The maximum number of dead letters or topics in a message, and of reasons printed by a replay. */
const maxNamed = 20;

export function addDlq(program: Command, context: CommandContext): void {
  const dlq = program.command('dlq').description('manage the dead-letter queues of share groups and retry topics');

  dlq
    .command('list [topic]')
    .description('list dead-letter topics, or the dead letters in one with their causes and delivery counts')
    .option('-g, --group <group>', 'only the dead letters of this group')
    .option('-n, --limit <count>', 'the maximum number of dead letters to list', wholeNumber(1), 100)
    .option('--from <partition:offset>', 'start at this dead letter')
    .action(async (topic: string | undefined, options: ListOptions, command: Command) => {
      const from = options.from === undefined ? undefined : parsePosition(options.from);
      await context.withClient(command, async (client, { format }) => {
        if (topic === undefined) return listTopics(client, format, context);
        const { letters, next } = await listDeadLetters(client, topic, { ...options, from });
        context.print(
          letters.map((letter) => letterRow(letter, format === 'table')),
          format,
        );
        if ((await deniedTopics(client, [replaysTopic])).length > 0) {
          context.reportGaps([`Replays are not shown, because you are not authorized to describe ${replaysTopic}.`]);
        }
        if (next !== null) context.streams.stderr.write(`there are more: --from ${positionText(next)}\n`);
      });
    });

  dlq
    .command('show <topic> <partition:offset>')
    .description('show a dead letter and its record, which is fetched from the source topic if it was not copied')
    .action(async (topic: string, text: string, _options: object, command: Command) => {
      const place = parsePosition(text);
      await context.withClient(command, (client, { format }) => show(client, topic, place, format, context));
    });

  dlq
    .command('replay <topic> [partition:offset...]')
    .description('replay each dead letter once, to its retry topic or to the source partition of its share group')
    .option('--all', 'all dead letters that have not been replayed')
    .option('-g, --group <group>', 'only the dead letters of this group')
    .option('--to <topic>', 'replay to this topic, even if the original target is rejected')
    .option('--again', 'include dead letters that have already been replayed')
    .option('--ignore-timestamps', 'use the source record even if it is newer than the dead letter')
    .option('--dry-run', 'show the targets and the dead letters that would be skipped, without replaying')
    .action(async (topic: string, places: string[], options: ReplayOptions, command: Command) => {
      if (places.length > 0 === (options.all === true))
        throw new CommandError('specify either individual dead letters or --all');
      const only = options.all === true ? undefined : places.map(parsePosition);
      await context.withClient(command, async (client, { format }) => {
        const { gone, skipped, targets, ...counts } = await replayDeadLetters(client, topic, { ...options, only });
        const names = targets.map((each) => (format === 'json' ? each.topic : `${each.topic} (${each.count})`));
        context.print([{ ...counts, gone: gone.length, skipped: skipped.length, targets: names }], format);
        if (options.dryRun === true) context.streams.stderr.write('dry run: nothing was written\n');
        reportSkipped([...skipped, ...gone], context);
      });
    });

  dlq
    .command('purge <topic>')
    .description('delete dead letters')
    .option('--all', 'all dead letters')
    .option('--replayed', 'in each partition, the dead letters before the first one that has not been replayed')
    .action(async (topic: string, { all, replayed }: PurgeOptions, command: Command) => {
      if (all === replayed) throw new CommandError('specify either --all or --replayed');
      await context.withClient(command, async (client, { format }) => {
        context.print([{ deleted: await purgeDeadLetters(client, topic, { onlyReplayed: replayed }) }], format);
      });
    });
}

async function listTopics(client: Client, format: Format, context: CommandContext): Promise<void> {
  const { topics, denied } = await deadLetterTopics(client);
  context.print(topics, format);
  context.reportGaps(await listingGaps(client, 'Topic'));
  if (denied.length > 0)
    context.streams.stderr.write(`left out, because DescribeConfigs is denied: ${abbreviateList(denied)}\n`);
}

function reportSkipped(letters: readonly SkippedLetter[], context: CommandContext): void {
  if (letters.length === 0) return;
  const { stderr } = context.streams;
  const byReason = [...Map.groupBy(letters, ({ reason }) => reason)];
  for (const [reason, own] of byReason.slice(0, maxNamed)) {
    stderr.write(`not replayed (${printable(reason)}): ${abbreviateList(own.map(positionText))}\n`);
  }
  const others = byReason.slice(maxNamed).flatMap(([, own]) => own.map(positionText));
  if (others.length > 0) stderr.write(`not replayed for other reasons: ${abbreviateList(others)}\n`);
  context.status = 1;
}

function abbreviateList(names: readonly string[]): string {
  const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
  return `${names.slice(0, maxNamed).join(' ')}${more}`;
}

async function show(client: Client, topic: string, place: DeadLetterPosition, format: Format, context: CommandContext) {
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

function letterRow(letter: ConsumedDeadLetter, isShort: boolean): Row {
  const { source, message, target, refusal: error } = letter;
  const isShortened = isShort && message !== null && message.length > messageLength;
  return {
    letter: positionText(letter),
    time: timeText(letter.timestampMs),
    group: letter.group,
    source: source === null ? null : `${source.topic} ${positionText(source)}`,
    ...(isShort
      ? { target: target !== null && error !== null ? `${target} (refused)` : target }
      : { target, refusal: error }),
    deliveries: letter.deliveryCount,
    replayed: letter.replayedMs === null ? null : timeText(letter.replayedMs),
    message: isShortened ? `${message.slice(0, messageLength - 1)}…` : message,
  };
}

/** Returns null for an invalid timestamp. */
const timeText = (ms: number): string | null => (ms < 0 ? null : new Date(ms).toJSON());
const positionText = ({ partition, offset }: DeadLetterPosition): string => `${partition}:${offset}`;

function parsePosition(text: string): DeadLetterPosition {
  const match = /^(\d{1,9}):(\d{1,15})$/.exec(text.trim());
  if (match === null)
    throw new CommandError(`"${text}" does not identify a dead letter: PARTITION:OFFSET is expected, such as 0:17`);
  return { partition: Number(match[1]), offset: Number(match[2]) };
}
