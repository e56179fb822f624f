import { styleText } from 'node:util';
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { PatternEffortError } from '#engine/base/java-pattern/run.ts';
import type { CommandContext, CommonOptions, Row } from '#features/common/command-context.ts';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import { connectTo, waitMsFor } from '#features/common/connect.ts';
import type { Streams } from '#features/common/streams.ts';
import { printable } from '#features/common/text/printable.ts';
import { firstError } from '../kit/first-error.ts';

export { type CommonOptions, type Row, wholeNumber } from '#features/common/command-context.ts';

type Style = Parameters<typeof styleText>[0];

/** A `millrace` command's streams and access to the cluster. */
export class Context implements CommandContext {
  readonly streams: Streams;
  status = 0;

  constructor(streams: Streams) {
    this.streams = streams;
  }

  say(line: string): void {
    this.streams.stdout.write(`${line}\n`);
  }

  /** Styles the text if the output is a color terminal. */
  style(style: Style, text: string): string {
    return styleText(style, text, { stream: this.streams.stdout });
  }

  /** Rows as aligned columns, headed by their keys, or as JSON. */
  print(rows: readonly Row[], format: CommonOptions['format']): void {
    if (format === 'json') this.say(JSON.stringify(rows, null, 2));
    else if (rows.length === 0) this.streams.stderr.write('nothing to show\n');
    else for (const line of tableLines(rows)) this.say(line);
  }

  /** Reports on standard error why a list may be incomplete. */
  reportGaps(gaps: readonly string[]): void {
    for (const gap of gaps) this.streams.stderr.write(`Note: ${gap}\n`);
  }

  private async connect({ server, wait, commandConfig }: CommonOptions): Promise<Client> {
    const { stderr } = this.streams;
    const settings = { clientId: 'millrace-cli', stderr, waitMs: waitMsFor(wait, stderr) };
    try {
      return await connectTo({ bootstrap: server }, commandConfig, settings);
    } catch (error) {
      if (error instanceof KafkaError) throw new CommandError(error.message);
      if (!(error instanceof CommandError) || error instanceof SettingsError) throw error;
      throw new CommandError(`${error.message}\n${adviceFor(server)}`);
    }
  }

  /** Connects, runs `work` and disconnects. Throws CommandError if the cluster rejects a request. */
  async withClient<T>(command: Command, work: (client: Client, options: CommonOptions) => Promise<T>): Promise<T> {
    const options = command.optsWithGlobals<CommonOptions>();
    const client = await this.connect(options);
    try {
      return await work(client, options);
    } catch (thrown) {
      const error = firstError(thrown);
      if (error instanceof KafkaError || error instanceof NoResponse || error instanceof RangeError) {
        throw new CommandError(error.message);
      }
      if (error instanceof PatternEffortError) throw new CommandError('A pattern takes too long to match a name');
      throw error;
    } finally {
      await client.close();
    }
  }
}

function adviceFor(server: string): string {
  return (
    `\`millrace doctor ${server}\` diagnoses the cause; \`millrace\` starts a broker, and --server selects ` +
    'another one.'
  );
}

/** Column headers that use Kafka's terms. The keys cannot be renamed, because they are part of the JSON output. */
const headersByKey: Readonly<Record<string, string>> = {
  firstOffset: 'START OFFSET',
  inSync: 'ISR',
  maxDeliveries: 'MAX DELIVERIES',
  reader: 'CONSUMER',
  reads: 'ASSIGNMENT',
  toCopy: 'TO UPLOAD',
  way: 'METHOD',
};

/** The first row's keys are the headers. Numbers are right-aligned. */
function tableLines(rows: readonly Row[]): string[] {
  const [first] = rows;
  if (first === undefined) return [];
  const columns = Object.keys(first);
  const texts = rows.map((row) => columns.map((column) => cellText(row[column])));
  const headers = columns.map(
    (column) => headersByKey[column] ?? column.replace(/[A-Z]/g, (letter) => ` ${letter}`).toUpperCase(),
  );
  const widths = headers.map((header, index) => {
    return texts.reduce((width, row) => Math.max(width, row[index]!.length), header.length);
  });
  const isNumber = columns.map((column) => rows.every((row) => typeof row[column] === 'number'));
  return [headers, ...texts].map((cells) =>
    cells
      .map((cell, index) => (isNumber[index] ? cell.padStart(widths[index]!) : cell.padEnd(widths[index]!)))
      .join('  ')
      .trimEnd(),
  );
}

export function cellText(cell: Row[string] | undefined): string {
  if (cell === null || cell === undefined) return '-';
  return printable(Array.isArray(cell) ? cell.join(',') : String(cell));
}

/** Collects the values of a repeatable option. */
export function collect(value: string, values: readonly string[] = []): string[] {
  return [...values, value];
}
