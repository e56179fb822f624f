/** Topics with three replicas whose partitions have records and are asleep. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { readAll } from '../clients/calls.ts';
import type { TestCluster } from './cluster.ts';
import { scrape } from './read-metrics.ts';
import { eventually, until } from './until.ts';

export const idleProperties = (metricsPort: number) => ({
  'millrace.partition.idle.ms': '500',
  'millrace.metrics.listener': `http://127.0.0.1:${metricsPort}`,
  'min.insync.replicas': '2',
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '500',
  'log.cleaner.backoff.ms': '500',
});

export class IdleTopic {
  readonly name: string;
  private readonly client: Client;
  /** The acknowledged values of each partition. */
  private readonly values: string[][];

  private constructor(client: Client, name: string, partitions: number) {
    this.client = client;
    this.name = name;
    this.values = Array.from({ length: partitions }, () => []);
  }

  static async create(client: Client, name: string, partitions: number, configs = {}): Promise<IdleTopic> {
    await until(async () => (await client.admin.nodes()).length === 3);
    await client.admin.createTopic({ name, partitions, replicationFactor: 3, configs });
    const topic = new IdleTopic(client, name, partitions);
    await topic.write('first');
    return topic;
  }

  /** Writes to every partition, or to every n-th. */
  async write(value: string, every = 1): Promise<void> {
    const producer = this.client.producer();
    const partitions = [...this.values.keys()].filter((partition) => partition % every === 0);
    await Promise.all(partitions.map((partition) => producer.send({ topic: this.name, partition, key: value, value })));
    await producer.close();
    for (const partition of partitions) this.values[partition].push(value);
  }

  untilInSync(): Promise<unknown> {
    return eventually(async () => {
      const { partitions } = await this.client.admin.topic(this.name);
      return partitions.every(({ leader, inSyncReplicas }) => leader >= 0 && inSyncReplicas.length === 3);
    }, `${this.name} is in sync`);
  }

  async assertEnds(): Promise<void> {
    const requests = this.values.map((_, partition) => ({ topic: this.name, partition, at: 'latest' as const }));
    const ends = await this.client.admin.offsets(requests, 'read_committed');
    assert.deepEqual(
      ends.map(({ offset }) => offset),
      this.values.map(({ length }) => length),
    );
  }

  async assertReadable(cluster: TestCluster): Promise<void> {
    for (const [partition, values] of this.values.entries()) {
      const read = await eventually(async () => {
        const { leader } = (await this.client.admin.topic(this.name)).partitions[partition];
        return readAll(cluster.portOf(leader), this.name, partition);
      });
      assert.deepEqual(read.map(String), values, `${this.name}-${partition}`);
    }
  }
}

async function gaugesOf(metricsPort: number, wanted: string): Promise<number[]> {
  return (await scrape(metricsPort)).samples.flatMap(({ name, value }) => (name === wanted ? value : []));
}

export async function areAllClosed(metricsPort: number): Promise<boolean> {
  const counts = await gaugesOf(metricsPort, 'millrace_open_partitions');
  return counts.length > 0 && counts.every((count) => count === 0);
}

/** A shard writes its gauges together with its idle time. Until it has, they may miss the logs that were just opened. */
export async function untilAllClosed(metricsPort: number): Promise<void> {
  const idleTimes = () => gaugesOf(metricsPort, 'millrace_shard_idle_seconds_total');
  const before = await eventually(idleTimes);
  assert.notEqual(before.length, 0);
  await until(async () => (await idleTimes()).every((value, shard) => value !== before[shard]), 'the gauges are fresh');
  await eventually(() => areAllClosed(metricsPort), 'no partition is open');
}
