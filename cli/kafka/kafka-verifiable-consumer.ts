/** `bin/kafka-verifiable-consumer.sh`: consumes a topic as a group member and prints every event as JSON. */
import { partitionName } from '#client/call-leaders.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { RecordReader } from '#client/reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { requireAddresses } from '../kit/bootstrap-addresses.ts';
import { readerSettings } from '../kit/client-settings.ts';
import type { Command } from '../kit/command.ts';
import { thrownText } from '../kit/exception-text.ts';
import { CommandSignals } from '../kit/stop-signals.ts';
import { connectTool, toolSettings } from '../kit/tool-connection.ts';
import { waitForTopic } from '../kit/wait-for-topic.ts';
import { parseVerifiable, type VerifiableArguments, type VerifiableProgram } from './verifiable/arguments.ts';
import { eventWriter } from './verifiable/events.ts';

const program: VerifiableProgram = {
  name: 'verifiable-consumer',
  summary: 'Read a topic as a member of a group, and print a line of JSON for each event.',
  arguments: [
    { name: 'topic', value: 'TOPIC', required: true, help: 'The topic to read.' },
    { name: 'group-id', value: 'GROUP', required: true, help: 'The group.' },
    { name: 'group-instance-id', value: 'ID', help: 'The group.instance.id, for static membership.' },
    {
      name: 'group-protocol',
      value: 'PROTOCOL',
      help: 'classic or consumer; the classic protocol is used in both cases.',
    },
    { name: 'group-remote-assignor', value: 'NAME', help: 'Accepted but ignored.' },
    { name: 'max-messages', value: 'COUNT', help: 'How many records to read; unlimited by default.' },
    { name: 'session-timeout', value: 'MS', help: "The consumer's session timeout." },
    { name: 'verbose', help: 'Print each record.' },
    { name: 'enable-autocommit', help: 'Commit offsets periodically instead of after each poll.' },
    { name: 'close-timeout', value: 'MS', help: 'Accepted but ignored.' },
    { name: 'reset-policy', value: 'POLICY', help: 'earliest (the default), latest or none.' },
    { name: 'assignment-strategy', value: 'CLASS', help: 'RangeAssignor (the default) or RoundRobinAssignor.' },
  ],
  oldConfig: 'consumer.config',
};

type EmitEvent = ReturnType<typeof eventWriter>;

export const run: Command = async (parameters, { stdout, stderr }) => {
  const given = parseVerifiable(program, parameters, linePrinter(stdout));
  const tell = eventWriter(stdout);
  const properties = consumerProperties(given);
  using stop = new CommandSignals();
  const servers = { bootstrap: requireAddresses(given.text('bootstrap-server')) };
  await using client = await connectTool(servers, undefined, { ...toolSettings(properties), stderr });
  tell('startup_complete');
  stop.signal.addEventListener('abort', () => tell('shutdown_requested'));
  const wait = { stderr, signal: stop.signal, endMs: Number.POSITIVE_INFINITY };
  await waitForTopic(client, given.text('topic')!, wait);
  const reader = client.reader({
    ...readerSettings(properties),
    topics: [given.text('topic')!],
    group: given.text('group-id')!,
    onAssigned: (partitions) => tell('partitions_assigned', { partitions }),
    onRevoked: (partitions) => tell('partitions_revoked', { partitions }),
  });
  try {
    await consume(reader, given, tell, stop.signal);
  } catch (error) {
    throw new CommandError(thrownText(error));
  } finally {
    await reader.close();
    tell('shutdown_complete');
  }
  // Apache Kafka's command prints this whenever its JVM shuts down.
  if (!stop.signal.aborted) tell('shutdown_requested');
  return stop.status;
};

function consumerProperties(given: VerifiableArguments): Map<string, string> {
  const { properties } = given;
  const named: readonly (readonly [string, string | undefined])[] = [
    ['group.instance.id', given.text('group-instance-id')],
    ['session.timeout.ms', given.text('session-timeout')],
    ['auto.offset.reset', given.text('reset-policy') ?? 'earliest'],
    ['enable.auto.commit', String(given.has('enable-autocommit'))],
    [
      'partition.assignment.strategy',
      given.text('assignment-strategy') ?? 'org.apache.kafka.clients.consumer.RangeAssignor',
    ],
  ];
  for (const [key, value] of named) if (value !== undefined) properties.set(key, value);
  return properties;
}

const readWaitMs = 200;

async function consume(
  reader: RecordReader,
  given: VerifiableArguments,
  tell: EmitEvent,
  signal: AbortSignal,
): Promise<void> {
  const max = given.limit('max-messages');
  for (let count = 0; count < max && !signal.aborted; ) {
    const records = await reader.read({ maxWaitMs: readWaitMs, maxRecords: Math.min(500, max - count) });
    if (records.length === 0) continue;
    count += records.length;
    if (given.has('verbose')) for (const record of records) tell('record_data', recordFields(record));
    const partitions = [...Map.groupBy(records, partitionName).values()].map((own) => {
      const { topic, partition, offset: minOffset } = own[0]!;
      return { topic, partition, count: own.length, minOffset, maxOffset: own.at(-1)!.offset };
    });
    tell('records_consumed', { count: records.length, partitions });
    if (!given.has('enable-autocommit')) await commit(reader, partitions, tell);
  }
}

async function commit(
  reader: RecordReader,
  read: readonly { readonly topic: string; readonly partition: number; readonly maxOffset: number }[],
  tell: EmitEvent,
): Promise<void> {
  const offsets = read.map(({ topic, partition, maxOffset }) => ({ topic, partition, offset: maxOffset + 1 }));
  try {
    await reader.commit(offsets);
    tell('offsets_committed', { offsets, success: true });
  } catch (error) {
    tell('offsets_committed', { offsets, success: false, error: thrownText(error) });
  }
}

const text = new TextDecoder();

function recordFields({ key, value, topic, partition, offset }: ConsumerRecord): object {
  const decode = (bytes: Uint8Array | null): string | null => (bytes === null ? null : text.decode(bytes));
  return { key: decode(key), value: decode(value), topic, partition, offset };
}
