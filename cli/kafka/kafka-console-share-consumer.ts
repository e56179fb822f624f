/** `bin/kafka-console-share-consumer.sh`: prints the records of a topic as a member of a share group. */
import type { Client } from '#client/client.ts';
import type { LockedRecord } from '#client/share/locked-records.ts';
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
import { parseShareConsumerOptions, type ShareConsumerOptions } from './console-consumer/share-options.ts';

interface Run {
  readonly options: ShareConsumerOptions;
  readonly formatter: Formatter;
  readonly streams: Streams;
  readonly signal: AbortSignal;
  count: number;
}

/** The poll timeout, after which the command checks whether to stop. */
const readWaitMs = 200;

export const run: Command = async (parameters, streams) => {
  const { stdout, stderr } = streams;
  const options = parseShareConsumerOptions(parameters, linePrinter(stdout));
  const formatter = await formatterOf(options.formatter, options.formatterProperties);
  using stop = new CommandSignals();
  const state: Run = { options, formatter, streams, signal: stop.signal, count: 0 };
  try {
    await using client = await connectTool({ bootstrap: options.bootstrap }, undefined, { ...options.connect, stderr });
    await consume(client, state);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    const why = error instanceof DeserializeError ? error.message : thrownText(error);
    throw new CommandError(`Error processing message, terminating consumer process: ${why}`);
  } finally {
    stderr.write(`Processed a total of ${state.count} messages\n`);
    if (options.tellsEnd) stdout.write('shutdown_complete\n');
  }
  return stop.status;
};

async function consume(client: Client, state: Run): Promise<void> {
  const { options, signal, streams } = state;
  const { stderr } = streams;
  let endMs = performance.now() + options.timeoutMs;
  if ((await waitForTopic(client, options.consumer.topics[0]!, { stderr, signal, endMs })) === 'never') return;
  using output = new ByteOutput(streams.stdout);
  const consumer = client.shareConsumer({ ...options.consumer, onLost: ({ message }) => stderr.write(`${message}\n`) });
  try {
    while (state.count < options.maxMessages && !signal.aborted && !output.isClosed) {
      const remainingMs = endMs - performance.now();
      if (remainingMs <= 0) return;
      const maxRecords = options.maxMessages - state.count;
      const records = await consumer.read({ maxWaitMs: Math.min(remainingMs, readWaitMs), maxRecords });
      if (records.length === 0) continue;
      await print(records, output, state);
      endMs = performance.now() + options.timeoutMs;
    }
    if (output.isClosed) stderr.write('Unable to write to standard out, closing consumer.\n');
  } finally {
    // Errors from close were already reported to `onLost`, and must not mask an earlier error.
    await consumer.close().catch(() => undefined);
  }
}

/** Records are acknowledged after they are written, so a closed pipe loses none. Throws DeserializeError. */
async function print(records: readonly LockedRecord[], output: ByteOutput, state: Run): Promise<void> {
  const parts: Uint8Array[] = [];
  const printed: LockedRecord[] = [];
  try {
    for (const record of records) {
      state.count++;
      if (format(record, parts, state)) printed.push(record);
      else record.reject();
    }
  } finally {
    await output.write(parts);
    if (!output.isClosed) for (const record of printed) record[state.options.acknowledgement]();
  }
}

/** False for a record that cannot be printed and is to be rejected. */
function format(record: LockedRecord, parts: Uint8Array[], { formatter, options }: Run): boolean {
  const before = parts.length;
  try {
    formatter(record, parts);
    return true;
  } catch (error) {
    parts.length = before;
    if (error instanceof DeserializeError && options.rejectsErrors) return false;
    throw error;
  }
}
