/** Runs Apache Kafka's transactional copier, which copies records between topics and commits offsets atomically. */
import type { Client } from '#client/client.ts';
import type { CommandResult } from '../nodes/run-command.ts';
import { until } from '../nodes/until.ts';
import { runTool } from './apache-kafka.ts';

export interface Copy {
  readonly bootstrap: string;
  /** The topic whose partition 0 is copied, up to its current end. */
  readonly source: string;
  readonly target: string;
  readonly group: string;
  readonly transactionalId: string;
  readonly recordsPerTransaction: number;
}

/** Some transactions are aborted, and their records copied again. */
export function copyInTransactions(copy: Copy): Promise<CommandResult> {
  const args = {
    '--broker-list': copy.bootstrap,
    '--input-topic': copy.source,
    '--input-partition': '0',
    '--output-topic': copy.target,
    '--consumer-group': copy.group,
    '--transactional-id': copy.transactionalId,
    '--transaction-size': String(copy.recordsPerTransaction),
    '--transaction-timeout': '10000',
  };
  const flags = ['--use-group-metadata', '--enable-random-aborts'];
  return runTool('org.apache.kafka.tools.TransactionalMessageCopier', [...Object.entries(args).flat(), ...flags]);
}

/** Writes consecutive numbers, starting at 0, to partition 0 of a topic. */
export async function writeNumbers(client: Client, topic: string, count: number): Promise<void> {
  await using producer = client.producer();
  for (let number = 0; number < count; number++) {
    void producer.send({ topic, partition: 0, key: String(number), value: String(number) });
  }
  await producer.flush();
}

/** Checks that each number below `count` was committed exactly once, and returns the discrepancies. */
export async function wrongNumbers(client: Client, topic: string, count: number): Promise<string[]> {
  const times = new Array<number>(count).fill(0);
  for (const value of await committedValues(client, topic)) times[Number(value)]! += 1;
  return times.flatMap((each, number) => (each === 1 ? [] : [`${number}: ${each} times`]));
}

/** Waits until every transaction has ended. */
export async function committedValues(client: Client, topic: string): Promise<string[]> {
  const ends = await endsOf(client, topic);
  await using reader = client.reader({ topics: [topic], from: 'earliest', isolation: 'read_committed' });
  const decoder = new TextDecoder();
  const values: string[] = [];
  await until(async () => {
    const records = await reader.read({ maxWaitMs: 200, maxRecords: 10_000 });
    for (const { value } of records) values.push(decoder.decode(value!));
    const positions = new Map(reader.positions.map(({ partition, offset }) => [partition, offset]));
    return ends.every(({ partition, offset }) => (positions.get(partition) ?? -1) >= offset);
  }, `every transaction in ${topic} has ended, and is read`);
  return values;
}

/** Returns the end offsets of a topic's partitions, including open transactions. */
export async function endsOf(client: Client, topic: string) {
  const { partitions } = await client.admin.topic(topic);
  const asked = partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const }));
  return client.admin.offsets(asked, 'read_uncommitted');
}
