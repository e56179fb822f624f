/** `bin/kafka-e2e-latency.sh`: measures the time from writing a record to reading it. */
import { randomBytes } from 'node:crypto';
import type { Client } from '#client/client.ts';
import type { ProducerRecord } from '#client/producer.ts';
import type { RecordReader } from '#client/reader.ts';
import { CommandError } from '#features/common/command-error.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { producerSettings } from '../kit/client-settings.ts';
import type { Command } from '../kit/command.ts';
import { doubleText } from '../kit/double-text.ts';
import { thrownText } from '../kit/exception-text.ts';
import { Latencies } from '../kit/latencies.ts';
import { connectTool, toolSettings } from '../kit/tool-connection.ts';
import { type LatencyOptions, parseLatencyOptions } from './e2e-latency/options.ts';

const readTimeoutMs = 60_000;
/** The number of records per printed latency. */
const printInterval = 1000;

export const run: Command = async (parameters, { stdout, stderr }) => {
  const say = linePrinter(stdout);
  const options = parseLatencyOptions(parameters, say);
  const { bootstrap, topic, properties, acks } = options;
  await using client = await connectTool({ bootstrap }, undefined, { ...toolSettings(properties), stderr });
  try {
    const partitions = await topicEnds(client, topic, say);
    await using producer = client.producer(producerSettings(new Map([...properties, ['acks', acks]])));
    await using reader = client.reader({ partitions });
    const latencies = new Latencies();
    for (let index = 0; index < options.recordCount; index++) {
      const record = newRecord(options);
      const startMs = performance.now();
      await producer.send(record);
      await readBack(reader, record);
      const latencyMs = performance.now() - startMs;
      if (index % printInterval === 0) say(`${index}\t${doubleText(latencyMs)}`);
      latencies.add(latencyMs);
    }
    say(`Avg latency: ${latencies.averageMs.toFixed(4)} ms`);
    const [p50, p99, p999] = [0.5, 0.99, 0.999].map((part) => latencies.percentile(part));
    say(`Percentiles: 50th = ${p50}, 99th = ${p99}, 99.9th = ${p999}`);
    return 0;
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(thrownText(error));
  }
};

/** Returns each partition's end offset. A missing topic is created with one partition. */
async function topicEnds(client: Client, topic: string, say: (line: string) => void) {
  const known = await client.admin.findTopic(topic);
  if (known === null) {
    say(`Topic "${topic}" does not exist. Will create topic with 1 partition(s) and replication factor = 1`);
    await client.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 });
  }
  const partitions = known?.partitions ?? [{ partition: 0 }];
  const ends = await client.admin.offsets(partitions.map(({ partition }) => ({ topic, partition, at: 'latest' })));
  return ends.map(({ partition, offset }) => ({ topic, partition, from: offset }));
}

function newRecord({ topic, valueBytes, keyBytes, headerCount, headerKeyBytes, headerValueBytes }: LatencyOptions) {
  return {
    topic,
    key: keyBytes === 0 ? null : randomBytes(keyBytes),
    value: randomBytes(valueBytes),
    headers: Array.from({ length: headerCount }, () => ({
      key: randomBytes(headerKeyBytes).toString('hex').slice(0, headerKeyBytes),
      value: headerValueBytes < 0 ? null : randomBytes(headerValueBytes),
    })),
  } satisfies ProducerRecord;
}

/** Throws CommandError unless exactly this record is received. */
async function readBack(reader: RecordReader, { key, value }: ReturnType<typeof newRecord>): Promise<void> {
  const [record, ...more] = await reader.read({ maxWaitMs: readTimeoutMs });
  if (record === undefined) {
    throw new CommandError(`poll() timed out before finding a result (timeout:[${readTimeoutMs}ms])`);
  }
  if (more.length > 0) {
    throw new CommandError(`Only one result was expected during this test. We found [${more.length + 1}]`);
  }
  const isSame = (sent: Buffer | null, read: Uint8Array | null): boolean =>
    sent === null || read === null ? sent === read : sent.equals(read);
  if (!isSame(value, record.value))
    throw new CommandError('The message value read did not match the message value sent');
  if (!isSame(key, record.key)) throw new CommandError('The message key read did not match the message key sent');
}
