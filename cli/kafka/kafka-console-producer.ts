/** `bin/kafka-console-producer.sh`: writes the lines of standard input to a topic. */
import type { ProducerRecord } from '#client/producer.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import type { Streams } from '#features/common/streams.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { LineSplitter } from '../kit/line-splitter.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { recordOf } from './console-producer/line-reader.ts';
import { parseProducerOptions } from './console-producer/options.ts';

export const run: Command = async (parameters, streams) => {
  const { stdout, stderr } = streams;
  const options = parseProducerOptions(parameters, linePrinter(stdout));
  const { topic, bootstrap, format, isSync } = options;
  using stop = new CommandSignals();
  await using client = await connectTool({ bootstrap }, undefined, { ...options.connect, stderr });
  await using producer = client.producer(options.producer);
  let lineNumber = 0;
  for await (const lines of linesOf(streams, stop.signal)) {
    for (const line of lines) {
      const record = recordOf(topic, line, ++lineNumber, format);
      if (isSync) await producer.send(record).catch(throwCommandError);
      else producer.send(record).catch((error) => stderr.write(`${sendErrorText(record, error)}\n`));
    }
    await producer.room();
  }
  return stop.status;
};

function throwCommandError(error: unknown): never {
  throw new CommandError(thrownText(error));
}

/** Apache Kafka's command logs this error but still exits with status 0. */
function sendErrorText({ topic, key, value }: ProducerRecord, error: unknown): string {
  const size = (part: ProducerRecord['value'] | undefined): string => (part == null ? 'null' : `${part.length} bytes`);
  return `Error when sending message to topic ${topic} with key: ${size(key)}, value: ${size(value)} with error: ${thrownText(error)}`;
}

/** Yields lines until the input ends or the command is stopped. Shows a prompt on a terminal. */
async function* linesOf({ stdin, stdout }: Streams, signal: AbortSignal): AsyncGenerator<readonly string[]> {
  const splitter = new LineSplitter();
  const isTerminal = 'isTTY' in stdin && stdin.isTTY === true && 'isTTY' in stdout && stdout.isTTY === true;
  const prompt = (count: number): void => {
    if (isTerminal) stdout.write('>'.repeat(count));
  };
  const end = (): void => void stdin.destroy();
  signal.addEventListener('abort', end);
  try {
    prompt(1);
    for await (const chunk of stdin) {
      const lines = splitter.push(chunk as Buffer);
      yield lines;
      prompt(lines.length);
    }
    yield splitter.end();
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener('abort', end);
  }
}
