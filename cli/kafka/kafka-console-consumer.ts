/** `bin/kafka-console-consumer.sh`: prints the records of topics. */
import type { Client } from '#client/client.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { ReaderSettings } from '#client/reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Streams } from '#features/common/streams.ts';
import { ByteOutput } from '../kit/byte-output.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { waitForTopic } from '../kit/wait-for-topic.ts';
import type { Formatter } from './console-consumer/default-formatter.ts';
import { DeserializeError } from './console-consumer/deserializers.ts';
import { formatterOf } from './console-consumer/formatters.ts';
import { type ConsumerOptions, parseConsumerOptions } from './console-consumer/options.ts';

export const run: Command = async (parameters, streams) => {
  const { stdout, stderr } = streams;
  const options = parseConsumerOptions(parameters, linePrinter(stdout));
  const formatter = await formatterOf(options.formatter, options.formatterProperties);
  using stop = new CommandSignals();
  const consumption = new ConsoleConsumer(options, formatter, streams, stop.signal);
  try {
    await consumption.run();
  } finally {
    stderr.write(`Processed a total of ${consumption.count} messages\n`);
    if (options.tellsEnd) stdout.write('shutdown_complete\n');
  }
  return stop.status;
};

/** The poll timeout, after which the command checks whether to stop. */
const readWaitMs = 1000;
const recordsAtOnce = 1000;

class ConsoleConsumer {
  count = 0;
  private readonly options: ConsumerOptions;
  private readonly formatter: Formatter;
  private readonly streams: Streams;
  private readonly signal: AbortSignal;
  /** Resolves on the stop signal, to interrupt pending reads. */
  private readonly stopped: Promise<null>;
  private endMs: number;

  constructor(options: ConsumerOptions, formatter: Formatter, streams: Streams, signal: AbortSignal) {
    this.options = options;
    this.formatter = formatter;
    this.streams = streams;
    this.signal = signal;
    this.endMs = performance.now() + options.timeoutMs;
    this.stopped = new Promise((resolve) => signal.addEventListener('abort', () => resolve(null)));
  }

  /** Throws CommandError. */
  async run(): Promise<void> {
    const { bootstrap, connect } = this.options;
    await using client = await connectTool({ bootstrap }, undefined, { ...connect, stderr: this.streams.stderr });
    try {
      await this.read(client);
    } catch (error) {
      if (error instanceof CommandError) throw error;
      throw new CommandError(`Error processing message, terminating consumer process: ${thrownText(error)}`);
    }
  }

  private async read(client: Client): Promise<void> {
    const settings = await this.settingsFor(client);
    if (settings === null) return;
    const { maxMessages, timeoutMs } = this.options;
    using output = new ByteOutput(this.streams.stdout);
    await using reader = client.reader(settings);
    while (this.count < maxMessages && !this.signal.aborted && !output.isClosed) {
      const remainingMs = this.endMs - performance.now();
      if (remainingMs <= 0) return;
      const maxRecords = Math.min(recordsAtOnce, maxMessages - this.count);
      const reading = reader.read({ maxWaitMs: Math.min(remainingMs, readWaitMs), maxRecords });
      const records = await Promise.race([reading, this.stopped]);
      if (records === null || records.length === 0) continue;
      await this.print(records, output);
      this.endMs = performance.now() + timeoutMs;
    }
    if (output.isClosed) this.streams.stderr.write('Unable to write to standard out, closing consumer.\n');
  }

  /** Returns null if the topic did not appear in time. */
  private async settingsFor(client: Client): Promise<ReaderSettings | null> {
    const { topic, reader } = this.options;
    if (topic === null) return reader;
    const { stderr } = this.streams;
    const found = await waitForTopic(client, topic, { stderr, signal: this.signal, endMs: this.endMs });
    if (found === 'never') return null;
    // A topic that appeared during the wait contains only new records.
    return found === 'late' && reader.partitions === undefined ? { ...reader, from: 'earliest' } : reader;
  }

  /** Throws CommandError for a record that cannot be printed. */
  private async print(records: readonly ConsumerRecord[], output: ByteOutput): Promise<void> {
    const parts: Uint8Array[] = [];
    for (const record of records) {
      this.count++;
      const before = parts.length;
      try {
        this.formatter(record, parts);
      } catch (error) {
        if (!(error instanceof DeserializeError)) throw error;
        // Discard the record's partial output.
        parts.length = before;
        if (this.options.skipsErrors) continue;
        await output.write(parts);
        throw new CommandError(`Error processing message, terminating consumer process: ${error.message}`);
      }
    }
    await output.write(parts);
  }
}
