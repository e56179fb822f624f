/** `bin/kafka-verifiable-producer.sh`: produces increasing numbers and prints the acknowledgements as JSON. */
import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError } from '#client/errors.ts';
import type { Producer } from '#client/producer.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { requireAddresses } from '../kit/bootstrap-addresses.ts';
import { producerSettings } from '../kit/client-settings.ts';
import type { Command } from '../kit/command.ts';
import { exceptionClass } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool, toolSettings } from '../kit/tool-connection.ts';
import { parseVerifiable, type VerifiableArguments, type VerifiableProgram } from './verifiable/arguments.ts';
import { eventWriter } from './verifiable/events.ts';

const program: VerifiableProgram = {
  name: 'verifiable-producer',
  summary: 'Write increasing numbers to a topic, and print a line of JSON for each that is acknowledged or fails.',
  arguments: [
    { name: 'topic', value: 'TOPIC', required: true, help: 'The topic to write to.' },
    { name: 'max-messages', value: 'COUNT', help: 'How many records to write; unlimited by default.' },
    { name: 'throughput', value: 'RATE', help: 'The approximate maximum number of records per second.' },
    { name: 'acks', value: 'ACKS', help: '-1 for all in-sync replicas (the default), 1 for the leader, 0 for none.' },
    { name: 'message-create-time', value: 'MS', help: 'The time of the first record; later ones follow the clock.' },
    { name: 'value-prefix', value: 'NUMBER', help: 'A prefix for each value, separated from the number by a dot.' },
    { name: 'repeating-keys', value: 'COUNT', help: 'Keys go from 0 up to this number, and start again.' },
  ],
  oldConfig: 'producer.config',
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const given = parseVerifiable(program, parameters, linePrinter(stdout));
  const { properties } = given;
  properties.set('acks', String(given.integer('acks') ?? -1));
  const tell = eventWriter(stdout);
  const startMs = performance.now();
  using stop = new CommandSignals();
  const servers = { bootstrap: requireAddresses(given.text('bootstrap-server')) };
  await using client = await connectTool(servers, undefined, { ...toolSettings(properties), stderr });
  tell('startup_complete');
  const producer = client.producer(producerSettings(properties));
  const counts = await produce(producer, given, tell, stop.signal);
  await producer.close();
  tell('shutdown_complete');
  const avgThroughput = (counts.acked * 1000) / (performance.now() - startMs);
  const targetThroughput = given.integer('throughput') ?? -1;
  tell('tool_data', { ...counts, target_throughput: targetThroughput, avg_throughput: avgThroughput });
  return stop.status;
};

async function produce(
  producer: Producer,
  given: VerifiableArguments,
  tell: ReturnType<typeof eventWriter>,
  signal: AbortSignal,
): Promise<{ readonly sent: number; readonly acked: number }> {
  const topic = given.text('topic')!;
  const prefix = given.has('value-prefix') ? `${given.integer('value-prefix')}.` : '';
  const [max, throughput] = [given.limit('max-messages'), given.limit('throughput')];
  const keyCount = given.integer('repeating-keys');
  const createdMs = given.integer('message-create-time') ?? -1;
  const counts = { sent: 0, acked: 0 };
  const startMs = performance.now();
  while (counts.sent < max && !signal.aborted) {
    const elapsedMs = performance.now() - startMs;
    if (counts.sent > (elapsedMs * throughput) / 1000) {
      await sleep(1);
      continue;
    }
    const value = `${prefix}${counts.sent}`;
    const key = keyCount === undefined ? null : String(counts.sent % keyCount);
    const time = createdMs < 0 ? {} : { timestampMs: createdMs + Math.trunc(elapsedMs) };
    producer.post(
      { topic, key, value, ...time },
      ({ offset, partition }) => {
        counts.acked++;
        tell('producer_send_success', { key, value, offset, partition, topic });
      },
      (error) => tell('producer_send_error', { ...failure(error), key, value, topic }),
    );
    counts.sent++;
    await producer.room();
  }
  await producer.flush();
  return counts;
}

function failure(error: unknown): { readonly exception: string; readonly message: string } {
  const code = error instanceof KafkaError ? error.code : errorCode.REQUEST_TIMED_OUT;
  return {
    exception: `class ${exceptionClass(code)}`,
    message: error instanceof KafkaError ? error.text : (error as Error).message,
  };
}
